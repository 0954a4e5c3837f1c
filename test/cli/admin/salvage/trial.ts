import { cp, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { salvageMembers } from '../../../../src/cli/admin/recovery/salvage.ts';
import { Dice } from '../../../faults/simulation/dice.ts';
import { snapshotOf } from '../../../support/snapshot.ts';
import { type Checked, check, checkFurtherSource, MEMBERS, type Truth } from './checker.ts';
import { damageOf, withoutWatermark } from './damage.ts';

/** The directory with the stores of three stopped members, and what they were told. */
export interface Stopped {
  readonly directory: string;
  readonly truth: Truth;
  /** Older copies of the directories of members, and backups from the same moments. */
  readonly earlier?: readonly { readonly member: string; readonly copy: string; readonly backup: string }[];
}

interface Sources {
  readonly from: readonly string[];
  readonly backups: readonly string[];
}

export interface Outcome {
  readonly violations: readonly string[];
  /** The salvage without the further source, if it had a majority of the directories and could read any. */
  readonly ofMajority: Checked | undefined;
}

/** Damages copies of some of the stores as a seed says, and salvages them: first alone, then with a further source. */
export async function trial(stopped: Stopped, seed: number, salvage: typeof salvageMembers): Promise<Outcome> {
  const one = new Trial(stopped, seed, await mkdtemp(join(stopped.directory, 'trial-')), salvage);
  return await one.run();
}

class Trial {
  readonly #stopped: Stopped;
  readonly #dice: Dice;
  /** A watermark shows most losses by itself, so every second trial tests the other evidence without it. */
  readonly #hasWatermarks: boolean;
  readonly #copies: string;
  readonly #salvage: typeof salvageMembers;
  readonly #violations: string[] = [];
  readonly #damaged = new Set<string>();
  #made = 0;

  constructor(stopped: Stopped, seed: number, copies: string, salvage: typeof salvageMembers) {
    this.#stopped = stopped;
    this.#dice = new Dice(seed);
    this.#hasWatermarks = seed % 2 === 0;
    this.#copies = copies;
    this.#salvage = salvage;
  }

  async run(): Promise<Outcome> {
    const dice = this.#dice;
    const members = dice.shuffle(MEMBERS).slice(0, dice.pick([1, 2, 3, 3, 3]));
    const from: string[] = [];
    for (const member of members) from.push(await this.#copy(join(this.#stopped.directory, member)));
    this.#damage(from, dice.pick([1, 1, 2, 3]));
    const intact = from.filter((dataDir) => !this.#damaged.has(dataDir)).length;
    const first = await this.#checked({ from, backups: [] }, members.length > 1, intact > 1);

    const { kind, isStale, isMember, ...further } = await this.#furtherSource(members, from);
    const isSound =
      intact > 1 && !further.from.some((dataDir) => this.#damaged.has(dataDir) && !from.includes(dataDir));
    const sources = { ...further, from: dice.shuffle([...from, ...further.from]) };
    const second = await this.#checked(sources, members.length > 1 || isMember, isSound, `with ${kind}, `);
    if (first !== undefined && second !== undefined) {
      const violations = checkFurtherSource(first, second, this.#stopped.truth, isStale ? members.length : undefined);
      this.#violations.push(...violations.map((violation) => `with ${kind}, ${violation}`));
    }
    await rm(this.#copies, { recursive: true });
    return { violations: this.#violations, ofMajority: members.length > 1 ? first : undefined };
  }

  /** An older copy is always of a given member: nothing in these histories would expose that of another one. */
  async #furtherSource(members: readonly string[], from: readonly string[]) {
    const dice = this.#dice;
    const { directory, earlier = [] } = this.#stopped;
    const older = earlier.filter(({ member }) => members.includes(member));
    const others = MEMBERS.filter((member) => !members.includes(member));
    const originals = {
      'an older copy': older.map(({ copy }) => copy),
      'a second copy': members.map((member) => join(directory, member)),
      'another member': others.map((member) => join(directory, member)),
      'the same directory': from,
      'a stale backup': earlier.map(({ backup }) => backup),
    };
    const choices = [...Object.entries(originals), ['an older copy', originals['an older copy']] as const];
    const [kind, paths] = dice.pick(choices.filter(([, some]) => some.length > 0));
    const path = dice.pick(paths);
    const isMember = kind === 'another member';
    const source = { kind, isMember, isStale: !isMember && kind !== 'a second copy', from: [], backups: [] };
    if (kind === 'a stale backup') return { ...source, backups: [path] };
    if (kind === 'the same directory') return { ...source, from: [path] };
    const copy = await this.#copy(path);
    this.#damage([copy], dice.pick([0, 0, 1]));
    return { ...source, from: [copy] };
  }

  async #copy(dataDir: string): Promise<string> {
    const copy = join(this.#copies, `old-${++this.#made}`);
    await cp(dataDir, copy, { recursive: true });
    if (!this.#hasWatermarks) withoutWatermark(copy);
    return copy;
  }

  #damage(dataDirs: readonly string[], count: number): void {
    for (let left = count; left > 0; left -= 1) {
      const damage = damageOf(this.#dice, this.#stopped.truth);
      for (const dataDir of dataDirs.filter(() => this.#dice.chance(0.7))) {
        damage(dataDir);
        this.#damaged.add(dataDir);
      }
    }
  }

  /** Salvages some sources, and notes the violations. Returns undefined if the salvage rightly refuses them. */
  async #checked(sources: Sources, hasMajority: boolean, isSound: boolean, prefix = ''): Promise<Checked | undefined> {
    const before = await Promise.all(sources.from.map(snapshotOf));
    const warnings: string[] = [];
    const to = [join(this.#copies, `new-${++this.#made}`)];
    const options = { ...sources, to, cluster: 'new', onProgress: () => undefined };
    const made = await this.#salvage({ ...options, warn: (line) => warnings.push(line) }).catch((error: Error) => {
      if (!/Nothing of a store can be read|a later version of stele/.test(error.message)) throw error;
    });
    const checked = made && (await check(made, this.#stopped.truth, hasMajority));
    // Without its log and its lock file, a store can be byte for byte one that was closed earlier.
    const isExcused = warnings.some((line) => line.includes('nothing shows that its store was closed'));
    const violations = (checked?.violations ?? []).filter((violation) => !(isExcused && violation.isOfLoss));
    const found = violations.map(({ what }) => what);
    if (!isDeepStrictEqual(await Promise.all(sources.from.map(snapshotOf)), before))
      found.push('it changed the old files');
    if (made?.loss.isNone === false && isSound) found.push('it doubts an intact majority');
    this.#violations.push(...found.map((what) => prefix + what));
    return checked || undefined;
  }
}
