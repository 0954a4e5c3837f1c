import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BEGINNING, type Moment, movedOn } from './lineage.ts';
import type { Operation, Said } from './operations.ts';

/** A store that the release with schema 2 made and saved in, as `life.ts` does, until it was killed. */
const ARCHIVE = join(import.meta.dirname, '../../compatibility/recorded/schema-2/killed.tar.gz');
const SAVES = [0, 1, 2, 3, 4];
/** What it had promised by then. */
const SAID: readonly Said[] = [
  { type: 'opened', incarnation: 2, commits: 6 },
  { type: 'enrolled' },
  ...SAVES.flatMap((save): Said[] => [
    { type: 'begins', save },
    { type: 'saved', save },
  ]),
];
/** Where the laboratory has its store. */
const DATA = 'data/n1';

/** Puts the recorded store on the disk, as if it had been made there. */
export function momentOfSchema2(): Moment {
  const folder = mkdtempSync(join(tmpdir(), 'stele-recorded-'));
  try {
    execFileSync('tar', ['-C', folder, '-xzf', ARCHIVE]);
    const files = readdirSync(join(folder, 'n1')).flatMap((name, at): Operation[] => {
      const inode = BigInt(at + 1);
      const bytes = readFileSync(join(folder, 'n1', name));
      return [
        { type: 'create', inode, path: `${DATA}/${name}` },
        { type: 'write', inode, at: 0, bytes },
        { type: 'sync', inode },
      ];
    });
    return movedOn(BEGINNING, [
      { type: 'makeDirectory', path: 'data' },
      { type: 'makeDirectory', path: DATA },
      ...files,
      ...['', 'data', DATA].map((path) => ({ type: 'syncDirectory', path }) as const),
      ...SAID.map((said) => ({ type: 'say', said }) as const),
    ]);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
