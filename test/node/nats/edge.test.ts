import { readdir, readFile } from 'node:fs/promises';
import { connect } from 'nats';
import { expect, test } from 'vitest';
import { listenToEnd } from '../../../src/common/nats-libraries/guarded-callbacks.ts';
import { natsServer } from '../../support/host.ts';
import { undo } from '../../support/undo.ts';

const SOURCE = new URL('../../../src/', import.meta.url);

/** The calls of a folder that would go around the one way in and the one way out, with their files. */
async function strayCalls(folder: string, call: RegExp): Promise<string[]> {
  const files = (await readdir(new URL(folder, SOURCE), { recursive: true })).filter((file) => file.endsWith('.ts'));
  const found = await Promise.all(
    files.map(async (file) => {
      const text = await readFile(new URL(`${folder}/${file}`, SOURCE), 'utf8');
      return (text.match(call) ?? []).map((stray) => `${folder}/${file}: ${stray}`);
    }),
  );
  return found.flat();
}

/** Events of a member are no messages of NATS. */
const ON_CONNECTION = /(?<!\bmember)\??\.(?:subscribe|publish|publishMessage|respond|respondMessage|respondError)\(/g;
const REQUESTS = /(?<!\(\) => .*)\bconnection\??\.request(?:Many)?\(/g;
/** The clock of a member guards its timers, and resolving a promise cannot throw. */
const TIMERS = /(?<![cC]lock\.)\b(?:setTimeout|setInterval|setImmediate)\((?!attempt,|resolve,|callback:)/g;

test.each(['node/nats', 'client', 'cli'])(
  'in src/%s all comes from NATS, and goes there, by the one way',
  async (folder) => {
    expect(await strayCalls(folder, ON_CONNECTION)).toEqual([]);
    expect(await strayCalls(folder, REQUESTS)).toEqual([]);
  },
);

test('no timer of a member, of the library or of the command line can end the process', async () => {
  expect((await strayCalls('.', TIMERS)).sort()).toEqual([
    // `Listeners` is the guard for foreign code, and catches the errors of each listener itself.
    './node/observe/listeners.ts: setImmediate(',
    // It only resolves promises, and sets the next timer.
    './recipes/http/attempt.ts: setTimeout(',
    // Recipes cannot import the guard. These only resolve a promise, set a field, or add listeners to a stream and resume it.
    './recipes/http/guard.ts: setTimeout(',
    './recipes/http/node/body.ts: setTimeout(',
    // This callback catches its own errors.
    './recipes/idempotent/held-lease.ts: setTimeout(',
    // These only resolve a promise.
    './recipes/in-progress.ts: setTimeout(',
    './recipes/lead/tasks.ts: setTimeout(',
    // These only begin asynchronous work whose errors are caught, or settle promises.
    './recipes/lock/hold.ts: setTimeout(',
    './recipes/lock/hold.ts: setTimeout(',
    './recipes/lock/line.ts: setTimeout(',
    // Registers in memory run only in tests, which an error should fail.
    './testing/real-time.ts: setImmediate(',
    './testing/real-time.ts: setTimeout(',
  ]);
});

test('whoever listens to the end hears of an error, a denial and a close, and the connection reads on', async () => {
  const user = '{ user: u, password: p, permissions: { subscribe: { deny: denied } } }';
  const { url } = await natsServer(`authorization { users: [${user}] }`);
  const connection = await connect({ servers: url, user: 'u', pass: 'p' });
  undo.add(() => connection.close());
  const endOf = (subject: string) => listenToEnd(connection, subject, (message) => message.json()).ended;
  const [broken, quiet] = [endOf('broken'), endOf('quiet')];
  connection.publish('broken', '{');
  await expect(broken).rejects.toThrow(/JSON/);
  await expect(endOf('denied')).rejects.toThrow(/Permissions Violation/);
  await connection.close();
  await quiet;
});
