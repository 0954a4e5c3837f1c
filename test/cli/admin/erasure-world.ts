import type { NatsConnection } from 'nats';
import { streamProgressOf } from '../../../src/cli/admin/stream/erasure.ts';
import { erasureVerdict } from '../../../src/cli/admin/stream/erasure-verdict.ts';
import { JETSTREAM_CODES } from '../../../src/common/contract/jetstream-codes.ts';
import type { ServiceStatus } from '../../../src/common/contract/status.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import { Lifetime } from '../../../src/common/timing/lifetime.ts';
import { NatsDecisionsStream } from '../../../src/node/nats/decisions-stream.ts';
import { StreamEraser } from '../../../src/node/stream/eraser.ts';
import { overwritesInMemory } from '../../../src/node/stream/overwrite-record.ts';
import type { StreamPosition } from '../../../src/node/stream/position.ts';
import { StreamMemory } from '../../../src/node/stream/stream-memory.ts';
import { retirementEntryOf, UNTOUCHED } from '../../../src/protocol/register.ts';
import type { Retirement } from '../../../src/protocol/retirement.ts';
import { encodeEntry } from '../../../src/protocol/retirement-log.ts';
import { MemoryStore } from '../../../src/testing/memory-store.ts';
import { Broker } from '../../../src/testing/nats/broker.ts';
import { MemoryConnection } from '../../../src/testing/nats/connection.ts';
import { MemoryStream } from '../../../src/testing/nats/stream.ts';
import { STREAM_SETTINGS, serveMembers } from '../../faults/simulation/service/nats/members-api.ts';
import { ManualClock } from '../../support/member/manual-clock.ts';
import { ballotOf } from '../../support/paxos.ts';

export const MEMBERS = ['n1', 'n2', 'n3'];
const subjects = subjectsOf();
const ballot = ballotOf(1, 'n1');

/** What happens to the requests of a process to JetStream. */
export type Reach = 'answered' | 'no responders' | 'lost' | 'denied';

/** The shipped adapters, erasers and tool around a stream in memory. The members share one store of rules. */
export class ErasureWorld {
  readonly clock = new ManualClock();
  readonly reach = new Map<string, Reach>();
  readonly disks = new Map<string, StreamPosition>();
  leadership = 'n1';
  stream: MemoryStream | undefined;
  hadStream = false;
  readonly #broker = new Broker(queueMicrotask);
  readonly #store = new MemoryStore('n1', MEMBERS);
  readonly #running = new Map<string, { adapter: NatsDecisionsStream; lifetime: Lifetime }>();
  readonly #isForgetful: boolean;

  /** @param isForgetful whether the members never remember a stream: the negative control. */
  constructor(isForgetful: boolean) {
    this.#isForgetful = isForgetful;
    this.#answer('lost', undefined);
    this.#answer('absent', { error: { err_code: JETSTREAM_CODES.streamNotFound } });
    this.#answer('$JS.API.STREAM.LIST', { total: 1, streams: [{ config: STREAM_SETTINGS }] });
    for (const member of MEMBERS) this.start(member);
  }

