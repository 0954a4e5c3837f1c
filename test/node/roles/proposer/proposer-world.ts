import type { Learner } from '../../../../src/node/roles/learner.ts';
import type { Messenger } from '../../../../src/node/roles/messenger.ts';
import { Proposer } from '../../../../src/node/roles/proposer/proposer.ts';
import { Task, type Undecided } from '../../../../src/node/roles/proposer/task.ts';
import { NO_BALLOT } from '../../../../src/protocol/ballot.ts';
import type { Decide, FastAccept, FastAccepted, Reply, Request } from '../../../../src/protocol/messages.ts';
import type { RegisterState } from '../../../../src/protocol/register.ts';
import { contextOf } from '../../../support/member/context.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { answeredSentinels } from '../../../support/member/sentinels.ts';
import { proposal } from '../../../support/paxos.ts';

interface Asked {
  readonly fastAccept: FastAccept;
  /** Who is to answer at once. */
  readonly awaited: readonly string[];
  readonly hear: (from: string, refusals?: FastAccepted['refusals'], number?: number) => void;
  readonly save: () => void;
  isStopped: boolean;
}

/** A question of a round of both phases. */
interface Round {
  readonly requests: readonly Request[];
  readonly reply: (from: string, ...replies: Reply[]) => void;
  isStopped: boolean;
}

/** The proposer of one of three members, n1 the home, whose store, acceptor and peers are the test. */
export function world({ self = 'n1', batchBytesMax = 10_000, settings = {} } = {}) {
  const stored = new Map<string, RegisterState>();
  const loads: { names: readonly string[]; finish: () => void; fail: (error: Error) => void }[] = [];
  const asked: Asked[] = [];
  const rounds: Round[] = [];
  const news: (readonly number[])[] = [];
  const told: string[] = [];
  const noted: string[] = [];
  const learned: string[] = [];
  const chosen: FastAccept[] = [];
  const wentOn: Undecided[] = [];
  const { context, store, clock, events, failures } = contextOf({
    self,
    settings: { batchRegistersMax: 10, batchBytesMax, openingsInFlightMax: 2, ...settings },
    store: {
      find: () => undefined,
      load: (names) =>
        new Promise((resolve, reject) => {
          const known = new Map([...stored].filter(([name]) => names.includes(name)));
          loads.push({ names, finish: () => resolve(known), fail: reject });
        }),
    },
  });
  const namesOf = (decides: readonly Decide[]) => decides.map(({ name }) => name);
  const { sentinels, answering } = answeredSentinels();
  const messenger = {
    sentinels,
    hearsMajority: true as boolean,
    askFastAccept: (fastAccept, awaited, onFastAccepted, onSaved) => {
      const hear: Asked['hear'] = (from, refusals = [], number = fastAccept.number) => {
        if (!one.isStopped) onFastAccepted(from, { number, refusals });
      };
      const one: Asked = { fastAccept, awaited, hear, save: onSaved, isStopped: false };
      asked.push(one);
      return () => {
        one.isStopped = true;
      };
    },
    ask: (requests, onReplies) => {
      const one: Round = { requests, reply: (from, ...replies) => onReplies(from, replies), isStopped: false };
      rounds.push(one);
      return () => {
        one.isStopped = true;
      };
    },
    sendChosenNotice: (fastAccept) => news.push(fastAccept.chosen),
    broadcastDecided: (decides) => told.push(...namesOf(decides)),
    recordDecided: (decides) => noted.push(...namesOf(decides)),
  } satisfies Partial<Messenger>;
  const learning = {
    learn: (decides: readonly Decide[]) => {
      learned.push(...namesOf(decides));
      for (const { name } of decides) for (const task of tasks) if (task.name === name) task.isDone = true;
    },
    onOwnChosen: (fastAccept: FastAccept) => chosen.push(fastAccept),
  };
  const acceptor = { floor: NO_BALLOT };
  const proposer = new Proposer(context, messenger as unknown as Messenger, learning as unknown as Learner, acceptor);
  const tasks: Task[] = [];
  /** A task with writers of these values, the first of which is its own; or of one that is its name. */
  const task = (name: string, ...values: string[]) => {
    const made = new Task(name, {
      onUndecided: (_, outcome) => wentOn.push(outcome),
      onProposed: () => undefined,
      onDone: () => undefined,
    });
    for (const value of values.length > 0 ? values : [name]) {
      made.waiters.add({ task: made, proposal: proposal(value), joinedAt: 0, settle: () => undefined });
    }
    tasks.push(made);
    return made;
  };
  /** Fast-proposes tasks, and lets the store answer. */
  const fastPropose = async (...some: Task[]) => {
    for (const one of some) proposer.fastPropose(one);
    await settled();
    loads.at(-1)?.finish();
    await settled();
  };
  const fastAccepted = () => asked.map(({ fastAccept }) => fastAccept.writes.map(({ name }) => name));
  /** A majority with the home accepts the latest fast accept. */
  const choose = async () => {
    asked.at(-1)?.save();
    for (const member of ['n1', 'n2']) asked.at(-1)?.hear(member);
    await settled();
  };
  /** The names of registers for which a round was begun. */
  const prepared = () =>
    rounds.flatMap(({ requests }) => requests.flatMap(({ type, name }) => (type === 'prepare' ? [name] : [])));
  return {
    ...{
      proposer,
      acceptor,
      store,
      clock,
      stored,
      loads,
      asked,
      rounds,
      news,
      told,
      noted,
      learned,
      chosen,
      wentOn,
      events,
      failures,
    },
    ...{ task, fastPropose, fastAccepted, choose, prepared, messenger, answering },
  };
}
