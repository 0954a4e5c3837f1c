import type { Received } from '../../../src/common/ports.ts';
import { RULES } from '../../../src/protocol/rules.ts';
import type { AnyPoint } from './aim.ts';
import { Beside } from './beside.ts';
import { Conduct } from './conduct.ts';
import { Dice } from './dice.ts';
import { type Call, formatCall, type Publication, type Violation } from './history/history.ts';
import { Host } from './host.ts';
import { Knowledge } from './knowledge.ts';
import type { Life } from './life.ts';
import { Network } from './network.ts';
import type { Faults, Options } from './options.ts';
import { RulesChecker } from './retirement/rules-checker.ts';
import { Roster } from './roster.ts';
import { fits } from './sizes.ts';
import type { Timeline } from './timeline.ts';
import { Trace } from './trace.ts';
import { Votes } from './votes.ts';
import type { NewWitness, Witness } from './witness.ts';
import type { SeededBug, World } from './world.ts';

const SHORT_WAY: ReadonlySet<Received['type']> = new Set([
  'fast-accept',
  'fast-accepted',
  'charge',
  'pass',
  'vote',
] as const);

/** What a world is made of. */
export interface Parts {
  readonly options: Options;
  readonly mistake: SeededBug;
  readonly timeline: Timeline;
  readonly dice: Dice;
  readonly newWitness?: NewWitness | undefined;
  /** Whoever strikes where members are about to do something delicate. */
  readonly nemesis?: {
    onShortWay(members: readonly string[]): void;
    withdrawCopies(): void;
    onReached(life: Life, point: AnyPoint): void;
  };
}

export interface Assembled {
  readonly world: World & { faults: Faults };
  readonly hosts: Host[];
  /** Makes the host of one more member, whose disk is as empty as the first ones were. */
  newHost(member: string, dice: Dice): Host;
  readonly violations: readonly Violation[];
  readonly calls: readonly Call[];
  readonly publications: readonly Publication[];
  /** How often each fault struck. */
  readonly struck: ReadonlyMap<string, number>;
  /** Calls that a living member has taken and not answered. */
  stuck(): Call[];
}

