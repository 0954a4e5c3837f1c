import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ROOT } from '../../docs/page.ts';
import { longTest } from '../../support/long.ts';
import { undo } from '../../support/undo.ts';
import type { Version } from '../upgrade/commits.ts';
import { checkOut } from '../upgrade/release.ts';
import { needRelease } from '../upgrade/releases.ts';
import { EXCEPTIONS, LAST_VERSION, unexpected } from './last-release.ts';
import { typeBreaks } from './type-breaks.ts';

/** The planted breaks edit the sources of 0.2.2, which never change. */
const PLANTED_IN = '0.2.2';

/** A file below `src`, a text in it, its replacement, and the breaks that this causes. */
const PLANTED: readonly (readonly [string, string | RegExp, string, ...string[]])[] = [
  ['recipes/index.ts', 'currentTerm, ', '', 'lacks currentTerm of recipes/index.ts'],
  ['node/index.ts', 'readonly observer?: boolean;', '', 'gets NodeOptions.observer', 'passes NodeOptions.observer'],
  ['node/index.ts', 'readonly prefix?:', 'readonly prefix:', 'passes NodeOptions.prefix'],
  ['node/stele-node.ts', 'drain():', 'pause(): void; drain():', 'passes SteleNode.pause'],
  ['node/stele-node.ts', 'Promise<string>', 'Promise<string | null>', 'gets SteleNode.metrics()'],
  ['node/stele-node.ts', 'health()', 'health(depth: number)', 'passes SteleNode.health()'],
  ['node/earlier-settings.ts', "  | 'heartbeatMs'\n", '', 'gets Settings.heartbeatMs'],
  ['contract/errors.ts', 'isRetryable = true;', 'isRetryable: boolean = true;', 'gets UnavailableError.isRetryable'],
  ['contract/errors.ts', "'STELE_VALUE'", "'STELE_VALUES'", 'gets ValueError.code'],
  ['events.ts', /export type MemberState =\s*\|?/, "export type MemberState = 'asleep' |", 'gets MemberState'],
  ['recipes/claim.ts', 'owner: string)', "owner: 'me')", 'passes claim(3)'],
  // A class with private fields, whose method the compiler would let narrow its parameter.
  ['recipes/shared-log.ts', /read\(from = 0/, 'read(from: 0 = 0', 'passes SharedLog.read(1)'],
  // Additions break nothing.
  ['node/index.ts', 'readonly dataDir: string;', 'readonly dataDir: string; readonly label?: string;'],
  ['recipes/claim.ts', "owner: 'me')", "owner: 'me', note?: string)"],
];

async function sourcesOf(version: Version): Promise<string> {
  const folder = await checkOut(await needRelease(version));
  undo.add(() => rm(folder, { recursive: true }));
  return folder;
}

describe('the exported types', () => {
  test('fit the programs of the last release', async () => {
    expect(unexpected(typeBreaks(await sourcesOf(LAST_VERSION), ROOT), EXCEPTIONS.types)).toEqual([]);
  });

  test('show each planted break, and nothing else', async () => {
    const [earlier, later] = await Promise.all([sourcesOf(PLANTED_IN), sourcesOf(PLANTED_IN)]);
    for (const [file, text, replacement] of PLANTED) {
      const path = join(later, 'src', file);
      const source = await readFile(path, 'utf8');
      expect(source, file).toMatch(text);
      await writeFile(path, source.replace(text, replacement));
    }
    expect(typeBreaks(earlier, later)).toEqual(PLANTED.flatMap(([, , , ...breaks]) => breaks).sort());
  });

  longTest('show the breaks that slipped into 0.2', async () => {
    expect(typeBreaks(await sourcesOf('0.1.4'), await sourcesOf(PLANTED_IN))).toEqual(
      expect.arrayContaining([
        'passes NodeOptions.nats.close',
        'gets Settings.homeAwayMs',
        'gets UnknownOutcomeError.isRetryable',
      ]),
    );
  });
});
