import { z } from 'zod';
import { startChild } from '../../test/faults/torture/children.ts';

const BIN = z.object({ operations: z.number(), maxMs: z.number() });
const FIGURE = z.object({
  operations: z.number(),
  seconds: z.number(),
  perSecond: z.number(),
  p50Ms: z.number(),
  p99Ms: z.number(),
  maxMs: z.number(),
  retries: z.number(),
  clientCpu: z.number(),
  timeline: z.array(BIN).optional(),
  /** The answers in each whole second of a flood, warm-up included. `refused` counts stele's refusals for overload. */
  bySecond: z.array(z.object({ won: z.number(), refused: z.number(), failed: z.number() })).optional(),
  /** The most memory that the client's process had, where it says so. */
  memoryPeakBytes: z.number().optional(),
});

/** The figures of a run of the load client. The timeline has a bin for each tenth of a second. */
export type Figure = z.infer<typeof FIGURE>;

export type Operation = 'create' | 'lose' | 'read' | 'batch';

/** A program that understands a load: the one of `bench/harness/client/`, or of `bench/service/load/`. */
export type LoadClient = readonly [program: string, ...args: string[]];

/** The options of a load client: see `bench/harness/client/main.go`, and `bench/service/load/main.ts` for its own. */
export interface Load {
  readonly system: string;
  readonly servers: readonly string[];
  readonly operation: Operation;
  readonly inFlight: number;
  readonly warmup?: string;
  readonly duration?: string;
  readonly count?: number;
  /** Operations that are begun each second, whether or not earlier ones are answered. */
  readonly rate?: number;
  /** Whether to count only the right answers, and to go on after any other. The figure has no latencies then. */
  readonly flood?: true;
  readonly prefix: string;
  readonly keys?: number;
  readonly atRandom?: true;
  /** Whether each key has a first token of its own. */
  readonly oneToken?: true;
  readonly valueBytes?: number;
  readonly batch?: number;
  /** Whether a batch is sent as a binary frame, and not as JSON. */
  readonly frame?: true;
  readonly bucket?: string;
  readonly sessions?: number;
  readonly retry?: true;
  readonly tryTimeout?: string;
  readonly firstTry?: string;
  readonly timeline?: true;
  readonly library?: string;
}

/**
 * Runs a load client until it ends.
 * @param onProgress gets the number of finished operations, every second.
 * @param enough ends the measurement early when it aborts.
 * @throws Error with the client's output when an answer was wrong or missing.
 */
export async function drive(
  [program, ...first]: LoadClient,
  load: Load,
  signal: AbortSignal,
  onProgress?: (operations: number) => void,
  enough?: AbortSignal,
): Promise<Figure> {
  signal.throwIfAborted();
  const flags = Object.entries({ ...load, progress: onProgress !== undefined });
  const args = flags.filter(([, value]) => value !== undefined).map(([name, value]) => `--${kebab(name)}=${value}`);
  const child = startChild(program, [...first, ...args], { stdio: ['ignore', 'pipe', 'pipe'], detached: true });
  const abort = () => child.process.kill('SIGKILL');
  signal.addEventListener('abort', abort);
  enough?.addEventListener('abort', () => child.process.kill('SIGTERM'));
  let said = '';
  let complaint = '';
  child.process.stdout?.setEncoding('utf8').on('data', (text: string) => {
    said += text;
  });
  child.process.stderr?.setEncoding('utf8').on('data', (text: string) => {
    if (/^\d+\n$/.test(text)) onProgress?.(Number(text));
    else complaint += text;
  });
  const closed = new Promise((resolve) => child.process.once('close', resolve));
  const exit = await child.exit;
  await closed;
  signal.removeEventListener('abort', abort);
  signal.throwIfAborted();
  if (exit !== 0) throw new Error(`${load.system}, ${load.operation}, ${load.inFlight} in flight: ${complaint}`);
  const figure = FIGURE.parse(JSON.parse(said));
  if (figure.operations === 0 && !load.flood) throw new Error(`${load.system} answered nothing in the measured time.`);
  return figure;
}

/** The times for the tries of a request that the library has by default, while answers are quick. */
export const LIBRARY_TRIES = { tryTimeout: '1s', firstTry: '800ms' } as const;

function kebab(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}
