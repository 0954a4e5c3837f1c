import { expect, test } from 'vitest';
import { frameAt } from '../../page/drawing/frame.ts';
import { historyOf } from '../../page/drawing/history.ts';
import { tellingOf } from '../../page/drawing/telling.ts';
import type { RecordedEvent, RecordedMessage } from '../../src/common/formats/recording.ts';
import { duel } from './duel.ts';

const REGISTER = 'seats.14C';

test('the same moment gives the same picture, whatever was drawn before', () => {
  const moments = [0, 10.3, 10.7, 600.2, 602.5, 605.65, 700];
  const once = moments.map((moment) => structuredClone(frameAt(duel(), moment, REGISTER)));
  const recording = duel();
  const before = structuredClone(recording);
  const again = moments.toReversed().map((moment) => frameAt(recording, moment, REGISTER));
  expect(again.toReversed()).toEqual(once);
  expect(recording).toEqual(before);
});

test('a message that has arrived is on its way again when time goes back', () => {
  const recording = duel();
  const typesAt = (atMs: number) => frameAt(recording, atMs, REGISTER).flights.map(({ message }) => message.type);
  expect(typesAt(602.5)).toEqual(['promised']);
  expect(typesAt(700)).toEqual([]);
  expect(typesAt(602.5)).toEqual(['promised']);
  const [halfWay] = frameAt(recording, 602.5, REGISTER).flights;
  expect(halfWay).toMatchObject({ fate: 'arrives', place: expect.closeTo(0.5) });
});

test('events that come late stand where they belong', () => {
  const { header, events } = duel();
  const late = { header, events: events.toReversed() };
  expect(frameAt(late, 602.5, REGISTER).members).toEqual(frameAt(duel(), 602.5, REGISTER).members);
});

test('a member has in the picture what it has on its disk, and knows of the choice only once it was told', () => {
  const heldBy = (member: string, atMs: number) =>
    frameAt(duel(), atMs, REGISTER).members.find(({ id }) => id === member)?.held;
  expect(heldBy('n2', 602.1)).toMatchObject({ promised: '0', accepted: { ballot: '0', value: 'alice' } });
  expect(heldBy('n2', 606.35)).toMatchObject({ promised: '1/n3', accepted: { ballot: '1/n3' }, decided: false });
  expect(heldBy('n2', 606.45)).toMatchObject({ decided: true });
  expect(heldBy('n1', 700)).toBeUndefined();
});

test('one message to several members is one sentence, and the story ends with the choice', () => {
  const told = tellingOf(historyOf(duel().events)).map(({ text }) => text);
  expect(told).toContain('n1 asks n2 and n3 to accept “alice”. It is the home, so ballot 0 needs no promises');
  expect(told).toContain('n2 promises ballot 1/n3 to n3, and reports that it has accepted “alice”');
  expect(told).toContain('A majority has accepted “alice”, so seats.14C is decided');
});

test('an answer about a retired name is drawn and told, and so is a register of the rules', () => {
  const sent = (atMs: number, message: RecordedMessage): RecordedEvent[] => [
    { atMs, type: 'sent', id: `${atMs}`, from: 'n2', to: 'n1', message },
    { atMs: atMs + 2, type: 'received', id: `${atMs}` },
  ];
  const events = [
    ...sent(1, { type: 'decide', register: '_retired.1', value: '[{"kind":"name","name":"seats"}]', fields: {} }),
    ...sent(5, { type: 'retired', register: REGISTER, fields: {} }),
  ];
  const recording = { header: duel().header, events };
  expect(frameAt(recording, 2, '_retired.1').flights).toMatchObject([{ message: { type: 'decide' } }]);
  expect(frameAt(recording, 6, REGISTER).flights).toMatchObject([{ message: { type: 'retired' } }]);
  expect(tellingOf(historyOf(events)).at(-1)?.text).toMatch(/^n2 tells n1 that the name is retired/);
});
