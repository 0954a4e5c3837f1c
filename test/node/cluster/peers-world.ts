import { NotAdmittedError } from '../../../src/common/contract/errors.ts';
import type { PeerMessage } from '../../../src/common/ports.ts';
import { Peers } from '../../../src/node/cluster/peers.ts';
import type { Credentials, Heartbeat, PeerRecord, Refusal } from '../../../src/protocol/membership.ts';
import { contextOf } from '../../support/member/context.ts';
import { settled } from '../../support/member/manual-clock.ts';
import { processOf as metProcess } from '../../support/member/process.ts';

export const HEARTBEAT_MS = 1_000;
export const PEER_SILENT_MS = 3_500;

interface Write {
  readonly what: string;
  readonly finish: () => void;
  readonly fail: (error: Error) => void;
}

/** The process of a member whose store has ten commits, unless said otherwise. */
export function processOf(member: string, over: Partial<Credentials> = {}): Credentials {
  return metProcess(member, { commits: 10, ...over });
}

/** The peers of n1, one of so many members; its store answers when the test says so, and its network is the test. */
export function world({
  members = 3,
  enrolled = true,
  epoch = 0,
  heartbeatMs = HEARTBEAT_MS,
  known = {} as Record<string, Partial<PeerRecord>>,
} = {}) {
  const names = Array.from({ length: members }, (_, index) => `n${index + 1}`);
  const writes: Write[] = [];
  const noted: (readonly [member: string, commits: number])[] = [];
  /** What the member last said of its weight; empty before that. */
  const weight: { isTaken?: boolean } = {};
  const write = (what: string) =>
    new Promise<void>((finish, fail) => {
      writes.push({ what, finish, fail });
    });
  const heartbeatOf = (member: string, over: Partial<Credentials> = {}, isEnrolled = true): Heartbeat => {
    return { credentials: processOf(member, over), members: names, enrolled: isEnrolled, remembers: [] };
  };
  const {
    context,
    store,
    clock,
    events,
    failures,
    asked,
    steps: admitted,
  } = contextOf({
    members: names,
    ports: { takeWeight: (isTaken) => Object.assign(weight, { isTaken }) },
    settings: { heartbeatMs, peerSilentMs: PEER_SILENT_MS },
    credentials: () => processOf('n1', { incarnation: 2, commits: store.commits }),
    store: {
      commits: 5,
      enrolled,
      enrol: async () => {
        await write('enrol');
        store.enrolled = true;
      },
      savePeer: (member, record) => write(`${member} ${record.session} ${record.commits}`),
      notePeerCommits: (member, commits) => noted.push([member, commits]),
    },
  });
  for (const [member, over] of Object.entries(known)) {
    store.peers.set(member, { ...processOf(member), enrolled: true, ...over });
  }
  store.identity = { ...store.identity, epoch };
  // Probes go to silent peers, and are no part of the heartbeats.
  const { askOne } = context.transport;
  context.transport.askOne = (to, message, ...rest) =>
    message.type === 'probe' ? () => undefined : askOne(to, message, ...rest);
  const peers = new Peers(context, () => undefined);
  /** The refusals that the member stopped for, each with the member that its sentence names. */
  const refused = () =>
    failures.flatMap((failure) =>
      failure instanceof NotAdmittedError
        ? [[/^(?:Member|Most members,) (\w+)/.exec(failure.message)?.[1], failure.refusal]]
        : [],
    );

  /** A heartbeat comes; its answers are added to the list that is returned. */
  const hear = async (heartbeat: Heartbeat, sender = heartbeat.credentials) => {
    const answers: PeerMessage[] = [];
    peers.onHeartbeat({ type: 'heartbeat', sender, heartbeat }, (answer) => answers.push(answer));
    await settled();
    return answers;
  };
  /** The store answers all that it was asked. */
  const save = async () => {
    for (const { finish } of writes.splice(0)) finish();
    await settled();
  };
  /** A heartbeat comes, and is on the disk. */
  const meet = async (heartbeat: Heartbeat) => {
    const answers = await hear(heartbeat);
    await save();
    return answers;
  };
  /** The last heartbeat is answered. */
  const answer = async (message: PeerMessage) => {
    asked.at(-1)?.answer(message);
    await settled();
  };
  /** A process welcomes this one; what that has saved is on the disk. */
  const welcomeOf = async (heartbeat: Heartbeat) => {
    await answer({ type: 'welcome', sender: heartbeat.credentials, heartbeat });
    await save();
  };
  const welcome = (from: string, over: Partial<Credentials> = {}) => welcomeOf(heartbeatOf(from, over));
  const refuse = (from: string, refusal: Refusal, over: Partial<Credentials> = {}) =>
    answer({ type: 'refusal', sender: processOf(from, over), refusal });
  const statusOf = (of: string) => peers.statuses().find(({ member }) => member === of);
  return {
    ...{ peers, clock, store, events, writes, noted, heartbeats: asked, admitted, refused, failures, weight },
    ...{ heartbeatOf, hear, save, meet, answer, welcome, welcomeOf, refuse, statusOf },
  };
}
