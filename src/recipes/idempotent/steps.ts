import { type Decided, type Registers, UnknownOutcomeError, WaitTimeoutError } from '../../index.ts';
import { type BytesClass, bytesAs, classOfBytes } from '../bytes.ts';
import { isOutageLasting } from '../doubles.ts';
import { foreignValue } from '../foreign-value.ts';
import { repeated } from '../outages.ts';
import { snapshotOfResult, whyNeverWritten } from '../results.ts';
import { type Fingerprints, isBytes } from './fingerprint.ts';

/*
 * The history of a key is a chain of registers: `<name>.1`, `<name>.2`, … The first one is a claim. The one after a
 * claim holds either the end of that attempt or the claim of a successor. So an attempt that was taken over cannot
 * store a result, and the result is always that of the highest attempt.
 *
 * All claims of a chain are for the request of the first. In the place of a claim, a forward ends the chain, and names
 * the one in which the history continues.
 */

export interface Chain {
  readonly name: string;
  /** The id that the handler gets. */
  readonly id: string;
}

/** The right to run the handler. */
export interface ClaimNote extends Fingerprints {
  readonly type: 'claim';
  readonly attempt: number;
  /** On the wall clock of the runner. */
  readonly startedMs: number;
  /** The longest that the lease can last. */
  readonly leaseMs: number;
  /** The length of each term, if the lease is renewed. */
  readonly termMs?: number | undefined;
  /** Makes this note a forward. */
  readonly forward?: Chain;
}

/** Returns a forward. Its stored form is a claim whose lease never ends. */
export function forwardTo(forward: Chain, { fingerprint }: Fingerprints): ClaimNote {
  return { type: 'claim', attempt: 1, fingerprint, startedMs: 0, leaseMs: Number.MAX_SAFE_INTEGER, forward };
}

/** A record of this recipe. It is stored as one line of JSON, whatever the codec. Raw bytes follow `bytes`. */
type Note =
  | ClaimNote
  | { readonly type: 'released' }
  | { readonly type: 'not-kept'; readonly reason: string }
  | { readonly type: 'bytes'; readonly class?: BytesClass };

export type Step = (
  | Exclude<Note, { type: 'bytes' }>
  | { readonly type: 'result'; readonly result: unknown }
  | { readonly type: 'foreign'; readonly error: Error }
) & {
  readonly number: number;
  /** The id of the write. */
  readonly winner: string;
  /** Whether this call wrote it. */
  readonly isOurs: boolean;
};

/** Stands in for the result of a handler that has run, but whose result must not be replayed. */
export class NotKept {
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}

/** How a note begins. Other results are wrapped in `{ result }`, so none begins like this. */
const NOTE = '{"stele/recipes":';
const ENCODER = new TextEncoder();
const DECODER = new TextDecoder();

/** Reads and writes the chain of one key. */
export class Steps implements Chain {
  readonly registers: Registers;
  readonly name: string;
  readonly id: string;

  constructor(registers: Registers, { name, id }: Chain) {
    this.registers = registers;
    this.name = name;
    this.id = id;
  }

  nameOf(number: number): string {
    return `${this.name}.${number}`;
  }

  async find(number: number): Promise<Step | undefined> {
    const found = await this.registers.find(this.nameOf(number));
    return found && stepIn(found, number, false);
  }

  /** Waits for a step. Returns undefined if there is none in time. */
  async waitFor(number: number, waitMs: number): Promise<Step | undefined> {
    const found = await decidedWithin(this.registers, this.nameOf(number), waitMs);
    return found && stepIn(found, number, false);
  }

  /**
   * Writes a note. Returns the step, which may be that of another call. It repeats an unknown outcome once: a claim
   * whose writer gave up blocks the key for a whole lease.
   */
  async note(number: number, note: Note, opId: string = crypto.randomUUID()): Promise<Step> {
    const write = async () => await this.registers.write(this.nameOf(number), bytesOf(note), { opId });
    const decided = await write().catch(async (doubt: unknown) => {
      if (!(UnknownOutcomeError.is(doubt) && doubt.isRetryable)) throw doubt;
      return await write().catch((error: unknown) => Promise.reject(UnknownOutcomeError.is(error) ? error : doubt));
    });
    return stepIn(decided, number, decided.winner === opId);
  }

