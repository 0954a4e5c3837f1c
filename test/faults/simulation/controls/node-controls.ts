import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { listAfterAMissedFastAccept, missedFastAccept } from '../scenarios/fast-accepts.ts';
import { restartBesideASlowDisk } from '../scenarios/peers.ts';
import { catchUpAfterAnOverruledVote, readDuringARead, readDuringARound } from '../scenarios/rounds.ts';
import { CALM, type Control, CROWDED } from './control.ts';

/** Mistakes of a member with whom it listens to, what it remembers of others, and what it says where it does not know. */
export const NODE_CONTROLS: readonly Control[] = [
  {
    name: 'a vote before the member is let in',
    rules: { mayVote: () => true },
    faults: { crashMeanMs: 300 },
  },
  {
    name: 'a divided read that nobody answers in time read as empty',
    tampering: { answers: (result) => (result.outcome === 'unavailable' ? { outcome: 'empty' } : result) },
    faults: { ...CALM, pauseMeanMs: 150, lossShare: 0.2 },
    world: { ...CROWDED, settings: { ...DEFAULT_SETTINGS, operationTimeoutMs: 300, readGraceMs: 1 } },
  },
  {
    // Rounds that find nothing although somebody holds something, and last while readers come: the home alone has accepted, its
    // clients have given up, and promises are slow to come back.
    name: 'a reader that came after a round began told that the round found nothing',
    rules: { mayAnswerEmpty: (joinedAt, rounds) => joinedAt <= rounds },
    scenario: readDuringARound,
  },
  {
    // What the members have accepted may be another proposal than the one that was chosen without them.
    name: 'a vote taken for a decision while catching up',
    rules: { mustTake: (own) => own === undefined || own.accepted === null },
    scenario: catchUpAfterAnOverruledVote,
  },
  {
    name: 'what a peer has accepted taken for a decision while catching up',
    rules: { decisionIn: (held) => held?.accepted ?? null },
    faults: { crashMeanMs: 300, lostFastAcceptShare: 0.3 },
  },
  {
    name: 'a part of a journal passed over without all of its fast accepts',
    rules: { mayPassOver: () => true },
    scenario: missedFastAccept,
  },
  {
    name: 'a list from a member that has not heard a majority',
    rules: { journalsToList: () => 1 },
    scenario: listAfterAMissedFastAccept,
  },
  {
    name: 'a member that does not catch up',
    rules: { mustTake: () => false },
    scenario: missedFastAccept,
  },
  {
    name: 'a read that joins a question which has left',
    rules: { mayJoin: () => true },
    scenario: readDuringARead,
  },
  {
    name: 'commit counts of peers forgotten at restart',
    tampering: { forgetsPeerCounts: true },
    faults: { crashMeanMs: 300 },
  },
  {
    name: 'a peer listened to before its record is on the disk',
    tampering: { savesPeersEarly: true },
    scenario: restartBesideASlowDisk,
  },
];
