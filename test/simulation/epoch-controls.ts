import { onRequest } from '../../src/protocol/acceptor.ts';
import { compareBallots } from '../../src/protocol/ballot.ts';
import { NO_EPOCH } from '../../src/protocol/epochs.ts';
import type { Accepted } from '../../src/protocol/register.ts';
import { RULES } from '../../src/protocol/rules.ts';
import { type Control, CROWDED, SCATTERED } from './control.ts';
import type { Options } from './options.ts';

/** Changes of members while rounds are under way, some of which end with the epoch. */
const CHANGES = { ...SCATTERED, changeMeanMs: 700, lossShare: 0.05, lostOpeningShare: 0.2 };
/** The same, and members that crash on the way. */
const RUSHED = { ...CHANGES, crashMeanMs: 300 };

/** One change after the other while members stop and go on, and what they sent before arrives in the next epoch. */
const HURRIED = { ...CHANGES, changeMeanMs: 300, pauseMeanMs: 200 };

/** Many registers on long ways: some are always accepted by a part of the members. */
const STREWN: Partial<Options> = {
  members: 3,
  clients: 30,
  operations: 600,
  registers: 600,
  hotRegisters: 0,
  pauseMaxMs: 5,
  jitterMs: 60,
};

/** Mistakes on the way from one epoch to the next. */
export const EPOCH_CONTROLS: readonly Control[] = [
  {
    name: 'a sealed member that goes on voting',
    seed: 132,
    rules: {
      onSealedRequest: (state, request) =>
        request.type === 'adopt' ? RULES.onSealedRequest(state, request) : onRequest(state, request),
    },
    faults: HURRIED,
    world: CROWDED,
  },
  {
    name: 'an epoch that ends with one seal',
    seed: 125,
    rules: { hasEnded: (_, seals) => seals.length > 0, hasContinuing: () => true },
    faults: { ...CHANGES, changeMeanMs: 300 },
    world: STREWN,
  },
  {
    name: 'a carryover without what not all sealed members know to be decided',
    seed: 6,
    rules: { mustCarryOver: () => false },
    faults: CHANGES,
  },
  {
    name: 'a carryover of what was accepted at the lowest ballot',
    seed: 129,
    rules: {
      carriedOver: (held) => {
        const accepted = held.flatMap((one): Accepted[] => (one?.accepted ? [one.accepted] : []));
        return accepted.sort((a, b) => compareBallots(a.ballot, b.ballot))[0] ?? null;
      },
    },
    faults: { ...CHANGES, pauseMeanMs: 200 },
    world: CROWDED,
  },
  {
    name: 'a carryover of which only the first part is handed down',
    seed: 92,
    rules: { carryoverParts: (carryover, bytesMax) => RULES.carryoverParts(carryover, bytesMax).slice(0, 1) },
    faults: CHANGES,
    world: { payloadBytesMax: 4_200 },
  },
  {
    name: 'a carryover without what a sealed member had not followed',
    seed: 19,
    tampering: { boastsWhenSealed: true },
    faults: CHANGES,
  },
  {
    name: 'what was written early in an epoch passed over as if it were older',
    seed: 16,
    rules: {
      heldJournals: (choice, self) =>
        RULES.heldJournals(choice, self).map((journal) => ({ ...journal, commit: journal.commit + 100 })),
    },
    faults: { ...CHANGES, pauseMeanMs: 200 },
  },
  {
    name: 'a seal forgotten at restart',
    seed: 34,
    tampering: {
      beforeStart: (disk) => {
        if (disk.epoch !== NO_EPOCH) disk.isSealed = false;
      },
    },
    faults: HURRIED,
    world: CROWDED,
  },
  {
    name: 'what a store accepted before, kept in an epoch that began without it',
    seed: 15,
    rules: {
      onSealedRequest: (state, request) =>
        request.type === 'adopt' ? { state, reply: null } : RULES.onSealedRequest(state, request),
    },
    faults: { ...CHANGES, pauseMeanMs: 200 },
  },
  {
    name: 'a sealed member that does not vote on the next members either',
    seed: 2,
    rules: {
      onSealedRequest: (state, request) =>
        request.type === 'prepare' || request.type === 'accept'
          ? { state, reply: null }
          : RULES.onSealedRequest(state, request),
    },
    faults: CHANGES,
  },
  {
    name: 'an epoch that nobody ends once its coordinator is gone',
    seed: 8,
    rules: { patienceMs: () => Number.MAX_SAFE_INTEGER },
    faults: RUSHED,
  },
  {
    name: 'the first member by name opens registers, whoever the home is',
    seed: 2,
    rules: { isHome: (member, members) => member === [...members].sort()[0] },
    faults: CHANGES,
  },
  {
    name: 'a list from the journals of an epoch that has ended',
    seed: 120,
    rules: { countsForList: () => true },
    world: {
      ...STREWN,
      listers: 20,
      clients: 8,
      operations: 400,
      pauseMaxMs: 100,
      registers: 300,
      wayMs: [0, 0],
      jitterMs: 15,
    },
    faults: {
      ...SCATTERED,
      resizeMeanMs: 1_500,
      changeMeanMs: 0,
      replaceMeanMs: 0,
      partitionMeanMs: 600,
      lossShare: 0.2,
      lateShare: 0.15,
    },
  },
  {
    name: 'votes of an earlier epoch counted',
    seed: 2,
    rules: { isOfEpoch: () => true },
    faults: { ...CHANGES, lateShare: 0.2 },
  },
];
