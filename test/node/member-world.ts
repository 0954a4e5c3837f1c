import type { MemberEvent } from '../../src/common/events.ts';
import type { PeerMessage, Respond, Transport } from '../../src/common/ports.ts';
import { DEFAULT_SETTINGS, type Settings } from '../../src/common/settings.ts';
import { Member } from '../../src/node/member.ts';
import type { Refusal } from '../../src/protocol/membership.ts';
import { type Asked, contextOf } from '../support/member/context.ts';
import { settled } from '../support/member/manual-clock.ts';
import { processOf } from '../support/member/process.ts';

const MEMBERS: readonly string[] = ['n1', 'n2', 'n3'];

interface Around {
  readonly self?: string;
  readonly settings?: Partial<Settings>;
  /** The members whose stores it has met. */
  readonly met?: readonly string[];
  /** Those of whom it has heard that they are enrolled. */
  readonly enrolled?: readonly string[];
}

/** One member of three over a store in memory, whose network is the test. n1 is the home. */
export function world({ self = 'n2', settings = {}, met = MEMBERS, enrolled = met }: Around = {}) {
  const { context, store, clock, told, asked } = contextOf({ self, members: MEMBERS });
  store.enrolled = true;
  for (const member of met) {
    if (member !== self) store.peers.set(member, { ...processOf(member), enrolled: enrolled.includes(member) });
  }
  const announced: Asked[] = [];
  const events: MemberEvent[] = [];
  const answers: PeerMessage[] = [];
  let handler: (message: PeerMessage, respond: Respond) => void = () => undefined;
  const transport: Transport = {
    ...context.transport,
    serve: (given) => {
      handler = given;
    },
    announce: (message, answer) => {
      const announcement: Asked = { to: undefined, message, answer, nobody: () => undefined, isStopped: false };
      announced.push(announcement);
      return () => {
        announcement.isStopped = true;
      };
    },
  };
  const member = new Member({ ...DEFAULT_SETTINGS, ...settings }, { transport, store, clock, random: () => 0.5 });
  member.subscribe((event) => events.push(event));
  const ends: (Error | 'drained')[] = [];
  member.done.then(
    () => ends.push('drained'),
    (error: Error) => ends.push(error),
  );
  const receive = async (message: PeerMessage, respond: Respond = (answer) => answers.push(answer)) => {
    handler(message, respond);
    await settled();
  };
  /** What was asked of others, by type. */
  const askedOf = (type: PeerMessage['type']) => asked.filter(({ message }) => message.type === type);
  const answerHeartbeat = async (answer: PeerMessage) => {
    askedOf('heartbeat').at(-1)?.answer(answer);
    await settled();
  };
  const welcome = (from = 'n1') => {
    const sender = processOf(from);
    const heartbeat = { credentials: sender, members: MEMBERS, enrolled: true, remembers: [] };
    return answerHeartbeat({ type: 'welcome', sender, heartbeat });
  };
  const refuse = (from: string, refusal: Refusal) =>
    answerHeartbeat({ type: 'refusal', sender: processOf(from), refusal });
  /** Starts it, and has it listen for as long as it must before it may join. */
  const start = async () => {
    member.start();
    await clock.pass(DEFAULT_SETTINGS.joinListenMs);
  };
  /** Starts it, and lets it in. */
  const serve = async () => {
    await start();
    await welcome();
  };
  return {
    ...{ member, store, clock, told, asked, askedOf, announced, events, answers, ends },
    ...{ receive, welcome, refuse, start, serve },
  };
}
