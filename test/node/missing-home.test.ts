import { expect, test } from 'vitest';
import { MissingHome } from '../../src/members/missing-home.ts';
import type { PeerMessage } from '../../src/ports.ts';
import { contextOf } from './context.ts';
import { processOf } from './process.ts';

const HOME_AWAY_MS = 30_000;

/** n2 of five, which has stood in for n1 for long enough. Whatever is given is otherwise. */
function standIn(over: { homeAwayMs?: number; standsInMs?: number; hears?: string[]; behindMs?: number | null } = {}) {
  const { homeAwayMs = HOME_AWAY_MS, standsInMs = HOME_AWAY_MS, hears = [], behindMs = 0 } = over;
  const members = ['n1', 'n2', 'n3', 'n4', 'n5'];
  const { context, asked, events } = contextOf({ self: 'n2', members, settings: { homeAwayMs } });
  const now = { standsInMs, hears, behindMs, savingMs: 0, hurries: 0, changes: 0 };
  const inCharge = { standsInMs, missesHome: () => false };
  const parts = {
    inCharge,
    peers: { hears: (member: string) => now.hears.includes(member), trusts: () => true },
    acceptor: {
      get savingMs() {
        return now.savingMs;
      },
    },
    catchUp: {
      get behindMs() {
        return now.behindMs;
      },
      hurry: () => {
        now.hurries += 1;
      },
    },
  };
  const missingHome = new MissingHome(context, parts, () => {
    now.changes += 1;
    return true;
  });
  /** What another member answers to the last question. */
  const answer = (from: string, isHomeThere: boolean) => {
    const message: PeerMessage = { type: 'charge', sender: processOf(from), lookedAfter: isHomeThere };
    const last = asked.at(-1);
    if (last?.isStopped === false) last.answer(message);
  };
  return { now, inCharge, missingHome, asked, events, answer };
}

test('a stand-in becomes the home once a majority misses the old one, and says why', () => {
  const { now, missingHome, asked, events, answer } = standIn();
  missingHome.look();
  expect(asked).toMatchObject([{ to: undefined, message: { type: 'probe' } }]);
  answer('n3', false);
  answer('n3', false);
  answer('n4', true);
  expect([now.changes, events]).toEqual([0, []]);
  answer('n5', false);
  expect(now.changes).toBe(1);
  const what = 'The home, n1, has been away for 30 s, so this member becomes the home.';
  expect(events).toMatchObject([{ type: 'trouble', what }]);
});

test('answers to an earlier question do not count: the home may have come back since', () => {
  const { now, missingHome, answer } = standIn();
  missingHome.look();
  answer('n3', false);
  missingHome.look();
  answer('n4', false);
  expect(now.changes).toBe(0);
  missingHome.stop();
  answer('n5', false);
  expect(now.changes).toBe(0);
});

test.each([
  ['before its time is up', { standsInMs: HOME_AWAY_MS - 1 }],
  ['where that is switched off', { homeAwayMs: 0 }],
])('nobody is asked %s', (_, over) => {
  const { missingHome, asked } = standIn(over);
  missingHome.look();
  expect(asked).toEqual([]);
});

test.each([
  ['hears the home itself', { hears: ['n1'] }],
  ['is behind', { behindMs: 5_001 }],
  ['does not know how far it is behind', { behindMs: null }],
])('a stand-in that %s does not become the home', (_, over) => {
  const { now, inCharge, missingHome, answer } = standIn(over);
  missingHome.look();
  for (const member of ['n3', 'n4', 'n5']) answer(member, false);
  expect(now.changes).toBe(0);
  // Nor would it agree to another one.
  expect(inCharge.missesHome()).toBe(false);
});

test('a member whose disk does not answer agrees to nothing', () => {
  const { now, inCharge } = standIn();
  expect(inCharge.missesHome()).toBe(true);
  now.savingMs = 3_000;
  expect(inCharge.missesHome()).toBe(false);
});

test('a member that misses the home hurries to hold what the others do, so that the change is short', () => {
  const { now, inCharge } = standIn({ behindMs: 60_000 });
  inCharge.missesHome();
  expect(now.hurries).toBe(1);
  now.hears = ['n1'];
  inCharge.missesHome();
  expect(now.hurries).toBe(1);
});

test.each([
  ['from the moment that the home is silent', { standsInMs: 0 }, 1],
  ['not while the home is heard', { standsInMs: 0, hears: ['n1'] }, 0],
  ['not where the home is never replaced', { homeAwayMs: 0 }, 0],
])('a member keeps up with the journals of the others %s', (_, over, hurries) => {
  const { now, missingHome } = standIn(over);
  missingHome.look();
  expect(now.hurries).toBe(hurries);
});
