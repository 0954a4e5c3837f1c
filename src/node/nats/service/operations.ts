import type { FrameEntry } from '../../../common/contract/frame.ts';
import { type Group, problemWithShare } from '../../../common/contract/group.ts';
import { isWithin, problemWithBlanksAround, problemWithName, problemWithOpId } from '../../../common/contract/names.ts';
import {
  type ListRequest,
  type ListResult,
  type MemberApi,
  type ReadResult,
  type Refused,
  refused,
  type WriteResult,
} from '../../../common/contract/outcomes.ts';
import { problemWithPattern } from '../../../common/contract/patterns.ts';
import { largestValueBytes } from '../../../common/nats-libraries/sending.ts';
import type { Tracing } from '../../../common/ports.ts';
import type { Proposal } from '../../../protocol/register.ts';
import { doubtingRefusals } from './refusal-in-doubt.ts';
import { setTrace } from './trace-context.ts';

/** A write as a request states it. Its name and operation id have not been checked. */
export interface WriteRequest {
  readonly name: unknown;
  readonly value: Uint8Array;
  /** Undefined if the service should create the id. */
  readonly opId: unknown;
}

/** `opId` is undefined if the write was refused before it had one. */
export type OnWritten = (result: WriteResult, opId: string | undefined) => void;
export type OnRead = (result: ReadResult) => void;

/** Receives the result of the entry at an index of a frame. `opId` is as in `OnWritten`. */
export type OnEntry = (index: number, result: WriteResult | ReadResult, opId: string | undefined) => void;

export interface OperationsOptions {
  readonly member: Omit<MemberApi, 'status'>;
  /** The size of the largest value that is allowed. */
  readonly valueBytesMax: number;
  /**
   * Returns the largest message that NATS carries at present. A value that members
   * cannot send each other could never be decided.
   */
  readonly payloadBytesMax: () => number;
  readonly newOpId: () => string;
  /** Returns whether another member may have a copy of the request. */
  readonly hasDuplicates?: (() => boolean) | undefined;
  /** The scope: names must be equal to it or below it. Any name is allowed by default. */
  readonly scope?: string;
  /** The share that names must belong to, if there are groups. */
  readonly group?: Group | undefined;
  /** The trace that the writes belong to, as header lines: see `traceIn`. */
  readonly trace?: string | undefined;
  readonly tracer?: Tracing | undefined;
  /** Receives errors that the member threw. */
  readonly onFailure: (error: unknown) => void;
}

/**
 * The two operations, shared by all forms of a request. Its methods never throw. `done` is called once for
 * each operation, now or later. Only the entries of a frame may be reported again; then the first result
 * counts.
 */
export class Operations {
  readonly #options: OperationsOptions;

  constructor(options: OperationsOptions) {
    this.#options = options;
  }