/** Builds a cluster and its checkers. Nothing happens before its hosts are started and time passes. */
export function assemble({ options, mistake, timeline, dice, newWitness, nemesis }: Parts): Assembled {
  const { tampering = {} } = mistake;
  const trace = new Trace(() => timeline.nowMs);
  const violations: Violation[] = [];
  const calls: Call[] = [];
  const publications: Publication[] = [];
  const atMembers = new Map<Call, Life>();
  const struck = new Map<string, number>();
  let instant = 0;
  const hosts: Host[] = [];

  const flag = (violation: Violation) => {
    trace.note(`VIOLATION: ${violation.property}: ${violation.detail}`, { name: violation.register });
    violations.push(violation);
    witness?.onViolated(violation);
  };
  const flagLostDisk = (who: string) =>
    flag({ property: 'a disk that lost votes is refused', register: null, detail: who });
  const rulesChecker = new RulesChecker(() => world);
  const votes = new Votes(
    options.members,
    flag,
    (storeId) => roster.diskOf(storeId),
    (rules) => rulesChecker.onChosen(rules),
  );
  const witness: Witness | undefined = newWitness?.({ timeline, votes });
  const beside = new Beside(() => timeline.nowMs, options.settings.peerSilentMs, flag);
  const knowledge = new Knowledge(flag);
  const world: World & { faults: Faults; network: Network; roster: Roster; hosts: Host[] } = {
    options,
    faults: options.faults,
    rules: { ...RULES, ...mistake.rules },
    tampering,
    timeline,
    trace,
    hosts,
    votes,
    rulesChecker,
    conduct: new Conduct(() => timeline.moments, flag),
    beside,
    knowledge,
    witness,
    network: undefined as unknown as Network,
    roster: undefined as unknown as Roster,
    count: (fault) => struck.set(fault, (struck.get(fault) ?? 0) + 1),
    flag,
    onReached: (life, point) => life.isAlive && life.cluster === '' && nemesis?.onReached(life, point),
    onSent: (life, to, message) => {
      if (message.type === 'fast-accept') life.votes.onNews(life, message.fastAccept);
      if (message.type === 'pass') world.count('passed writes');
      checkSize(life, message);
      for (const other of to) onShortWay(life, other, message);
    },
    onAnswered: (life, to, answer, asked) => {
      knowledge.onAnswered(life, to, answer, asked);
      checkSize(life, answer);
      onShortWay(life, to.member, answer);
    },
    onHeard: (life, from, message, isAnswer) => {
      if (message.type === 'presence') beside.onHeard(life, from, message, isAnswer);
      if (isAnswer) life.partner = from.address;
      knowledge.onHeard(life, from, message);
    },
    onLeadership: () => {
      if (hosts.filter(({ takesWrites }) => takesWrites).length > 1) world.count('two in charge');
    },
    onForgot: (life, genuine) => {
      knowledge.onCrash(life, genuine);
      nemesis?.withdrawCopies();
    },
    onLeft: (life, genuine) => knowledge.onLeave(life, genuine),
    onThrown: (life, error) =>
      flag({ property: 'nothing is thrown', register: null, detail: `${life}: ${(error as Error).stack}` }),
    // A member that never met the lost disk may note the new one, which counts for nothing as long as it is not enrolled.
    onPeerSaved: (disk, peer, { storeId, enrolled }) => {
      // A new store of five may note a member that has never met its own cluster's: of three, whoever is enrolled has met all.
      // So may that of a member which is to join them.
      const isOfThree = options.members === 3 && disk.members.includes(disk.member);
      const canTell = disk.enrolled || isOfThree;
      if (enrolled && canTell && isStrangers(storeId) !== isStrangers(disk.storeId)) {
        const detail = `${disk.storeId} remembers ${peer} by ${storeId}`;
        flag({ property: 'a stranger is not taken for a peer', register: null, detail });
      }
      if (!disk.isGenuine || !enrolled || !storeId.startsWith('wiped')) return;
      flagLostDisk(`${disk.member} took ${storeId} of ${peer} for enrolled`);
    },
    flagAdmitted: (disk) => flagLostDisk(`${disk.member} serves on ${disk.storeId}`),
    flagBeside: (life, register) =>
      flag({ property: 'no member serves beside another cluster', register, detail: `${life} carried out a request` }),
    publish: (by, register, decision) => publications.push({ at: instant++, member: by, register, decision }),
    instant: () => instant++,
    invocation: (client, by, register) => ({
      id: calls.length + 1,
      client,
      member: by,
      register,
      invokedAt: instant++,
    }),
    begin: (call) => {
      calls.push(call);
      trace.note(`${formatCall(call)}`, { name: call.register });
      witness?.onCalled(call);
    },
    finish: (call) => {
      call.returnedAt = instant++;
      trace.note(`${formatCall(call)}`, { name: call.register });
      witness?.onReturned(call);
    },
    beginAt: (life, call) => {
      atMembers.set(call, life);
      return () => atMembers.delete(call);
    },
  };
  world.network = new Network(world, dice.fork());

  const names = Array.from({ length: options.members }, (_, index) => `n${index + 1}`);
  const owner = (member: string) => ({ cluster: 'simulated', member, members: names });
  const newHost = (name: string, own: Dice): Host => new Host(world, owner(name), votes, own);
  const roster: Roster = new Roster(world, new Dice(options.seed ^ 0x0512e), newHost);
  world.roster = roster;
  for (const name of names) hosts.push(newHost(name, dice.fork()));

  return {
    world,
    hosts,
    newHost,
    violations,
    calls,
    publications,
    struck,
    stuck: () =>
      Array.from(atMembers)
        .filter(([, life]) => life.isAlive)
        .map(([call]) => call),
  };

  function checkSize(life: Life, message: Received): void {
    if (fits(message, options.payloadBytesMax)) return;
    flag({ property: 'what cannot be cut fits into a payload', register: null, detail: `${life}: ${message.type}` });
  }
  function onShortWay(life: Life, to: string, { type }: Received): void {
    if (life.cluster === '' && SHORT_WAY.has(type)) nemesis?.onShortWay([life.member, to]);
  }
}

/** Whether a store is of the second cluster. */
function isStrangers(storeId: string): boolean {
  return storeId.includes('of-x.');
}
