import { tmpdir } from 'node:os';
import { Command, InvalidArgumentError, Option } from 'commander';
import { ensureNatsServer } from '../../../src/cli/dev/network.ts';
import { CAN_FIND_DIALER } from '../../support/dialer.ts';
import { type Capabilities, findCapabilities } from './capabilities.ts';
import { CONNECTIONS, type Episode, type EpisodeOptions, runEpisode } from './episode.ts';
import { outline, summarize } from './report.ts';
import { singleFaultsOf } from './single-faults.ts';

/** An episode that outlasts its faults by this much counts as stuck. */
const OVERTIME_SECONDS = 300;

interface Flags {
  readonly minutes: number;
  readonly seed: number;
  readonly nats?: '1' | '3';
  readonly regions?: true;
  readonly members: number;
  readonly episodeSeconds: number;
  readonly singleFaults?: string | true;
  readonly slackSeconds: number;
  readonly quiet: boolean;
}

const MORE = `
A run is a row of episodes. Each has a fresh cluster of its own, on loopback and in a directory of its own: members and
nats-servers as processes, and a wire (a small TCP proxy) between every process and every server. Clients that know
nothing but NATS write and read all along, give up, and retry, while faults strike side by side and operators retire
names; about half way, one member may lose its disk. Then the faults stop, what was left unknown is asked again, every register is read back, and
the history of all that clients saw is checked by test/faults/simulation/history, which knows nothing of stele's own code. A stream
of decisions is there all along: it must come to hold each decided register that is not retired, once. Readers of every kind
must get each of those, and are sent back only if the stream has lost its end.

Steady traffic through the library goes on throughout, and each of its operations is judged. Once a spell of faults is over,
each write, read and list must end within 8 s, and each watch must yield each won write or a gap within 10 s.

With --single-faults the episodes are quiet: each has only the steady traffic and one fault. In turn, each connection is
reset, each member and each server of a NATS cluster is killed, each disk hangs, and each link between regions is reset or cut.
The same bounds hold while the fault lasts, and one of 3 s after the reset of a connection.

With --regions the NATS servers are those of deploy/nats/regions, without TLS. Each region has a member and clients, the first
has the stream, and links between regions and whole regions fail too. That needs Linux.

What is violated is printed with what was seen of the register, and the directory of the episode is kept: report.txt,
history.jsonl, the stores, and the members' logs. The same seed draws the same faults again: --seed N --minutes 0 runs that
episode alone. How they meet the members depends on the machine, so a violation may take several runs to come back.

Root may do more: a disk can be filled (tmpfs), and system calls made to fail (strace). What cannot be done here is skipped,
and said to be. Everything that was started is ended by its own process id, on Ctrl-C too.

Examples:
  npm run torture -- --minutes 10 --seed 1
  npm run torture -- --minutes 2 --nats 3 --members 5
  npm run torture -- --minutes 10 --regions
  npm run torture -- --minutes 0 --seed 17
  npm run torture -- --single-faults --nats 3
  npm run torture -- --single-faults 'disk of n2' --regions

Exit codes: 0 no violation, 1 violations or a stuck episode, 2 bad usage, 130 ended early by Ctrl-C.`;

const command = new Command('torture')
  .description(
    'Runs real members, real NATS servers and real files through faults of every kind, and checks what clients saw.',
  )
  .option('--minutes <number>', 'for how long to begin new episodes; 0 runs one', nonNegative, 10)
  .option('--seed <number>', 'the seed of the first episode; the next ones follow', wholeNumber, 1)
  .addOption(new Option('--nats <servers>', 'NATS servers (default: 1, 3 and regions in turn)').choices(['1', '3']))
  .addOption(new Option('--regions', 'three regions, joined by gateways, in every episode').conflicts('nats'))
  .option('--members <number>', 'members of each cluster', wholeNumber, 3)
  .option('--episode-seconds <number>', 'how long the faults of an episode go on', nonNegative, 30)
  .addOption(
    new Option(
      '--single-faults [text]',
      'one quiet episode for each fault, or for each whose name has the text',
    ).conflicts(['minutes', 'episodeSeconds']),
  )
  .option(
    '--slack-seconds <number>',
    'added to the bounds for each operation; raise it on a busy machine',
    nonNegative,
    2,
  )
  .option('--quiet', 'print a line an episode, not what happens in it', false)
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .parse();

