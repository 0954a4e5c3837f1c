import { RefusedError, UnavailableError, UnknownOutcomeError } from '../../../../src/common/contract/errors.ts';
import { natsFaultOf } from '../../../../src/common/nats-libraries/nats-errors.ts';
import type { Library } from './clients/application.ts';
import { GETS_ALL, GETS_ONCE } from './clients/readers.ts';
import { sleep } from './clients/sleep.ts';
import type { SCENES } from './scenes.ts';
import type { Tampering } from './service-world.ts';

/** A mistake of the library or the service. Its scene shows it with every seed. */
export interface ServiceSeededBug extends Tampering {
  readonly name: string;
  readonly scene: keyof typeof SCENES;
  /** The property that the checker must find violated. */
  readonly property: string;
}

const isWrite = (subject: string) => /^register\.(batch\.)?write/.test(subject);
const metNobody = (error: unknown) => UnknownOutcomeError.is(error) && natsFaultOf(error.cause) === 'no-responders';

/** Returns a library that turns an unknown outcome into a refusal if the last attempt met nobody. */
function refusing(when: (isRepeat: boolean) => boolean) {
  return ({ write }: Library): Partial<Library> => {
    const names = new Set<string>();
    return {
      write: (name, value, options) => {
        const isRepeat = names.size === names.add(name).size;
        return write(name, value, options).catch((error: unknown) => {
          throw metNobody(error) && when(isRepeat) ? new RefusedError(503, 'Nobody serves.') : error;
        });
      },
    };
  };
}

export const SERVICE_SEEDED_BUGS: readonly ServiceSeededBug[] = [
  {
    name: 'a member without a majority that takes no writes',
    scene: 'majorityLost',
    property: 'without a majority, writes are unknown and reads unavailable',
    route: (subject, subscribers, { members }) =>
      isWrite(subject) && 2 * members.filter(({ isRunning }) => isRunning).length < members.length ? [] : subscribers,
  },
  {
    name: 'an acting leader that gets a copy of each write',
    scene: 'overloadedHome',
    property: 'linearizability',
    route: (subject, subscribers) =>
      isWrite(subject) ? subscribers.map((one) => ({ ...one, queue: undefined })) : subscribers,
  },
  {
    name: 'a library that reports only its last attempt',
    scene: 'answerLost',
    property: 'a refused write never takes effect',
    library: refusing((isRepeat) => !isRepeat),
  },
  {
    name: 'a library that forgets an earlier call with the same operation id',
    scene: 'answerLost',
    property: 'a refused write never takes effect',
    library: refusing((isRepeat) => isRepeat),
  },
  {
    name: 'a library that repeats a write under a new operation id',
    scene: 'answerLost',
    property: 'a refused write never takes effect',
    library: ({ write }) => ({ write: (name, value, options) => write(name, value, { ...options, opId: undefined }) }),
  },
  {
    name: 'a library that reports a register as empty if nobody answers',
    scene: 'answerLost',
    property: 'once written, every later read returns it or fails',
    library: ({ find }) => ({
      find: (name) => find(name).catch((error: unknown) => (isTransient(error) ? undefined : Promise.reject(error))),
    }),
  },
  {
    name: 'a list that ends normally when it cannot be read',
    scene: 'answerLost',
    property: 'a list misses nothing that was decided before',
    library: ({ list }) => ({
      list: ((pattern?: string) =>
        Object.assign(untilFailure(list(pattern)), { hasMore: async () => false })) as typeof list,
    }),
  },
  {
    name: 'a wait that reads once, and then relies on the announcement',
    scene: 'announcementLost',
    property: 'a wait ends once its register is decided',
    library: ({ find }) => ({
      waitFor: async (name) => {
        const found = await find(name);
        // The scene loses the announcement.
        return found ?? (await sleep(3_600_000).then(() => Promise.reject(new Error('No announcement came.'))));
      },
    }),
  },
  {
    name: 'a removal that moves consumers past their backlog, as a purge of nats-server 2.9.10 does',
    scene: 'retiredWhileRead',
    property: GETS_ALL,
    stream: ({ stream }) => {
      const remove = stream.remove.bind(stream);
      stream.remove = (message) => {
        for (const live of stream.messages) for (const consumer of stream.consumers) consumer.withdraw(live);
        remove(message);
      };
    },
  },
  {
    name: 'a retired last decision that passes for a lost end',
    scene: 'retiredWhileRead',
    property: GETS_ONCE,
    stream: ({ stream }) => {
      const find = stream.find.bind(stream);
      stream.find = (request) => {
        const isOfReader = 'seq' in request && request.next_by_subj === '>';
        const other = isOfReader
          ? { subject: 'a', data: new Uint8Array(), sequence: request.seq, storedMs: 0 }
          : undefined;
        return find(request) ?? other;
      };
    },
  },
];

function isTransient(error: unknown): boolean {
  return RefusedError.is(error) || UnavailableError.is(error);
}

async function* untilFailure<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item, void> {
  try {
    yield* items;
  } catch (error) {
    if (!isTransient(error)) throw error;
  }
}
