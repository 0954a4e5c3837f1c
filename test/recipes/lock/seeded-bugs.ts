import { EPOCHS_RISE, NO_OVERLAP } from '../lead/checker.ts';
import type { Edit } from './instances.ts';
import { HOLDER_STAYS, IS_SERVED, RUNS_ONCE } from './properties.ts';
import type { SCENES } from './scenes.ts';

/** An edit of the shipped recipe, and the scene in which the checker must find it. */
interface SeededBug {
  readonly name: string;
  readonly scene: keyof typeof SCENES;
  readonly property: string;
  readonly edit: Edit;
}

const CUT_OFF = 'a holder is cut off, and the clock of a new waiter is far ahead';

export const SEEDED_BUGS: readonly SeededBug[] = [
  {
    name: 'a waiter that leaves like a holder',
    scene: 'a waiter leaves the middle of the queue',
    property: NO_OVERLAP,
    edit: ['ticket.ts', '{ after: this.ahead }', '{ after: 0 }'],
  },
  {
    name: 'a holder that works until it hears of its successor',
    scene: CUT_OFF,
    property: NO_OVERLAP,
    edit: ['hold.ts', 'race(stop, watchClock, ', 'race(stop, '],
  },
  {
    name: 'a patient waiter that trusts the wall clocks',
    scene: CUT_OFF,
    property: NO_OVERLAP,
    edit: ['wait.ts', 'leftAtMostMs(term) <= untilMs', 'leftAtMostMs(term) < 0'],
  },
  {
    name: 'a lease that counts from the answer to its write',
    scene: 'the answer to a renewal is slow, and then the holder is cut off',
    property: NO_OVERLAP,
    edit: ['ticket.ts', '[next, place.triedMs]', '[next, performance.now()]'],
  },
  {
    name: 'work that runs again after a lost lease',
    scene: CUT_OFF,
    property: RUNS_ONCE,
    edit: ['with-lock.ts', 'throw loss;', 'await work(heldLock(ticket.token, hold));'],
  },
  {
    name: 'a holder that answers no question',
    scene: 'fresh processes with wrong clocks try a held lock',
    property: HOLDER_STAYS,
    edit: ['ticket.ts', '.alive`', '.other`'],
  },
  {
    name: 'a holder that stays in its period',
    scene: 'a lock is held and awaited for longer than its keep',
    property: HOLDER_STAYS,
    edit: [
      'hold.ts',
      'const keep = () => {',
      "const keep = () => { Object.defineProperty(ticket.queue, 'isPast', {});",
    ],
  },
  {
    name: 'tokens that begin again in each period',
    scene: 'a lock rests for many periods between its calls',
    property: EPOCHS_RISE,
    edit: ['queue.ts', 'TOKENS_A_MS = 1_000', 'TOKENS_A_MS = 0'],
  },
  {
    name: 'dead waiters that each cost a lease',
    scene: 'all callers die, and another waits',
    property: IS_SERVED,
    edit: ['wait.ts', '{ ahead: ticket - 1 }', '{ ahead: 0 }'],
  },
  {
    name: 'a slow caller that never leaps',
    scene: 'a slow caller competes with one that never rests',
    property: IS_SERVED,
    edit: ['take.ts', 'LEAP_MAX = 65_536', 'LEAP_MAX = 1'],
  },
];
