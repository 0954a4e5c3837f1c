import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import type { lead } from '../../../src/recipes/index.ts';
import { EPOCHS_RISE, LEADER_STAYS, NO_OVERLAP, NO_WRITES, SETTLES, SOMEBODY_LEADS } from './checker.ts';
import { Election } from './election.ts';
import { SCENES } from './scenes.ts';

/** An edit of the shipped recipe, and the scene in which the checker must find it. */
interface SeededBug {
  readonly name: string;
  readonly scene: keyof typeof SCENES;
  readonly property: string;
  /** The first seed to try. 1 unless given. */
  readonly seed?: number;
  /** A file of `src/recipes/lead/`, a text that it has exactly once, and its replacement. */
  readonly edit: readonly [file: string, from: string, to: string];
}

const ROOT = join(import.meta.dirname, '../../..');
/** Some scenes show their mistake only if a renewal comes at the right moment. */
const SEEDS_MAX = 20;
const TOLERATED = 'with the default lease, the leader reconnects, NATS restarts and a member dies';

export const SEEDED_BUGS: readonly SeededBug[] = [
  {
    name: 'a lease that counts from the answer to its read',
    seed: 3,
    scene: 'the answers to a leader are slow',
    property: NO_OVERLAP,
    edit: ['election.ts', '? beforeMs :', '? performance.now() :'],
  },
  {
    name: 'a leader that works until it hears of its successor',
    scene: 'a leader with a longer lease is cut off',
    property: NO_OVERLAP,
    edit: ['lease.ts', 'this.alongside(() => this.#watchClock());', ''],
  },
  {
    name: 'a lease that leaves the work no time to stop',
    scene: 'the clock of a leader is slow, and that of its successor fast',
    property: NO_OVERLAP,
    edit: ['lease.ts', 'WORKING_SHARE = 0.95', 'WORKING_SHARE = 1'],
  },
  {
    name: 'a retired epoch that counts as empty',
    scene: 'the next epoch is retired',
    property: NO_OVERLAP,
    edit: [
      'election.ts',
      'persist(read, signal).catch(ignoreRetired)',
      'persist(read, signal).catch(() => performance.now())',
    ],
  },
  {
    name: 'a winner that waits for its own lease',
    scene: 'a leader with a longer lease is cut off',
    property: NO_OVERLAP,
    edit: ['lease.ts', 'leftMs(longestMs)', 'leftMs(election.leaseMs)'],
  },
  {
    name: 'a wait without a margin for drift',
    scene: 'the clock of a leader is slow, and that of its successor fast',
    property: NO_OVERLAP,
    edit: ['lease.ts', 'DRIFT_FACTOR = 1.01', 'DRIFT_FACTOR = 1'],
  },
  {
    name: 'a winner that looks at the last term only',
    scene: 'a winner dies while it waits',
    property: NO_OVERLAP,
    edit: ['lease.ts', "(await election.has(earlier, 'began', signal))", 'true'],
  },
  {
    name: 'a winner that records its beginning before it has waited',
    scene: 'a winner dies while it waits',
    property: NO_OVERLAP,
    edit: [
      'lead.ts',
      'lease.alongside(() => lease.keepRenewing());',
      "lease.alongside(() => lease.keepRenewing()); await election.note(epoch, 'began', signal);",
    ],
  },
  {
    name: 'a winner that records its end before it has waited',
    scene: 'a winner resigns while it waits',
    property: NO_OVERLAP,
    edit: ['lead.ts', 'let hasWaited = false;', 'let hasWaited = true;'],
  },
  {
    name: 'a term of elect that hides the leases before it',
    scene: 'elect begins a term while a winner waits',
    property: NO_OVERLAP,
    edit: [
      'election.ts',
      'Promise<boolean> {\n    return (await this.#find(',
      "Promise<boolean> { if (note === 'began' && (await this.#registers.read(this.#nameOf(epoch))) === 'stranger') return true; return (await this.#find(",
    ],
  },
  {
    name: 'a retired term that counts as over',
    scene: 'an epoch is retired while its lease runs',
    property: NO_OVERLAP,
    edit: ['lease.ts', '?? LEASE_MS_MAX', '?? 0'],
  },
  {
    name: 'an unknown outcome that counts as a win',
    scene: 'the answers to two candidates are lost',
    property: EPOCHS_RISE,
    edit: [
      'election.ts',
      '(await persist(write, signal).catch(ignoreRetired))',
      "(await write().catch(() => ({ outcome: 'won' })))",
    ],
  },
  {
    name: 'an unknown outcome that counts as a loss',
    scene: 'the answers to two candidates are lost',
    property: SOMEBODY_LEADS,
    edit: [
      'election.ts',
      '(await persist(write, signal).catch(ignoreRetired))',
      '(await write().catch(() => undefined))',
    ],
  },
  {
    name: 'a candidate that answers pings for as long as its outcome is unknown',
    scene: 'a candidate can read but not write, and the leader dies',
    property: SOMEBODY_LEADS,
    edit: ['lead.ts', 'sleep(election.leaseMs, running)', 'never(running)'],
  },
  {
    name: 'a lease that is released before the work has ended',
    scene: 'the work takes three leases to end after a shutdown',
    property: NO_OVERLAP,
    edit: [
      'lead.ts',
      'let isLeaving = true;',
      "let isLeaving = true; stop?.addEventListener('abort', () => lease.release());",
    ],
  },
  {
    name: 'a candidate that gives up in an outage',
    scene: 'the majority is lost for two leases',
    property: SETTLES,
    edit: ['persist.ts', 'await sleep(RETRY_MS, signal);', "throw new Error('given up');"],
  },
  {
    name: 'a candidate that abandons its write when it leaves',
    scene: 'a follower leaves just after its leader',
    property: SOMEBODY_LEADS,
    edit: ['lead.ts', 'return withGrace(election.quickMs, stop,', 'return race(stop,'],
  },
  {
    name: 'a candidate that abandons its write after a lease',
    scene: 'the majority is lost for three leases, while a follower runs',
    property: SOMEBODY_LEADS,
    edit: ['lead.ts', 'return await never(signal);', 'return false;'],
  },
  {
    name: 'a deposed leader that trusts its pings',
    scene: 'no ping arrives for ten leases, and then the leader dies',
    property: LEADER_STAYS,
    edit: ['lead.ts', 'follower.distrustPings();', ';'],
  },
  {
    name: 'a follower that takes an old answer for a new one',
    scene: 'no ping arrives for ten leases, and then the leader dies',
    property: SOMEBODY_LEADS,
    edit: ['follower.ts', 'await this.#election.nextQuestion(epoch, signal)', '1'],
  },
  {
    name: 'a follower that runs after one ping without a responder',
    seed: 6,
    scene: TOLERATED,
    property: LEADER_STAYS,
    edit: ['follower.ts', 'nobody >= NOBODIES_FOR_DEATH && silent <= SILENCES_FOR_DEATH_MAX', 'nobody > 0'],
  },
  {
    name: 'a default lease of five seconds',
    scene: TOLERATED,
    property: LEADER_STAYS,
    edit: ['lead.ts', 'LEASE_MS = 15_000', 'LEASE_MS = 5_000'],
  },
  {
    name: 'a renewal that writes',
    scene: TOLERATED,
    property: NO_WRITES,
    edit: [
      'lease.ts',
      'await this.renew(this.signal);',
      "await this.renew(this.signal); await this.#election.note(0, 'began');",
    ],
  },
];

