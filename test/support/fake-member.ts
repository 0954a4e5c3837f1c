import { setTimeout as sleep } from 'node:timers/promises';
import type {
  ListRequest,
  ListResult,
  MemberApi,
  ReadResult,
  WriteResult,
} from '../../src/common/contract/outcomes.ts';
import { matcherOf } from '../../src/common/contract/patterns.ts';
import type { MemberStatus } from '../../src/common/contract/status.ts';
import { type Decision, type Proposal, sameProposal } from '../../src/protocol/register.ts';

export interface SeenWrite {
  readonly name: string;
  readonly opId: string;
  readonly value: Buffer;
}

/** A whole cluster in a map: the first write of a register is its value. Answers can be put in the way of it. */
export class FakeMember implements MemberApi {
  readonly decisions = new Map<string, Decision>();
  readonly writes: SeenWrite[] = [];
  readonly reads: string[] = [];
  /** What the next writes come to, in place of being carried out; functions may throw. */
  readonly nextWrites: (() => WriteResult | Promise<WriteResult>)[] = [];
  readonly nextReads: (() => ReadResult | Promise<ReadResult>)[] = [];
  /** How often it answers each request: a member does so once. */
  answersEach = 1;
  /** Whether a write whose answer is in `nextWrites` is carried out all the same. */
  carriesOut = false;
  /** How long a write takes. */
  writeMs = 0;
  /** How many registers a page of a list has, and what the next pages are instead. */
  listedMax = 2;
  readonly nextPages: (ListResult | Promise<ListResult>)[] = [];
  /** How many peers it speaks of in its status, each as wordy as one can be. */
  peers = 0;

  write(name: string, proposal: Proposal, done: (result: WriteResult) => void): void {
    this.writes.push({ name, opId: proposal.opId, value: Buffer.from(proposal.value) });
    const instead = this.nextWrites.shift();
    if (instead !== undefined && this.carriesOut) this.#decide(name, proposal);
    const result = instead === undefined ? this.#decide(name, proposal) : instead();
    this.#answer(this.writeMs === 0 ? result : sleep(this.writeMs).then(() => result), done);
  }

  read(name: string, done: (result: ReadResult) => void): void {
    this.reads.push(name);
    const decision = this.decisions.get(name);
    const result: ReadResult = decision === undefined ? { outcome: 'empty' } : { outcome: 'decided', decision };
    this.#answer(this.nextReads.shift()?.() ?? result, done);
  }

  async list({ pattern, withValues, after = '', limit = this.listedMax }: ListRequest): Promise<ListResult> {
    const instead = await this.nextPages.shift();
    if (instead !== undefined) return instead;
    const all = [...this.decisions.keys()].filter((name) => name > after && matcherOf(pattern)(name)).sort();
    const names = all.slice(0, Math.min(limit, this.listedMax));
    const registers = names.map((name) => ({ name, decision: withValues ? this.decisions.get(name) : undefined }));
    return { outcome: 'listed', registers, after: names.length < all.length ? names.at(-1) : undefined };
  }

  /** Makes a register hold a value. */
  hold(name: string, value: string | Uint8Array, opId = 'earlier'): void {
    const bytes = typeof value === 'string' ? new TextEncoder().encode(value) : value;
    this.#decide(name, { opId, value: bytes });
  }

  status(): MemberStatus {
    return {
      cluster: 'test',
      member: 'n1',
      members: ['n1', 'n2', 'n3'],
      epoch: 0,
      state: 'serving',
      takesWrites: true,
      settings: {},
      incarnation: 7,
      storeId: 'store-of-n1',
      registers: this.decisions.size,
      commits: this.writes.length,
      pending: 0,
      clash: null,
      behindMs: 0,
      savingMs: 0,
      learners: [],
      peers: Array.from({ length: this.peers }, (_, index) => ({
        member: `${index}`.padEnd(32, 'n'),
        up: false,
        incarnation: 999_999_999_999_999,
        silentMs: 999_999_999_999_999.9,
      })),
    };
  }

  /** At once where the answer is known, as a member does. */
  #answer<Result>(result: Result | Promise<Result>, done: (result: Result) => void): void {
    const answer = (settled: Result) => {
      for (let times = 0; times < this.answersEach; times += 1) done(settled);
    };
    if (result instanceof Promise) void result.then(answer);
    else answer(result);
  }

  #decide(name: string, proposal: Proposal): WriteResult {
    const known = this.decisions.get(name);
    const decision = known ?? { ballot: { round: 3, member: 'n1', incarnation: 7 }, proposal };
    this.decisions.set(name, decision);
    return { outcome: sameProposal(decision.proposal, proposal) ? 'won' : 'lost', decision };
  }
}
