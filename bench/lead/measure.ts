import { setTimeout as sleep } from 'node:timers/promises';
import type { Site } from '../harness/site.ts';
import type { Contender } from '../harness/systems/contender.ts';
import type { Stele } from '../harness/systems/stele.ts';
import { Candidate, nowMs } from './candidates.ts';

export interface Extent {
  readonly leaseMs: number;
  readonly rounds: number;
}

export interface Figures {
  readonly label: string;
  readonly resignMs: readonly number[];
  readonly killMs: readonly number[];
  readonly freezeMs: readonly number[];
  readonly writes: number;
  readonly changesByMember: number;
  /** Undefined for etcd. */
  readonly changesByNats: number | undefined;
}

/** The default of `lead`. */
export const DEFAULT_LEASE_MS = 15_000;
const RESIGNATIONS_A_ROUND = 5;
/** The time in which a follower gets to know its leader. */
const SETTLE_MS = 500;

/** A leader and a follower in an election of their own. */
interface Pair {
  leader: Candidate;
  follower: Candidate;
  /** Starts another candidate, on another server than the first leader. */
  readonly join: () => Promise<Candidate>;
}

/** Measures the writes of a term, and the time that each kind of change of leader takes. */
export async function measureChanges(site: Site, system: Contender, { leaseMs, rounds }: Extent) {
  site.tell(`${system.label}: writes and changes of leader`);
  const pair = await startPair(site, system, 'changing', leaseMs);
  const writes = await writesDuring(system, () => sleep(leaseMs));
  const resignMs = await repeat(rounds * RESIGNATIONS_A_ROUND, () => resign(pair));
  // The rounds strike at different times between two renewals.
  const strikes = (signal: 'SIGKILL' | 'SIGSTOP') =>
    repeat(rounds, (round) => sleep(((round / rounds) * leaseMs) / 3).then(() => strike(pair, signal)));
  const [killMs, freezeMs] = [await strikes('SIGKILL'), await strikes('SIGSTOP')];
  for (const candidate of [pair.follower, pair.leader]) candidate.signal('SIGKILL');
  return { resignMs, killMs, freezeMs, writes };
}

/** Measures one system. It loses a server by this. */
export async function measure(site: Site, system: Contender, extent: Extent): Promise<Figures> {
  const changes = await measureChanges(site, system, extent);
  site.tell(`${system.label}: the loss of a server`);
  const steady = await startPair(site, system, 'steady', DEFAULT_LEASE_MS);
  const place = (await system.leader?.()) ?? -1;
  const leadership = system.replicas?.[place];
  if (leadership === undefined) throw new Error(`No member of ${system.label} leads the writes.`);
  const changesByMember = await changesAfter(steady, () => leadership.server().kill());
  let changesByNats: number | undefined;
  if (isStele(system)) {
    system.members[place]?.start();
    await system.serving();
    // It is the server of the leader, and of the home.
    changesByNats = await changesAfter(steady, () => system.servers[0]?.kill());
  }
  return { label: system.label, ...changes, changesByMember, changesByNats };
}

function isStele(system: Contender): system is Stele {
  return system.load.system === 'stele';
}

async function repeat(times: number, once: (round: number) => Promise<number>): Promise<number[]> {
  const results: number[] = [];
  for (let round = 0; round < times; round += 1) results.push(await once(round));
  return results;
}

async function startPair(site: Site, system: Contender, electionName: string, leaseMs: number): Promise<Pair> {
  const { servers } = system.load;
  const role = { system: isStele(system) ? 'stele' : 'etcd', servers, electionName, leaseMs } as const;
  const join = async () => {
    const candidate = await Candidate.start(site, { ...role, servers: servers.toReversed() });
    await sleep(SETTLE_MS);
    return candidate;
  };
  const leader = await Candidate.start(site, role);
  await leader.timeOf('began', 0);
  return { leader, follower: await join(), join };
}

/** Returns the time from the end of the leader's work to the beginning of the follower's. They swap their parts. */
async function resign(pair: Pair): Promise<number> {
  const { leader, follower } = pair;
  const orderedMs = nowMs();
  leader.order('resign');
  const tookMs = (await follower.timeOf('began', orderedMs)) - (await leader.timeOf('ended', orderedMs));
  leader.order('campaign');
  Object.assign(pair, { leader: follower, follower: leader });
  await sleep(SETTLE_MS);
  return tookMs;
}

/** Returns the time from a signal for the leader to the work of the follower, which gets a new follower. */
async function strike(pair: Pair, signal: 'SIGKILL' | 'SIGSTOP'): Promise<number> {
  const { leader, follower, join } = pair;
  const struckMs = nowMs();
  leader.signal(signal);
  const tookMs = (await follower.timeOf('began', struckMs)) - struckMs;
  leader.signal('SIGKILL');
  Object.assign(pair, { leader: follower, follower: await join() });
  return tookMs;
}

/** Counts the terms that end within a lease and two seconds after a fault. */
async function changesAfter({ leader, follower }: Pair, fault: () => unknown): Promise<number> {
  const struckMs = nowMs();
  await fault();
  await sleep(DEFAULT_LEASE_MS + 2_000);
  const count = (type: string, ...candidates: Candidate[]) =>
    candidates.flatMap(({ events }) => events).filter((event) => event.type === type && event.atMs > struckMs).length;
  return Math.max(count('ended', leader), count('began', leader, follower));
}

/** Counts the requests to write of stele, or the proposals that etcd commits. */
async function writesDuring(system: Contender, wait: () => Promise<unknown>): Promise<number> {
  if (isStele(system)) {
    const subjects = ['register.write.>', 'register.batch.write.>'];
    const subscriptions = subjects.map((subject) =>
      system.connection.subscribe(subject, { callback: () => undefined }),
    );
    await wait();
    for (const subscription of subscriptions) subscription.unsubscribe();
    return subscriptions.reduce((sum, subscription) => sum + subscription.getReceived(), 0);
  }
  const committed = async () => {
    const page = await (await fetch(`http://${system.load.servers[0]}/metrics`)).text();
    return Number(/^etcd_server_proposals_committed_total (\S+)$/m.exec(page)?.[1]);
  };
  const before = await committed();
  await wait();
  return (await committed()) - before;
}
