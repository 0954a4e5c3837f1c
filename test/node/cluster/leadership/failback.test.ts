import { expect, test } from 'vitest';
import { JOURNAL_START } from '../../../../src/common/formats/journal.ts';
import type { PeerMessage } from '../../../../src/common/ports.ts';
import { Failback } from '../../../../src/node/cluster/leadership/failback.ts';
import type { Source } from '../../../../src/node/follow/source.ts';
import { contextOf } from '../../../support/member/context.ts';
import { processOf } from '../../../support/member/process.ts';

const ACTING_LEADER = processOf('n2');
const PAGE_BYTES = 16_000;
const proposal = { opId: 'op', value: new Uint8Array(PAGE_BYTES) };
const PAGE = [{ name: 'a', decided: true, accepted: { ballot: { round: 0, member: 'n1', incarnation: 1 }, proposal } }];

interface Conditions {
  /** How long the acting leader takes to read a page from its disk. */
  readonly diskMs: number;
  readonly megabitsPerSecond: number;
  readonly roundTripMs: number;
}

/** Lets a home return to an acting leader, whose answers share one link. Returns what it says about standing aside. */
async function returnUnder({ diskMs, megabitsPerSecond, roundTripMs }: Conditions): Promise<boolean[]> {
  const { context, clock, failures } = contextOf({ store: { enrolled: true } });
  const arriving: { atMs: number; arrive: () => void }[] = [];
  let freeMs = 0;
  const carry = (bytes: number, arrive: () => void) => {
    freeMs = Math.max(freeMs, clock.now()) + Math.floor(bytes / (125 * megabitsPerSecond));
    arriving.push({ atMs: freeMs + roundTripMs, arrive });
    // One read from a socket delivers all that has arrived.
    const read = () => {
      while (arriving[0] !== undefined && arriving[0].atMs <= clock.now()) arriving.shift()?.arrive();
    };
    clock.setTimeout(read, freeMs + roundTripMs - clock.now());
  };
  const ask = (_: PeerMessage, onAnswer: (answer: PeerMessage) => void) => {
    let isStopped = false;
    carry(0, () => isStopped || onAnswer({ type: 'charge', sender: ACTING_LEADER, hasWriter: true }));
    return () => {
      isStopped = true;
    };
  };
  const source: Source = ({ withProposals }) =>
    new Promise((resolve) => {
      const registers = withProposals ? PAGE : [];
      const arrive = () => resolve({ type: 'pulled', sender: ACTING_LEADER, next: JOURNAL_START, registers });
      clock.setTimeout(() => carry(registers.length * PAGE_BYTES, arrive), registers.length * diskMs);
    });
  const said: boolean[] = [];
  const leadership = { takesWrites: false, setReturning: (is: boolean) => void (is === said.at(-1) || said.push(is)) };
  const askOne = (_: string, ...asked: Parameters<typeof ask>) => ask(...asked);
  const parts = { peers: { trusts: () => true }, leadership, catchUp: { behind: [] }, sourceOf: () => source };
  new Failback({ ...context, transport: { ...context.transport, ask, askOne } }, parts, 'stood-aside').start();
  await clock.pass(20_000);
  expect(failures).toEqual([]);
  return said;
}

const LOADS = [0, 130, 900].flatMap((diskMs) => [1, 60].map((roundTripMs) => ({ diskMs, roundTripMs })));

test.each(LOADS)('a home on a fast link takes the writes back, however busy its acting leader is: %j', async (load) => {
  expect(await returnUnder({ ...load, megabitsPerSecond: 100 })).toEqual([true, false]);
});

test.each(LOADS)('a home on a slow link leaves the writes to its acting leader: %j', async (load) => {
  expect(await returnUnder({ ...load, megabitsPerSecond: 1 })).toEqual([true]);
});
