import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { isTooOldForRegions } from '../../../src/common/contract/routing.ts';
import { CAN_FIND_DIALER } from '../../support/dialer.ts';
import { findCapabilities } from './capabilities.ts';
import { runEpisode } from './episode.ts';

/** Other tests share the machine. An operation that other traffic starves misses any bound. */
const SLACK_MS = 60_000;

test('regions keep every promise through faults of many kinds', { timeout: 400_000 }, async ({ skip }) => {
  skip(!CAN_FIND_DIALER, 'It needs Linux.');
  const version = execFileSync('nats-server', ['--version'], { encoding: 'utf8' });
  skip(isTooOldForRegions(version), 'Regions do not support this nats-server. Use scripts/with-newest.sh.');
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const shape = { seed: 4, lastsMs: 8_000, slackMs: SLACK_MS, members: 3, servers: 'regions' } as const;
  const signal = new AbortController().signal;
  const episode = await runEpisode({ ...shape, capabilities: findCapabilities(print), print, signal });
  expect(episode.violations, lines.join('\n')).toEqual([]);
  expect(episode.faults.entries().length).toBeGreaterThan(1);
  expect(episode.operations.entries().find(([outcome]) => outcome === 'write won')?.[1]).toBeGreaterThan(20);
});
