import { connect, type NatsConnection } from 'nats';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { PeerMessage, Transport } from '../../../../src/common/ports.ts';
import { processOf } from '../../../support/member/process.ts';
import { startNatsServer } from '../../../support/nats-server.ts';
import { undoAfterFile } from '../../../support/undo.ts';
import { Dice } from '../../simulation/dice.ts';
import { Comparison } from '../comparison.ts';
import { Pair } from '../pair.ts';
import { ALL_SEEDS_MS, seedsOf } from '../seeds.ts';
import { realTransports, type Seat, simulatedTransports, type Transports } from './transports.ts';

const CLUSTER = ['n1', 'n2', 'n3'];
const ALONE: Seat = { address: 'alone', member: 'n3', members: ['n3'] };
const SEATS: readonly Seat[] = [
  ...CLUSTER.map((member) => ({ address: member, member, members: CLUSTER })),
  { address: 'learner', member: 'n4', members: CLUSTER },
  { address: 'stranger', member: 'n2', members: ['n2', 'n4'] },
  ALONE,
];
const WAYS = ['tell', 'ask', 'askOne', 'announce'] as const;
/** The simulation says only now and then that nobody is there. */
const REPEATS = 30;
let nats: NatsConnection;

beforeAll(async () => {
  const server = await startNatsServer();
  undoAfterFile.add(server.stop);
  nats = await connect({ servers: server.url });
  undoAfterFile.add(() => nats.close());
});

/** The processes of all seats, each of which answers every message. */
class Processes {
  readonly #transports: Transports;
  readonly #opened = new Map<Seat, ReturnType<Transports['open']>>();
  readonly #events = new Set<string>();

  constructor(transports: Transports) {
    this.#transports = transports;
    for (const seat of SEATS) {
      const opened = transports.open(seat);
      this.#opened.set(seat, opened);
      onTestFinished(async () => void (await opened.end()));
      opened.transport.serve((_, respond) => {
        this.#events.add(`${seat.address} receives`);
        respond({ type: 'charge', sender: senderOf(seat), hasWriter: true });
      });
    }
  }

  async end(seat: Seat): Promise<void> {
    await this.#opened.get(seat)?.end();
  }

  /** Returns who has received the message, whose answers have arrived, and whether nobody was said to be there. */
  async send(from: Seat, way: (typeof WAYS)[number], to: string, listens = true): Promise<string[]> {
    const transport = this.#opened.get(from)?.transport as Transport;
    const sender = senderOf(from);
    const probe = { type: 'probe', sender } as const;
    const heartbeat = { credentials: sender, members: from.members, enrolled: true, remembers: [] };
    const onAnswer = (answer: PeerMessage) => void this.#events.add(`${answer.sender.session} answers`);
    const send = {
      tell: () => transport.tell(probe),
      ask: () => transport.ask(probe, onAnswer),
      askOne: () => transport.askOne(to, probe, onAnswer, () => void this.#events.add('nobody')),
      announce: () => transport.announce({ type: 'presence', sender, heartbeat, stage: 'serving' }, onAnswer),
    }[way];
    this.#events.clear();
    for (let count = 0; count < (way === 'askOne' ? REPEATS : 1); count += 1) {
      const stop = send();
      if (!listens) stop?.();
    }
    await this.#transports.settle();
    return [...this.#events].sort();
  }
}

function senderOf({ member, address }: Seat) {
  return processOf(member, { session: address });
}

test(
  'the simulated network reaches the processes that NATS reaches, except for the listed differences',
  async () => {
    const comparison = new Comparison('simulated network');
    for (const seed of seedsOf(4)) {
      const dice = new Dice(seed);
      const real = new Processes(realTransports(nats, `seed-${seed}`));
      const pair = new Pair(real, new Processes(simulatedTransports(seed)), comparison);
      const running = dice.shuffle(SEATS);
      for (let step = 1; running.length > 0; step += 1) {
        const [from, way, to] = [dice.pick(running), dice.pick(WAYS), dice.pick([...CLUSTER, 'n4', 'n5'])];
        const listens = dice.chance(0.8);
        const what = `${from.address}: ${way}, ${to}, listens: ${listens}`;
        await pair.call(topicOf(from, way, to), what, (side) => side.send(from, way, to, listens));
        const ended = step % 15 === 0 ? running.pop() : undefined;
        if (ended !== undefined) await pair.call('ending', ended.address, (side) => side.end(ended));
      }
    }
    expect(comparison.unseen).toEqual([]);
  },
  ALL_SEEDS_MS,
);

function topicOf(from: Seat, way: string, to: string): string {
  if (from === ALONE && (way === 'tell' || way === 'ask')) return 'a broadcast of the only member';
  return way === 'askOne' && to === 'n5' ? 'asking a member that no process has ever been' : 'sending';
}