  /**
   * Writes a result, or a note that it cannot be kept. Retries until `untilMs`, by `performance.now()`, and an unknown
   * outcome at least once.
   * @param isAwaited whether a caller waits. Otherwise the pauses keep no process alive.
   */
  async end(number: number, result: unknown, untilMs: number, isAwaited = true): Promise<Step> {
    const name = this.nameOf(number);
    const opIds = new Set<string>();
    const tryOnce = (value: unknown) => {
      const opId = crypto.randomUUID();
      opIds.add(opId);
      return this.registers.write(name, value, { opId });
    };
    // Registers in memory have no other process to store it for, and the tries would keep this one alive.
    const isInTime = () => performance.now() < untilMs && (isAwaited || !isOutageLasting(this.registers));
    const isWanted = (tries: number, error: unknown) => isInTime() || (tries === 1 && UnknownOutcomeError.is(error));
    const write = async (value: unknown) => {
      const decided = await repeated(
        () => tryOnce(value),
        isWanted,
        () => isAwaited,
      );
      return stepIn(decided, number, opIds.has(decided.winner));
    };
    if (result instanceof NotKept) return await write(bytesOf({ type: 'not-kept', reason: result.reason }));
    try {
      return await write(noteOfBytes(result) ?? (await snapshotOfResult(this.registers, name, { result })));
    } catch (error) {
      const reason = whyNeverWritten(error);
      if (reason === undefined) throw error;
      return await write(bytesOf({ type: 'not-kept', reason }));
    }
  }
}

/** Waits for a register. Returns undefined if it is not decided in time. */
export async function decidedWithin(
  registers: Registers,
  name: string,
  waitMs: number,
  signal?: AbortSignal,
): Promise<Decided | undefined> {
  try {
    return await registers.waitFor(name, { timeoutMs: Math.max(1, Math.ceil(waitMs)), signal });
  } catch (error) {
    if (WaitTimeoutError.is(error)) return undefined;
    throw error;
  }
}

/** Joins one line of JSON and the bytes after it. */
export function joinLine(line: object, rest?: Uint8Array): Uint8Array {
  const head = ENCODER.encode(`${JSON.stringify(line)}\n`);
  if (rest === undefined) return head;
  const bytes = new Uint8Array(head.length + rest.length);
  bytes.set(head);
  bytes.set(rest, head.length);
  return bytes;
}

/** Splits what `joinLine` has joined. */
export function splitLine<Line>(bytes: Uint8Array) {
  const end = bytes.indexOf(0x0a);
  const line = JSON.parse(DECODER.decode(bytes.subarray(0, end))) as Line;
  return { line, rest: new Uint8Array(bytes.subarray(end + 1)) };
}

const bytesOf = (note: Note, rest?: Uint8Array) => joinLine({ 'stele/recipes': note }, rest);

/** Encodes a result that is bytes. A note without a class stands for a Uint8Array. */
function noteOfBytes(result: unknown): Uint8Array | undefined {
  const bytesClass = classOfBytes(result) ?? 'Uint8Array';
  if (bytesClass === 'Uint8Array') return isBytes(result) ? bytesOf({ type: 'bytes' }, result) : undefined;
  return bytesOf({ type: 'bytes', class: bytesClass }, new Uint8Array(result as ArrayBuffer));
}

/** Returns whether a value is a note, and no result. The JSON of a result has no line break. */
export function isRecord(bytes: Uint8Array): boolean {
  return DECODER.decode(bytes.subarray(0, NOTE.length)) === NOTE && bytes.includes(0x0a);
}

/** Returns whether a value is `{ result }`. JSON leaves out a result that is undefined. */
function isWrapped(value: unknown): value is { readonly result?: unknown } {
  if (Object.prototype.toString.call(value) !== '[object Object]') return false;
  return 'result' in Object(value) || Object.keys(Object(value)).length === 0;
}

function stepIn({ name, value, bytes, winner }: Decided, number: number, isOurs: boolean): Step {
  const place = { number, winner, isOurs };
  if (!isRecord(bytes)) {
    if (isWrapped(value)) return { type: 'result', result: value.result, ...place };
    return { type: 'foreign', error: foreignValue({ name, bytes }, 'a step of an idempotency key'), ...place };
  }
  const { line, rest } = splitLine<{ 'stele/recipes': Note }>(bytes);
  const note = line['stele/recipes'];
  if (note.type !== 'bytes') return { ...note, ...place };
  return { type: 'result', result: bytesAs(note.class ?? 'Uint8Array', rest), ...place };
}
