import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Dice } from '../../../faults/simulation/dice.ts';
import type { Truth } from './checker.ts';

export const PAGE_BYTES = 4_096;
const JOURNAL = ['stele.sqlite', 'stele.sqlite-wal'] as const;
const INDEX = ['stele-index.sqlite', 'stele-index.sqlite-wal'] as const;

/** Changes the bytes of a file, if it has any. */
export function alter(dataDir: string, name: string, change: (bytes: Buffer) => void): void {
  const path = join(dataDir, name);
  const bytes = existsSync(path) ? readFileSync(path) : Buffer.alloc(0);
  if (bytes.length === 0) return;
  change(bytes);
  writeFileSync(path, bytes);
}

export function flip(bytes: Buffer, at: number, mask = 0xff): void {
  if (at >= 0 && at < bytes.length) bytes.writeUInt8(bytes.readUInt8(at) ^ mask, at);
}

export function zeroPage(bytes: Buffer, at: number): void {
  const start = at - (at % PAGE_BYTES);
  bytes.fill(0, start, Math.min(bytes.length, start + PAGE_BYTES));
}

/** Flips a byte of every copy of a text in a journal and its log. */
export function damageText(dataDir: string, text: string): void {
  for (const name of JOURNAL) {
    alter(dataDir, name, (bytes) => {
      for (let at = bytes.indexOf(text); at !== -1; at = bytes.indexOf(text, at + 1)) flip(bytes, at);
    });
  }
}

/** Returns a function that removes some files, as a copy may lack them. */
export function without(names: readonly string[]): (dataDir: string) => void {
  return (dataDir) => {
    for (const name of names) rmSync(join(dataDir, name), { force: true });
  };
}

/** Leaves what 0.10.0 leaves: a lock file that names only its process, or nothing if the store was closed. */
export function withoutWatermark(dataDir: string): void {
  const lock = join(dataDir, 'stele.lock');
  if (existsSync(lock)) writeFileSync(lock, readFileSync(lock, 'utf8').replace(/\n.*/s, '\n'));
}

/** Each kind damages some stores alike, because chance would seldom hit the same register twice. */
export function damageOf(dice: Dice, { chosen, written, retired }: Truth): (dataDir: string) => void {
  const names = [...chosen.keys()];
  const contested = names.filter((name) => (written.get(name)?.length ?? 0) > 1);
  const name = dice.pick(dice.pick([names, names.slice(-4), contested.length > 0 ? contested : names]));
  const mask = () => dice.pick([0xff, 1 << dice.below(8)]);
  const inFile = (files: readonly string[], change: (bytes: Buffer) => void) => (dataDir: string) => {
    const present = files.filter((file) => existsSync(join(dataDir, file)));
    if (present.length > 0) alter(dataDir, dice.pick(present), change);
  };
  const entry = `_retired.${1 + dice.below(retired.length)}`;
  const pageIn = ({ length }: Buffer) => PAGE_BYTES * dice.below(Math.ceil(length / PAGE_BYTES));
  const kinds: Record<string, (dataDir: string) => void> = {
    byte: inFile(JOURNAL, (bytes) => flip(bytes, dice.below(bytes.length), mask())),
    page: inFile(JOURNAL, (bytes) => zeroPage(bytes, dice.below(bytes.length))),
    headerOfPage: inFile(JOURNAL, (bytes) => flip(bytes, pageIn(bytes) + dice.below(16), mask())),
    firstPages: inFile(JOURNAL, (bytes) => zeroPage(bytes, dice.below(5 * PAGE_BYTES))),
    lastByte: inFile(JOURNAL, (bytes) => flip(bytes, bytes.length - 1 - dice.below(3 * PAGE_BYTES), mask())),
    lastPage: inFile(JOURNAL, (bytes) => zeroPage(bytes, bytes.length - 1)),
    indexByte: inFile(INDEX, (bytes) => flip(bytes, dice.below(bytes.length), mask())),
    indexPage: inFile(INDEX, (bytes) => zeroPage(bytes, dice.below(bytes.length))),
    noIndex: without(INDEX),
    noLogs: without([JOURNAL[1], INDEX[1]]),
    someFiles: without([JOURNAL[1], ...INDEX, 'stele.lock'].filter(() => dice.chance(0.5))),
    allStates: (dataDir) => damageText(dataDir, name),
    lastState: inFile(JOURNAL, (bytes) => flip(bytes, bytes.lastIndexOf(name))),
    proposal: (dataDir) => damageText(dataDir, chosen.get(name)?.split('.')[0] ?? ''),
    rule: (dataDir) => damageText(dataDir, entry),
  };
  return dice.pick(Object.values(kinds));
}
