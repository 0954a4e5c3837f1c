import { createServer } from 'node:net';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { createRegisters } from '../../client/index.ts';
import { BadInputError } from '../../common/contract/errors.ts';
import { DEFAULT_PREFIX } from '../../common/contract/subjects.ts';
import { majority } from '../../protocol/quorum.ts';
import { requireDrivers } from '../../store/sqlite/driver.ts';
import { isServingMember } from '../admin/cluster/answers.ts';
import { gatherStatus } from '../admin/cluster/gather.ts';
import { connectClient } from '../connect/connection.ts';
import { forgetNats } from '../environment.ts';
import { EXIT } from '../failure.ts';
import { END_OF_OUTPUT, listenForShutdown } from '../interruption.ts';
import { onReaderGone, printLine, say } from '../output.ts';
import { type PageServer, servePage } from '../page/server.ts';
import { ensureNatsServer, Network } from './network.ts';
import { actOn } from './page-actions.ts';
import { Roster } from './roster.ts';
import { devScreen } from './screen.ts';
import { prepareStores } from './stores.ts';
import { Supervised } from './supervised.ts';

const LOOPBACK = '127.0.0.1';
const NATS_START_TIMEOUT_MS = 15_000;
const POLL_MS = 200;
/** The interval at which it checks whether the members have changed. */
const FOLLOW_MS = 1_000;
/** The number of polls that wait for the other members once a majority serves. */
const STRAGGLER_POLLS = 10;

export interface DevOptions {
  readonly nodes?: number;
  readonly port: number;
  readonly data: string;
}

/** The processes to stop at the end. */
interface Started {
  nats?: Supervised;
  roster?: Roster;
}

/**
 * Runs a cluster until it is stopped, or cannot have a quorum any more.
 * @returns the exit code.
 */
export async function runDev(options: DevOptions): Promise<number> {
  forgetNats(process.env);
  requireDrivers();
  const started: Started = {};
  const { signal, request } = listenForShutdown(() => {
    started.nats?.kill();
    for (const member of started.roster?.processes ?? []) member.kill();
  });
  onReaderGone(() => request(END_OF_OUTPUT));
  try {
    return await serve(options, started, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
    if (signal.reason !== END_OF_OUTPUT) return EXIT.ok;
    say('stele: nobody reads standard output any more, so the cluster stops.');
    return EXIT.otherwise;
  } finally {
    if (signal.aborted) say('\nStopping the members, then NATS…');
    const members = started.roster?.processes ?? [];
    await Promise.all(members.map((member) => member.stop()));
    await started.nats?.stop();
    if (signal.aborted) say(`Stopped. The registers are in ${options.data}, for the next \`stele dev\`.`);
  }
}

/**
 * Starts the NATS server and then the members, and waits while they can have a quorum.
 * @param started receives the processes when they start.
 */
async function serve({ nodes, port, data }: DevOptions, started: Started, signal: AbortSignal): Promise<number> {
  const dataDir = resolve(data);
  const url = `nats://${LOOPBACK}:${port}`;
  const ids = await prepareStores(dataDir, nodes);
  await ensureNatsServer(say, signal);
  await requireFreePort(port);
  signal.throwIfAborted();
  const network = new Network(dataDir);
  await network.admit(ids);
  // JetStream, for a stream of decisions. It creates its own directory there.
  const jetStream = ['--jetstream', '--store_dir', dataDir];
  const natsFlags = [...network.flags, '--addr', LOOPBACK, '--port', String(port), ...jetStream];
  const nats = new Supervised('nats', ['keep', '--', 'nats-server', ...natsFlags]);
  started.nats = nats;
  const connection = await connectOnceUp(url, signal);
  const roster = new Roster(url, dataDir, network);
  started.roster = roster;
  await roster.start(ids);
  for (const member of roster.processes) member.isQuiet = true;
  await untilServing(connection, roster, signal);
  await roster.follow();
  const page = await openPage(connection, network, roster);
  for (const member of roster.processes) member.isQuiet = false;
  try {
    if (roster.canHaveQuorum) await printLine(devScreen(url, dataDir, nats, roster.processes, page?.url));
    while (roster.canHaveQuorum) {
      await sleep(FOLLOW_MS, undefined, { signal });
      await roster.follow();
    }
  } finally {
    await page?.close();
    await connection.close();
  }
  signal.throwIfAborted();
  say(`Only ${roster.able} of ${roster.size} members can run, which is no quorum. See the errors of the others above.`);
  return EXIT.storeRefused;
}

/**
 * Checks that a port is free.
 * @throws BadInputError if something listens on it.
 */
async function requireFreePort(port: number): Promise<void> {
  const problem = await new Promise<Error | undefined>((resolve) => {
    const server = createServer().once('error', resolve);
    server.listen(port, LOOPBACK, () => server.close(resolve));
  });
  if (problem === undefined) return;
  throw new BadInputError(
    `Port ${port} cannot be used (${problem.message}). If another \`stele dev\` or NATS server uses it, stop that one, or choose another port with --port (STELE_PORT). To use a running NATS server, run the members with \`stele node\`.`,
  );
}

/**
 * Connects as soon as the server is up.
 * @throws NatsUnreachableError if it does not answer in time.
 */
async function connectOnceUp(url: string, signal: AbortSignal): Promise<NatsConnection> {
  const deadlineMs = performance.now() + NATS_START_TIMEOUT_MS;
  for (;;) {
    signal.throwIfAborted();
    try {
      return await connectClient({ nats: url }, 'stele dev');
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
    }
    await sleep(POLL_MS, undefined, { signal });
  }
}

/** Waits until all members serve, but not long for the others once a majority does, and not at all if none can. */
async function untilServing(connection: NatsConnection, roster: Roster, signal: AbortSignal) {
  let polls = 0;
  while (roster.canHaveQuorum && polls <= STRAGGLER_POLLS) {
    const serving = (await gatherStatus(connection, POLL_MS)).filter(isServingMember).length;
    if (serving === roster.size) return;
    if (serving >= majority(roster.size)) polls += 1;
    await sleep(POLL_MS, undefined, { signal });
  }
}

/**
 * Serves the page of a development cluster, whose reader can cause failures. The cluster works without the page too.
 */
async function openPage(connection: NatsConnection, network: Network, roster: Roster): Promise<PageServer | undefined> {
  const { STELE_PREFIX: prefix = DEFAULT_PREFIX } = process.env;
  const act = actOn(createRegisters(connection, { prefix }), network, roster);
  const watched = { connection, prefix, members: roster.members, processOf: roster.processOf };
  try {
    return await servePage({ host: LOOPBACK, port: 0 }, watched, act);
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    say(`stele: ${error.message} The cluster runs without it.`);
    return undefined;
  }
}
