import { rmSync } from 'node:fs';
import { within } from '../../common/timing/timers.ts';
import { Members } from './members.ts';
import { type Order, type Reply, toldError } from './messages.ts';

/*
 * The process of a test cluster. The fake timers and the globals of a test runner do not reach it. It outlives the
 * test's process just long enough to remove everything, however that has ended.
 */

/** The time for an orderly end. After it, the handlers of `exit` do the rest. */
const END_MS = 3_000;

const [directory = '', members, natsServer = ''] = process.argv.slice(2);
const started = Members.start(directory, Number(members), natsServer);

function end(): void {
  const stopped = started.then((all) => all.stop());
  void within(stopped, END_MS).then(() => process.exit());
}

async function carryOut(order: Order): Promise<string> {
  const all = await started;
  if (order.type === 'shiftTime') await all.shiftTime(order.byMs);
  else if (order.type !== 'start') await all[order.type]();
  return all.url;
}

// Nobody may listen any more.
const reply = (message: Reply) => process.send?.(message, () => undefined);
process.stderr.on('error', () => undefined);
started.catch(() => undefined);

process.on('message', ({ id, ...order }: Order & { readonly id: number }) => {
  carryOut(order).then(
    (url) => reply({ id, url }),
    (error: unknown) => reply({ id, error: toldError(error) }),
  );
});
process.once('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
for (const event of ['disconnect', 'SIGTERM', 'SIGINT', 'SIGHUP']) process.on(event, end);
// The test's process may have ended while this one loaded.
if (!process.connected) end();