const interrupted = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    console.log(`${signal}: ending what was started…`);
    interrupted.abort();
  });
}

await ensureNatsServer((sentence) => console.log(sentence));
process.exitCode = await run(command.opts<Flags>(), interrupted.signal);

async function run(given: Flags, signal: AbortSignal) {
  const { members, episodeSeconds, slackSeconds, quiet } = given;
  const capabilities = findCapabilities((sentence) => console.log(sentence));
  const print = (line: string) => quiet || console.log(line);
  const episodes: Episode[] = [];
  let isOverdue = false;
  for (const plan of given.singleFaults === undefined ? storms(given) : quietEpisodes(given, capabilities)) {
    if (signal.aborted) break;
    const { seed } = plan;
    console.log(`episode ${episodes.length + 1}, seed ${seed}: ${describe(plan, members)}`);
    const deadline = AbortSignal.timeout(Math.ceil((episodeSeconds + 2 * slackSeconds + OVERTIME_SECONDS) * 1_000));
    const ending = AbortSignal.any([signal, deadline]);
    try {
      const shape = { members, lastsMs: episodeSeconds * 1_000, slackMs: slackSeconds * 1_000 };
      const episode = await runEpisode({ ...plan, ...shape, capabilities, print, signal: ending });
      console.log(outline(episode));
      episodes.push(episode);
    } catch (error) {
      if (!ending.aborted) throw error;
      isOverdue = deadline.aborted;
      console.log(`seed ${seed}: NOT FINISHED, so not judged. Its files are in ${tmpdir()}/stele-torture-${seed}-*`);
      break;
    }
  }
  for (const line of summarize(episodes)) console.log(line);
  if (signal.aborted) return 130;
  if (isOverdue || episodes.some(({ violations }) => violations.length > 0)) return 1;
  console.log('no violation');
  return 0;
}

type Plan = Pick<EpisodeOptions, 'seed' | 'servers' | 'fault'>;

function describe({ servers, fault }: Plan, members: number): string {
  return `${members} members, NATS servers: ${servers}${fault === undefined ? '' : `; ${fault.name}`}`;
}

function* storms(given: Flags): Generator<Plan> {
  const endMs = performance.now() + given.minutes * 60_000;
  for (let { seed } = given; seed === given.seed || performance.now() < endMs; seed += 1) {
    yield { seed, servers: serversOf(seed, given) };
  }
}

function quietEpisodes(given: Flags, capabilities: Capabilities): Plan[] {
  const { seed, members, singleFaults } = given;
  if (members < 3) command.error('error: with fewer than three members, a single fault can leave no majority');
  const servers = serversOf(seed, given);
  const all = singleFaultsOf({ members, servers, connections: CONNECTIONS, capabilities });
  const chosen = all.filter(({ name }) => typeof singleFaults !== 'string' || name.includes(singleFaults));
  if (chosen.length === 0) command.error(`error: no such fault. There are:\n${all.map(({ name }) => name).join('\n')}`);
  return chosen.map((fault) => ({ seed, servers, fault }));
}

/** Chooses by the seed, unless a flag does, so that the same seed alone is the same episode. */
function serversOf(seed: number, { nats, regions }: Flags): number | 'regions' {
  if (nats !== undefined) return Number(nats);
  if (regions || (CAN_FIND_DIALER && seed % 3 === 0)) return 'regions';
  return seed % 2 === 0 ? 3 : 1;
}

function wholeNumber(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1) throw new InvalidArgumentError('It must be a whole number from 1.');
  return value;
}

function nonNegative(text: string): number {
  const value = Number(text);
  if (!Number.isFinite(value) || value < 0) throw new InvalidArgumentError('It must be a number from 0.');
  return value;
}
