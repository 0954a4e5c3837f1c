// A candidate as a process. It prints when it works, and when it was paused. SIGTERM shuts it down.
import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { connect } from 'nats';
import { createRegisters } from '../../../../src/index.ts';
import { lead, type OwnTerm } from '../../../../src/recipes/index.ts';

const TICK_MS = 10;
const PAUSE_MS_MIN = 50;

const [servers = '', electionName = '', leaseMs] = process.argv.slice(2);
/** All processes of a machine share this clock. */
const nowMs = () => Number(process.hrtime.bigint()) / 1e6;
const tell = (event: object) => writeSync(1, `${JSON.stringify({ ...event, atMs: nowMs() })}\n`);

// A busy machine pauses a process too, not only the test.
let awakeMs = nowMs();
function noticePause(): void {
  if (nowMs() - awakeMs > PAUSE_MS_MIN) tell({ type: 'paused', fromMs: awakeMs });
  awakeMs = nowMs();
}
setInterval(noticePause, TICK_MS);

async function work({ epoch, signal }: OwnTerm): Promise<void> {
  tell({ type: 'began', epoch });
  await once(signal, 'abort');
  noticePause();
  tell({ type: 'ended' });
}

const shutdown = new AbortController();
process.on('SIGTERM', () => shutdown.abort());
const lasting = { maxReconnectAttempts: -1, reconnectTimeWait: 200, waitOnFirstConnect: true, timeout: 5_000 };
const registers = createRegisters(await connect({ servers, ...lasting }));
await lead(registers, electionName, work, { signal: shutdown.signal, leaseMs: Number(leaseMs) }).catch(
  (error: unknown) => {
    if (error !== shutdown.signal.reason) throw error;
  },
);
process.exit();
