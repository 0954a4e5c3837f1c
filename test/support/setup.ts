import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import { begin } from './programs.ts';
import { IS_ALL_TRACED, traceConnections } from './traced.ts';
import { undo, undoAfterFile } from './undo.ts';

/** What tests replace to control time and chance. */
const globals = (): Record<string, unknown> => ({
  Date,
  performance,
  setTimeout,
  'Date.now': Date.now,
  'performance.now': performance.now,
  'Math.random': Math.random,
});
const globalsAtStart = globals();

// This runs for each file. Hooks in a module that files share would run for the first of them only.
// biome-ignore lint/correctness/noEmptyPattern: Vitest takes nothing else in this place.
beforeAll(({}, file) => begin(file));
afterEach(() => undo.all());
afterAll(async () => {
  await undoAfterFile.all();
  // The next file in this process would fail instead, and only in some orders.
  const replaced = Object.entries(globals()).filter(([name, now]) => now !== globalsAtStart[name]);
  expect(
    replaced.map(([name]) => name),
    'globals that the file has left replaced',
  ).toEqual([]);
});
if (IS_ALL_TRACED) traceConnections();

// Each of the many processes would parse these at its start. Tests bring their own certificates.
// Only npm may need them, to install a tool.
if (process.env.NODE_EXTRA_CA_CERTS) process.env.REGISTRY_CA_CERTS = process.env.NODE_EXTRA_CA_CERTS;
delete process.env.NODE_EXTRA_CA_CERTS;
