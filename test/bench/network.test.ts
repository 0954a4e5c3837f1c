import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { findPlaces } from '../../bench/harness/hosts.ts';
import { positiveNumbers } from '../../bench/harness/options.ts';
import { forbidden, missingFrom } from '../../bench/network/apart.ts';
import { planHosts } from '../../bench/network/network.ts';
import { need } from '../support/programs.ts';

test('round trips are numbers of milliseconds above 0, with commas between them', () => {
  const parse = positiveNumbers(1_000);
  expect(parse('0.5,2.5,30')).toEqual([0.5, 2.5, 30]);
  for (const text of ['', '0', '-1', '2,', '5ms', '1001', 'Infinity']) expect(() => parse(text)).toThrow('above 0');
});

test('what a machine lacks for a network is named, with the command that installs it', () => {
  expect(missingFrom(() => true)).toBeUndefined();
  const missing = missingFrom((program) => program !== 'ip' && program !== 'go');
  expect(missing).toContain('Missing here: go, ip.');
  expect(missing).toContain('apt-get install golang-go iproute2');
});

test('each system has a server on every host, and no port is given twice', async () => {
  const hosts = planHosts([
    ['enter', '1'],
    ['enter', '2'],
    ['enter', '3'],
  ]);
  const [one, other] = [await findPlaces(hosts, 3), await findPlaces(hosts, 6)];
  expect(one.map(({ host }) => host.address)).toEqual(['10.77.0.1', '10.77.0.2', '10.77.0.3']);
  expect(other.map(({ host }) => host)).toEqual([...hosts.hosts, ...hosts.hosts]);
  const places = [...one, ...other];
  expect(new Set(places.map(({ port }) => port)).size).toBe(places.length);
  for (const { host, port, address } of places) expect(address).toBe(`${host.address}:${port}`);
});

test('writes cross the network that was laid, a cut holds packets back, and nothing of it stays', async ({ skip }) => {
  need('go', 'ip');
  const why = await forbidden();
  skip(why !== undefined, why);
  const child = join(import.meta.dirname, 'children/one-second.ts');
  const { stdout } = await promisify(execFile)(process.execPath, ['--import', 'tsx', child, '20']);
  const { measuredMs, operations, p50Ms, events, directory } = JSON.parse(stdout.trim().split('\n').at(-1) ?? '');
  expect(measuredMs).toBeGreaterThanOrEqual(19);
  expect(operations).toBeGreaterThan(0);
  // A write goes to a member and comes back, and waits for another member meanwhile.
  expect(p50Ms).toBeGreaterThanOrEqual(38);
  expect(events).toEqual(['the second has answered', 'the first answers']);
  expect(existsSync(directory)).toBe(false);
  expect(JSON.stringify(networkInterfaces())).not.toContain('10.77.0.');
});
