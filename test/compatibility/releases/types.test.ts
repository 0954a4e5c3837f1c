import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ROOT } from '../../docs/page.ts';
import { undo } from '../../support/undo.ts';
import { checkOut } from '../upgrade/release.ts';
import { needRelease } from '../upgrade/releases.ts';
import { LAST_VERSION, unexpected } from './last-release.ts';
import { typeBreaks } from './type-breaks.ts';

/** The intended differences from the last release. Each has its step in CHANGELOG.md. Empty this after a release. */
const INTENDED: readonly RegExp[] = [
  // A gap has no name and no value, and does not pass for a decision.
  /^lacks UnnoticedGap of index\.ts$/,
  /^(gets|passes) WatchGap\.(name|value)$/,
  /^gets WatchItem\.(ballot|bytes|name|opId|type|value|winner)$/,
  /^passes (WatchItem|WatchItem<2>|WatchedDecision<2>)$/,
  // A test double must have the methods of its type.
  /^lacks Provided of index\.ts$/,
  /^passes (Decisions\.drain|KeptDecision\.(ack|deliveries|nak)|Listing\.hasMore|TestRegisters\.(passTime|spawn))$/,
  /^passes (RegisterClient|TestRegisters)\.(answerPings|decode|encodeExactly|list|ping|retire|untyped)$/,
  /^passes ClientMethods\.decode$/,
  // A whole `Settings` object has all settings.
  /^passes Settings\.(acceptorBytesMax|catchUpPercent|chargeSilentMs|homeAwayMs|joinListenMs|lingerMs|probeDelayMs)$/,
  // The default connection is a `GivenConnection`. One of `nats` 2 still fits it, and has more members.
  /^(gets|passes) NodeOptions<1>\./,
  /^passes createNode\(1\)\.(close|drain|getServer|jetstream|publishMessage|reconnect|request|respondMessage|rtt|stats|status|subscribe)/,
  // A client's `writeMany` is typed as awaitable, and a run has a signal.
  /^passes (RegisterClient|TestRegisters)\.writeMany\(\)\.then$/,
  /^passes IdempotentRun\.signal$/,
  // These settings had no effect.
  /^(gets|passes) (NodeOptions\.settings|Settings)\.(decideDelayMs|handoverTimeoutMs|handoversInFlightMax)$/,
  // Each error has one constructor.
  /^passes StoreVersionError\(\)$/,
  /^passes NotAdmittedError\([12]?\)$/,
];

/** A file below `src` of the last release, a text in it, its replacement, and the breaks that this causes. */
const PLANTED: readonly (readonly [string, string | RegExp, string, ...string[]])[] = [
  ['recipes/index.ts', 'currentTerm, ', '', 'lacks currentTerm of recipes/index.ts'],
  ['node/index.ts', 'readonly observer?: boolean;', '', 'gets NodeOptions.observer', 'passes NodeOptions.observer'],
  ['node/index.ts', 'readonly prefix?:', 'readonly prefix:', 'passes NodeOptions.prefix'],
  ['node/stele-node.ts', 'drain():', 'pause(): void; drain():', 'passes SteleNode.pause'],
  ['node/stele-node.ts', 'Promise<string>', 'Promise<string | null>', 'gets SteleNode.metrics()'],
  ['node/stele-node.ts', 'health()', 'health(depth: number)', 'passes SteleNode.health()'],
  ['settings.ts', 'readonly heartbeatMs:', 'readonly heartbeatMs?:', 'gets Settings.heartbeatMs'],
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

async function lastSources(): Promise<string> {
  const folder = await checkOut(await needRelease(LAST_VERSION));
  undo.add(() => rm(folder, { recursive: true }));
  return folder;
}

describe('the exported types', () => {
  test('fit the programs of the last release', async () => {
    expect(unexpected(typeBreaks(await lastSources(), ROOT), INTENDED)).toEqual([]);
  });

  test('show each planted break, and nothing else', async () => {
    const [earlier, later] = await Promise.all([lastSources(), lastSources()]);
    for (const [file, text, replacement] of PLANTED) {
      const path = join(later, 'src', file);
      const source = await readFile(path, 'utf8');
      expect(source, file).toMatch(text);
      await writeFile(path, source.replace(text, replacement));
    }
    expect(typeBreaks(earlier, later)).toEqual(PLANTED.flatMap(([, , , ...breaks]) => breaks).sort());
  });
});
