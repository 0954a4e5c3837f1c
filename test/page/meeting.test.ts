import { expect, test } from 'vitest';
import { Meeting } from '../../src/cli/page/meeting.ts';

const message = { type: 'accept', register: 'a', fields: {} };
const answer = { type: 'accepted', register: 'a', fields: {} };
const always = () => Number.POSITIVE_INFINITY;

test('no message arrives before it was sent, however far the clocks are apart', () => {
  const meeting = new Meeting();
  // The clock of n2 is 900 ms behind, and each way takes 2 ms.
  meeting.onSent('n1', { atMs: 1_000, type: 'out', to: ['n2'], message });
  meeting.onReceived('n2', { atMs: 102, type: 'in', from: 'n1', message });
  meeting.onSent('n2', { atMs: 103, type: 'out', to: ['n1'], message: answer });
  meeting.onReceived('n1', { atMs: 1_005, type: 'in', from: 'n2', message: answer });
  const events = meeting.upTo(2_000, always);
  expect(events.map(({ type }) => type)).toEqual(['sent', 'received', 'sent', 'received']);
  const times = events.map(({ atMs }) => atMs);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
});

test('a message to a silent member is lost, and arrives late if the member was only paused', () => {
  const meeting = new Meeting();
  meeting.onSent('n1', { atMs: 1_000, type: 'out', to: ['n2'], message });
  const lost = meeting.upTo(1_500, () => 900);
  expect(lost.map(({ type }) => type)).toEqual(['sent', 'lost']);
  meeting.onReceived('n2', { atMs: 3_000, type: 'in', from: 'n1', message });
  expect(meeting.upTo(3_500, always)).toEqual([{ atMs: 3_000, type: 'received', id: '1' }]);
});

test('nothing is said about a message that its recipient had left out of its sample', () => {
  const meeting = new Meeting();
  meeting.onSent('n1', { atMs: 1_000, type: 'out', to: ['n2'], message });
  expect(meeting.upTo(1_500, always)).toEqual([]);
});
