import { connect } from 'nats';
import { expect, onTestFinished, test } from 'vitest';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import { type Report, type Sample, WATCH_LEASE_MS } from '../../../src/common/formats/trace.ts';
import { serveTrace } from '../../../src/node/nats/tools.ts';
import { startNatsServer } from '../../support/nats-server.ts';

const REPORT: Report = {
  member: 'n1',
  members: ['n1'],
  epoch: 0,
  state: 'serving',
  takesWrites: true,
  atMs: 0,
  totals: { writes: 0, reads: 0, commits: 0, registers: 0, behindCommits: 0 },
  samples: [],
};

test('a member samples from the first question until the lease of the last one is over', async () => {
  const server = await startNatsServer({});
  const connection = await connect({ servers: server.url });
  const seen: string[] = [];
  const ended = new Promise<number>((resolve) => {
    const end = () => resolve(performance.now());
    serveTrace(
      { connection, subjects: subjectsOf(), onFailure: () => undefined },
      { begin: () => void seen.push('begins'), end, take: () => [] },
      () => REPORT,
    );
  });
  const reports = connection.subscribe('_INBOX.page', { callback: () => void seen.push('reports') });
  const ask = (reply: string) => connection.publish('_register.@.trace.watch', JSON.stringify({ oneIn: 1 }), { reply });
  // Whoever asks must not make a member speak to other members.
  ask('_register.n2.status.get');
  await connection.flush();
  expect(seen).toEqual([]);
  const askedMs = performance.now();
  ask(reports.getSubject());
  expect((await ended) - askedMs).toBeGreaterThanOrEqual(WATCH_LEASE_MS);
  expect(seen.slice(0, 2)).toEqual(['begins', 'reports']);
  await connection.close();
  await server.stop();
});

test('a report that NATS does not carry whole comes in parts, each a report; a sample too large for any is left out', async () => {
  const server = await startNatsServer({ config: 'max_payload: 5120' });
  const connection = await connect({ servers: server.url });
  onTestFinished(async () => {
    await connection.close();
    await server.stop();
  });
  const sample = (atMs: number, length = 300): Sample => ({
    atMs,
    type: 'chosen',
    register: 'r'.repeat(length),
    ballot: '0',
    value: '',
  });
  const samples = [...Array.from({ length: 40 }, (_, atMs) => sample(atMs)), sample(40, 6_000), sample(41)];
  let taken = false;
  const take = () => {
    if (taken) return [];
    taken = true;
    return samples;
  };
  const failures: unknown[] = [];
  const reportOf = (of: readonly Sample[]) => ({ ...REPORT, atMs: 50, samples: of });
  const ignore = () => undefined;
  const onFailure = (error: unknown) => failures.push(error);
  const stop = serveTrace(
    { connection, subjects: subjectsOf(), onFailure },
    { begin: ignore, end: ignore, take },
    reportOf,
  );
  onTestFinished(stop);
  const reports: Report[] = [];
  connection.subscribe('_INBOX.page', { callback: (_, message) => void reports.push(message.json<Report>()) });
  connection.publish('_register.@.trace.watch', JSON.stringify({ oneIn: 1 }), { reply: '_INBOX.page' });
  const told = () => reports.flatMap((report) => report.samples);
  await expect.poll(told).toEqual(samples.filter(({ atMs }) => atMs !== 40));
  // Each tells of everything up to its time that no earlier one told of.
  for (const [index, { atMs }] of reports.entries()) {
    expect(reports.slice(index + 1).flatMap((later) => later.samples.filter((one) => one.atMs <= atMs))).toEqual([]);
  }
  expect(failures).toEqual([]);
});