  /** Returns the same operations, limited to registers in the scope. */
  within(scope: string): Operations {
    return new Operations({ ...this.#options, scope });
  }

  /** Returns the same operations, with another way to the member for writes. */
  writingWith(write: MemberApi['write']): Operations {
    const { member } = this.#options;
    return new Operations({
      ...this.#options,
      member: { write, read: (name, done) => member.read(name, done), list: (request) => member.list(request) },
    });
  }

  /** Returns the same operations as part of a trace, or unchanged if there is none. */
  tracedBy(trace: string | undefined): Operations {
    return trace === undefined ? this : new Operations({ ...this.#options, trace });
  }

  write({ name, value, opId: given }: WriteRequest, done: OnWritten): void {
    const refusal = this.#refusalOfWrite(name, value.length, given);
    if (refusal !== undefined) {
      done(refusal, undefined);
      return;
    }
    const opId = typeof given === 'string' ? given : this.#options.newOpId();
    const settle = once((result: WriteResult) => done(result, opId));
    this.#write(String(name), { opId, value }, settle);
  }

  read(name: unknown, done: OnRead): void {
    const refusal = this.#refusalOfName(name);
    if (refusal === undefined) this.#read(String(name), once(done));
    else done(refusal);
  }

  /** Lists registers, if the pattern matches names in the scope only. */
  async list(request: ListRequest): Promise<ListResult> {
    const { member, onFailure } = this.#options;
    const problem = problemWithPattern(request.pattern);
    if (problem !== undefined) return refused(400, problem);
    const refusal = this.#refusalOfPlace(request.pattern);
    if (refusal !== undefined) return refusal;
    try {
      return await member.list(request);
    } catch (error) {
      onFailure(error);
      return refused(503, 'This member could not list registers. Send the same request again.');
    }
  }

  /** Writes each entry of a frame. This costs one closure for each. */
  writeEach(entries: readonly FrameEntry[], done: OnEntry): void {
    entries.forEach(({ name, opId: given, value }, index) => {
      const refusal = this.#refusalOfWrite(name, value.length, given === '' ? undefined : given);
      const opId = given === '' ? this.#options.newOpId() : given;
      if (refusal === undefined) this.#write(name, { opId, value }, (result) => done(index, result, opId));
      else done(index, refusal, undefined);
    });
  }

  /** Reads each entry of a frame. */
  readEach(entries: readonly FrameEntry[], done: OnEntry): void {
    entries.forEach(({ name }, index) => {
      const refusal = this.#refusalOfName(name);
      if (refusal === undefined) this.#read(name, (result) => done(index, result, undefined));
      else done(index, refusal, undefined);
    });
  }

  #write(name: string, proposal: Proposal, done: (result: WriteResult) => void): void {
    const { member, trace, tracer, hasDuplicates, onFailure } = this.#options;
    const settle = hasDuplicates?.() ? doubtingRefusals<WriteResult>(done) : done;
    if (trace !== undefined) setTrace(proposal, trace);
    try {
      member.write(name, proposal, tracer?.isOn ? tracer.onRequest(name, settle, proposal) : settle);
    } catch (error) {
      onFailure(error);
      // The write may have started, so it does not count as refused.
      settle({ outcome: 'unknown' });
    }
  }

  #read(name: string, settle: OnRead): void {
    const { member, tracer, onFailure } = this.#options;
    try {
      member.read(name, tracer?.isOn ? tracer.onRequest(name, settle) : settle);
    } catch (error) {
      onFailure(error);
      settle({ outcome: 'unavailable' });
    }
  }

  #refusalOfWrite(name: unknown, valueBytes: number, opId: unknown): Refused | undefined {
    const refusal = this.#refusalOfName(name);
    if (refusal !== undefined) return refusal;
    const problem = opId === undefined ? undefined : problemWithGivenOpId(opId);
    if (problem !== undefined) return refused(400, problem);
    const { valueBytesMax, payloadBytesMax } = this.#options;
    const tooLarge = problemWithSize(valueBytes, valueBytesMax, payloadBytesMax());
    return tooLarge === undefined ? undefined : refused(413, tooLarge);
  }

  #refusalOfName(name: unknown): Refused | undefined {
    const problem = problemWithName(name);
    if (problem !== undefined) return refused(400, problem);
    return this.#refusalOfPlace(String(name));
  }

  #refusalOfPlace(nameOrPattern: string): Refused | undefined {
    const { scope, group } = this.#options;
    if (scope !== undefined && !isWithin(scope, nameOrPattern)) return outside(scope, nameOrPattern);
    // A pattern that begins with a wildcard belongs to no group.
    const problem = group && !/^[*>]/.test(nameOrPattern) ? problemWithShare(nameOrPattern, group) : undefined;
    return problem === undefined ? undefined : refused(403, problem);
  }
}

function outside(scope: string, name: string): Refused {
  return refused(
    403,
    `Register ${name} is outside the scope of this batch, which is ${scope} and all names below it. Send it in a batch for its own scope.`,
  );
}

function problemWithGivenOpId(opId: unknown): string | undefined {
  return problemWithOpId(opId) ?? (typeof opId === 'string' ? problemWithBlanksAround(opId) : undefined);
}

/** Passes on the first call only. A member that threw may have answered before, or may still answer. */
function once<Result>(done: (result: Result) => void): (result: Result) => void {
  let isDone = false;
  return (result) => {
    if (isDone) return;
    isDone = true;
    done(result);
  };
}

function problemWithSize(bytes: number, valueBytesMax: number, payloadBytesMax: number): string | undefined {
  const carriedMax = largestValueBytes(payloadBytesMax);
  const bytesMax = Math.min(valueBytesMax, carriedMax);
  if (bytes <= bytesMax) return undefined;
  const whose =
    carriedMax < valueBytesMax
      ? ` in messages of the ${payloadBytesMax} bytes that NATS carries. Nothing was written. Raise max_payload of the NATS servers, or store`
      : '. Nothing was written. Store';
  return `The value has ${bytes} bytes; the limit is ${bytesMax}${whose} the value elsewhere and write a reference to it.`;
}
