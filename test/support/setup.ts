import { afterAll, afterEach, beforeAll } from 'vitest';
import { begin } from './programs.ts';
import { IS_ALL_TRACED, traceConnections } from './traced.ts';
import { undo, undoAfterFile } from './undo.ts';

// This runs for each file. Hooks in a module that files share would run for the first of them only.
// biome-ignore lint/correctness/noEmptyPattern: Vitest takes nothing else in this place.
beforeAll(({}, file) => begin(file));
afterEach(() => undo.all());
afterAll(() => undoAfterFile.all());
if (IS_ALL_TRACED) traceConnections();

// Each of the many processes would parse these at its start. Tests bring their own certificates.
delete process.env.NODE_EXTRA_CA_CERTS;
