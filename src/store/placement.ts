import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { BadInputError } from '../common/contract/errors.ts';
import { type Group, groupOf, parseGroup, showGroup } from '../common/contract/group.ts';
import { jsonIn } from '../common/contract/json-bytes.ts';
import { problemWithName } from '../common/contract/names.ts';
import { runbookOf } from '../common/contract/runbook.ts';
import type { Store } from '../common/ports.ts';
import { ifThere, replaceJson, syncToDisk } from './files.ts';

/** The names that a store answers for. Under another placement, its registers would read as empty, and be won again. */
export interface Placement {
  readonly prefix: string;
  readonly group?: Group | undefined;
}

class MisplacedError extends BadInputError {
  override readonly name = BadInputError.name;

  override get runbook(): string {
    return runbookOf('misplaced');
  }
}

export function flagsOf({ prefix, group }: Placement): string {
  return `--prefix ${prefix}${group === undefined ? '' : ` --group ${showGroup(group)}`}`;
}

function fileIn(dataDir: string): string {
  return join(dataDir, 'stele-prefix.json');
}

/**
 * Reads the placement that a store has recorded.
 * @returns undefined if it has none, and null if its file is damaged.
 */
export async function readPlacement(dataDir: string, storeId: string): Promise<Placement | undefined | null> {
  const bytes = await ifThere(readFile(fileIn(dataDir)));
  if (bytes === undefined) return undefined;
  const found = Object(jsonIn(bytes));
  const group = parseGroup(found.group);
  const hasGroup = group !== undefined || found.group === undefined;
  if (typeof found.storeId !== 'string' || typeof found.prefix !== 'string' || !hasGroup) return null;
  return found.storeId === storeId ? { prefix: found.prefix, group } : undefined;
}

export async function writePlacement(dataDir: string, storeId: string, { prefix, group }: Placement): Promise<void> {
  await replaceJson(fileIn(dataDir), { storeId, prefix, group: group && showGroup(group) }, { flush: true });
  await syncToDisk(dataDir, 'directory');
}

/** Checks the placement that a member is started with. */
export class PlacementCheck {
  readonly #dataDir: string;
  readonly #given: Placement;
  #recorded: Placement | undefined;

  constructor(dataDir: string, given: Placement) {
    this.#dataDir = dataDir;
    this.#given = given;
  }

  /**
   * Compares it with the record of a store. A group may be added or left out.
   * @throws BadInputError if they differ.
   */
  async compare(storeId: string): Promise<void> {
    const given = this.#given;
    const recorded = await readPlacement(this.#dataDir, storeId);
    if (recorded === null) throw this.#refusal(`${fileIn(this.#dataDir)} is damaged.`);
    this.#recorded = recorded;
    if (recorded === undefined) return;
    const [before, now] = [recorded.group ?? given.group, given.group ?? recorded.group];
    if (flagsOf({ ...recorded, group: before }) === flagsOf({ ...given, group: now })) return;
    throw this.#refusal(
      `The store in ${this.#dataDir} has served with ${flagsOf(recorded)}, and now has ${flagsOf(given)}.`,
    );
  }

  /**
   * Returns the group to serve, and a function that saves the record if that is not complete.
   * @throws BadInputError if the store gets its first group, as after a restore, and its names are of others.
   */
  async settle(store: Store): Promise<{ group: Group | undefined; record?: () => Promise<void> }> {
    const [given, recorded] = [this.#given, this.#recorded];
    if (recorded !== undefined && (recorded.group !== undefined || given.group === undefined))
      return { group: recorded.group };
    if (given.group !== undefined) await this.#requireShare(store, given.group);
    return { group: given.group, record: () => writePlacement(this.#dataDir, store.identity.storeId, given) };
  }

  async #requireShare(store: Store, group: Group): Promise<void> {
    const indexes = new Set((await firstNamesIn(store)).map((name) => groupOf(name, group.count)));
    if (indexes.size === 0 || indexes.has(group.index)) return;
    const others = [...indexes].sort().map((index) => showGroup({ ...group, index }));
    throw this.#refusal(
      `The first registers in ${this.#dataDir} belong to ${others.join(', ')}, and none to ${showGroup(group)}.`,
    );
  }

  #refusal(finding: string): BadInputError {
    return new MisplacedError(
      `${finding} Registers could be won a second time, so the member was not started. Correct its --prefix, --group or --data. If the store is to move, run: stele assign ${this.#dataDir} ${flagsOf(this.#given)}`,
    );
  }
}

/** Returns the names of users in the first page of the journal that has any. */
async function firstNamesIn(store: Store): Promise<string[]> {
  for (let commit = 0; commit < store.commits;) {
    // The member reports a damaged block itself.
    const page = await store.savedAfter(commit).catch(() => ({ names: [], upTo: store.commits }));
    const names = page.names.filter((name) => problemWithName(name) === undefined);
    if (names.length > 0) return names;
    commit = page.upTo;
  }
  return [];
}