  /** The truth: the retired names whose values the stream has. */
  get kept(): string[] {
    const names = this.stream?.messages.map(({ subject }) => subjects.nameIn(subject)) ?? [];
    return names.filter((name) => this.#store.retired.covers(name));
  }

  createStream(): void {
    this.hadStream = true;
    this.stream = new MemoryStream(this.#broker, this.clock, STREAM_SETTINGS.name, STREAM_SETTINGS.subjects.join());
    serveMembers(this.#broker, this.stream, { '_nats.ver': '2.15.1', '_nats.req.level': '0' });
  }

  start(member: string): void {
    this.silence(member);
    const ignore = () => undefined;
    const memory = new StreamMemory({
      read: async () => this.disks.get(member),
      write: async (position) => void this.disks.set(member, JSON.parse(JSON.stringify(position))),
    });
    const adapter = new NatsDecisionsStream({
      connection: this.#connect(member),
      member,
      sightings: this.#isForgetful ? { recall: async () => undefined, remember: async () => undefined } : memory,
      isDenied: () => this.reach.get(member) === 'denied',
      counts: { published: 0, unpublished: 0, refusedByStream: 0 },
      onGarbage: ignore,
      onTrouble: ignore,
    });
    const lifetime = new Lifetime(this.clock, ignore);
    const parts = { store: this.#store, stream: adapter, clock: this.clock, lifetime, onUnexplainedGaps: ignore };
    const eraser = new StreamEraser({
      ...parts,
      overwrites: overwritesInMemory(),
      isLeader: () => this.leadership === member,
    });
    const check = () => Promise.reject(new Error('No tool compares.'));
    lifetime.onEnd(
      adapter.serve({ onStored: (name, at) => eraser.onStored(name, at), check, erasure: () => eraser.erasure() }),
    );
    void eraser.run();
    this.#running.set(member, { adapter, lifetime });
  }

  /** Makes a member answer nothing about the stream, although the tool has its status. */
  silence(member: string): void {
    this.#running.get(member)?.lifetime.end();
    this.#running.delete(member);
  }

  /** Decides a register after the member has looked for the stream, as its keeper does every few seconds. */
  async write(name: string): Promise<void> {
    const adapter = this.#running.get(this.leadership)?.adapter;
    if (adapter === undefined || this.#store.retired.covers(name) || (this.hadStream && !this.stream)) return;
    const isLooked = await this.#finish(
      adapter.look().then(
        () => true,
        () => false,
      ),
    );
    if (isLooked) adapter.publish(name, { ballot, proposal: { opId: 'op', value: new Uint8Array(1) } });
    await this.clock.pass(0);
  }

  retire(rule: Retirement): Promise<void> {
    const accepted = { ballot, proposal: { opId: 'op', value: encodeEntry([rule]) } };
    const after = { promised: ballot, accepted, decided: true };
    return this.#store.save([{ name: retirementEntryOf(this.#store.retired.entries + 1), before: UNTOUCHED, after }]);
  }

  /** Asks as `stele retired` does, once all stores have erased. */
  async ask() {
    const { retired } = this.#store;
    const statuses = MEMBERS.map((member) => ({ member, epoch: 0 }) as ServiceStatus);
    const needed = { rules: [...retired.rules()], entries: retired.entries };
    const stream = await this.#finish(streamProgressOf(this.#connect('tool'), subjects, statuses, needed));
    return { state: stream?.state, verdict: erasureVerdict({ quorum: true, stores: [{ state: 'erased' }], stream }) };
  }

  async #finish<Result>(work: Promise<Result>): Promise<Result> {
    let isDone = false;
    const done = work.finally(() => {
      isDone = true;
    });
    for (await this.clock.pass(0); !isDone;) await this.clock.pass(1_000);
    return await done;
  }

  #connect(process: string): NatsConnection {
    const connection = new MemoryConnection(this.#broker, this.clock);
    const request = connection.request.bind(connection);
    connection.request = (subject, ...rest) => request(this.#route(process, subject), ...rest);
    const publish = connection.publish.bind(connection);
    // A batch times out by the real clock, so it is told at once that nobody answers.
    connection.publish = (subject, ...rest) =>
      publish(this.#route(process, subject) === subject ? subject : 'nobody', ...rest);
    return connection as unknown as NatsConnection;
  }

  #route(process: string, subject: string): string {
    if (!subject.startsWith('$JS.')) return subject;
    const reach = this.reach.get(process) ?? 'answered';
    if (reach === 'answered') return this.stream === undefined ? 'absent' : subject;
    return reach === 'no responders' ? 'nobody' : 'lost';
  }

  #answer(subject: string, body: object | undefined): void {
    this.#broker.subscribe({
      subject,
      receive: ({ reply = '' }) =>
        body && this.#broker.publish({ subject: reply, data: Buffer.from(JSON.stringify(body)) }),
    });
  }
}
