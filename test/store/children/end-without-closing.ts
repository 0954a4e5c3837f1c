import { isMainThread, parentPort, Worker } from 'node:worker_threads';
import { openStore } from '../../../src/store/open.ts';
import { batchOf } from './batch.ts';

/** A service that saves a batch, and ends in the named way without closing its store. */
const [, , dataDir = '', ending = ''] = process.argv;

if (isMainThread && ending.includes('worker')) {
  const worker = new Worker(new URL(import.meta.url), { argv: [dataDir, ending] });
  worker.on('message', () => (ending === 'terminates its worker' ? worker.terminate() : process.exit(0)));
} else {
  const store = await openStore({ dataDir });
  await store.save(batchOf(0));
  // The listener keeps a worker running, with its store open.
  parentPort?.on('message', () => store.close()).postMessage('saved');
  if (ending === 'exits') process.exit(0);
  if (ending === 'throws') throw new Error('This host fails on purpose.');
}
