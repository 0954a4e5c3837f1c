/*
 * Compares stores without a set of all names. Every vote and decision is in the journal of its store, so all journals
 * are read once, side by side. The names in a page form a range, and every store is asked for its digest of that range.
 * Only if the digests differ are the proposals fetched, and judged one register at a time.
 *
 * Stores save registers in nearly the same order. So a range is in a few blocks at each of them, and most names were
 * just compared when they come up in another journal. Those are skipped. If the orders differ, they are compared again.
 * A store has one request at a time, and serves it as it serves a backup.
 */

import { Retirements } from '../../../common/contract/retirement.ts';
import { sha256 } from '../../../common/formats/page-digest.ts';
import { RecentNames } from '../../../common/recent-names.ts';
import { sleep } from '../../../common/timing/timers.ts';
import type { Proposal } from '../../../protocol/register.ts';
import type { ComparedStore } from './compared-store.ts';
import { Tally } from './tally.ts';
import { type Answer, type Finding, isKept, type Version, verdictOn } from './verdict.ts';

/** The time for a write in flight to reach all members. A slower one is reported as undecided, or as lacking. */
const SETTLE_MS = 1_000;
/** The number of latest names that are not compared again. */
const SEEN_NAMES = 65_536;
/** The number of hexadecimal digits that are shown of the digest of a value. */
const SHOWN_DIGITS = 12;

/** A proposal without its value, which is a user's data. */
export interface ShownVersion extends Omit<Version, 'proposal'> {
  readonly opId: string;
  readonly bytes: number;
  /** The beginning of the SHA-256 of the value. */
  readonly sha256: string;
}

export interface ShownRegister {
  readonly name: string;
  readonly versions: readonly ShownVersion[];
}

interface Range {
  readonly names: readonly string[];
  /** The time from which no write of these registers is in flight. */
  readonly settledMs: number;
}

type StoreAnswer = Answer & { readonly store: ComparedStore };

/** A decision that no majority held at the first look. */
interface Doubt {
  readonly decision: Proposal;
  readonly versions: readonly Version[];
}

export class Comparison {
  readonly found: Readonly<Record<Finding, Tally<ShownRegister>>> = {
    differences: new Tally(),
    lost: new Tally(),
    contradicted: new Tally(),
    undecided: new Tally(),
  };
  readonly #stores: readonly ComparedStore[];
  readonly #voters: number;
  readonly #rules = new Retirements();
  readonly #seen = new RecentNames(SEEN_NAMES);

  /** @param voters the number of members in the epoch, including those that are down. */
  constructor(stores: readonly ComparedStore[], voters: number) {
    this.#stores = stores;
    this.#voters = voters;
  }

  /**
   * Compares every register that a store holds now. Later writes do not prolong it.
   * @param onProgress receives the completed part, from 0 to 1.
   */
  async run(onProgress: (share: number) => void): Promise<void> {
    await Promise.all(this.#stores.map((store) => store.findEnd()));
    const beganMs = performance.now();
    let ranges: readonly Range[] = [];
    do {
      // Every store reads past the ranges first, and so has their blocks in memory. Loading them by name instead would
      // read one block at a time, each behind a commit.
      const next = await Promise.all(this.#stores.map((store) => this.#nextRange(store, beganMs)));
      for (const range of ranges) await this.#compare(range);
      ranges = next.flatMap((range) => range ?? []);
      onProgress(this.#stores.reduce((sum, { share }) => sum + share, 0) / this.#stores.length);
    } while (ranges.length > 0);
  }

  /** Reads a journal up to the next page with names that were not just seen. Returns undefined at its end. */
  async #nextRange(store: ComparedStore, beganMs: number): Promise<Range | undefined> {
    for (let page = await store.nextNames(); page !== undefined; page = await store.nextNames()) {
      const names = page.filter((name) => this.#seen.add(name));
      // The last page can include writes that began after the comparison did.
      if (names.length > 0) return { names, settledMs: (store.share < 1 ? beganMs : performance.now()) + SETTLE_MS };
    }
    return undefined;
  }

  async #compare({ names, settledMs }: Range): Promise<void> {
    const digests = new Set(await Promise.all(this.#stores.map((store) => store.digestOf(names))));
    digests.delete(undefined);
    if (digests.size <= 1 && !digests.has(null)) return;
    await sleep(Math.max(0, settledMs - performance.now()));
    const doubted = await this.#look(names);
    if (doubted.size > 0) await this.#lookAgain(doubted);
  }

  /** Notes the findings on some registers. Returns those that need a second look. */
  async #look(names: readonly string[]): Promise<ReadonlyMap<string, Doubt>> {
    const doubted = new Map<string, Doubt>();
    for (const [name, answers] of await this.#answersOn(names)) {
      const { finding, versions, lacking } = verdictOn(answers, this.#voters);
      for (const store of this.#stores) if (lacking.includes(store.member)) store.lacking.add(name, null);
      if (finding) await this.#note(finding, name, versions);
      const decision = versions.find(({ isDecided }) => isDecided)?.proposal;
      if (decision === undefined || finding === 'differences') continue;
      if (isKept(decision, answers, this.#voters) === 'no') doubted.set(name, { decision, versions });
    }
    return doubted;
  }

  /** Stores answer at different moments, so a register may have been decided between two of their first answers. */
  async #lookAgain(doubted: ReadonlyMap<string, Doubt>): Promise<void> {
    const again = await this.#answersOn([...doubted.keys()]);
    await Promise.all(this.#stores.map((store) => store.confirmEpoch()));
    const counts = ({ store }: StoreAnswer) => store.problem === undefined;
    for (const [name, { decision, versions }] of doubted) {
      const answers = again.get(name)?.filter(counts) ?? [];
      if (isKept(decision, answers, this.#voters) === 'no') await this.#note('lost', name, versions);
    }
  }

  /** Asks all stores for some registers. It leaves out retired ones, which members erase at different moments. */
  async #answersOn(names: readonly string[]): Promise<ReadonlyMap<string, readonly StoreAnswer[]>> {
    const states = await Promise.all(this.#stores.map((store) => store.statesOf(names, this.#rules)));
    const answersOn = (name: string) =>
      this.#stores.flatMap((store, at): StoreAnswer[] => {
        const { member, observes } = store;
        return states[at] === undefined ? [] : [{ store, member, observes, held: states[at].get(name) }];
      });
    return new Map(names.filter((name) => !this.#rules.covers(name)).map((name) => [name, answersOn(name)]));
  }

  async #note(finding: Finding, name: string, versions: readonly Version[]): Promise<void> {
    this.found[finding].add(name, { name, versions: await Promise.all(versions.map(shown)) });
  }
}

async function shown({ proposal: { opId, value }, ...version }: Version): Promise<ShownVersion> {
  return { ...version, opId, bytes: value.length, sha256: (await sha256(value)).slice(0, SHOWN_DIGITS) };
}