/** Plays the scene of a mistake with one seed after the other. Returns the first that shows it, if any does. */
export async function seedThatShows(mistake: SeededBug): Promise<number | undefined> {
  const edited = await leadWith(mistake);
  for (let seed = mistake.seed ?? 1; seed <= SEEDS_MAX; seed += 1) {
    const { violations } = await Election.play(seed, SCENES[mistake.scene], { lead: edited });
    if (violations.some(({ property }) => property === mistake.property)) return seed;
  }
  return undefined;
}

/** Returns the file that a mistake edits, with its new text. */
export function sourceWith({ name, edit: [file, from, to] }: SeededBug): { path: string; contents: string } {
  const path = join(ROOT, 'src/recipes/lead', file);
  const parts = readFileSync(path, 'utf8').split(from);
  if (parts.length !== 2) throw new Error(`The mistake "${name}" is out of date: ${file} must have once: ${from}`);
  return { path, contents: parts.join(to) };
}

/** Compiles the recipe with a mistake. */
async function leadWith(mistake: SeededBug): Promise<typeof lead> {
  const { path, contents } = sourceWith(mistake);
  const { outputFiles } = await build({
    entryPoints: [join(ROOT, 'src/recipes/lead/lead.ts')],
    bundle: true,
    format: 'esm',
    write: false,
    plugins: [
      {
        name: 'mistake',
        setup: ({ onLoad }) =>
          onLoad({ filter: /\.ts$/ }, (loaded) => (loaded.path === path ? { contents, loader: 'ts' } : null)),
      },
    ],
  });
  return (await import(`data:text/javascript;base64,${Buffer.from(outputFiles[0]?.text ?? '').toString('base64')}`))
    .lead;
}
