import type { Options } from '../options.ts';
import { namesakeOfAMemberNeverMet, oldCopyAfterHeartbeats, stopAfterAHeartbeat } from '../scenarios/peers.ts';
import { CALM, type Control } from './control.ts';
import { byNameAndList, unknownTaken } from './seeded-bugs.ts';

const SAME_IDS = { isNamesake: true, members: ['n1', 'n2', 'n3'] };
/** New stores with the ids of the members, beside them. */
const NEW_NAMESAKES = { members: 3, strangers: { ...SAME_IDS, isFounded: false } } satisfies Partial<Options>;
/** Two clusters that know nothing of each other, whose networks are joined. */
const FOUNDED_NAMESAKES = { members: 3, strangers: { ...SAME_IDS, isFounded: true } } satisfies Partial<Options>;
const OTHERS = {
  members: 3,
  strangers: { isNamesake: true, members: ['x1'], isFounded: true },
} satisfies Partial<Options>;
const MEETINGS = { ...CALM, strangersMeanMs: 300 };

/** Mistakes with clusters that share a prefix, and with what members know of each other's stores. */
export const CLUSTER_CONTROLS: readonly Control[] = [
  {
    name: 'a refusal believed by the name of its sender alone',
    rules: { believesRefusal: () => true },
    faults: MEETINGS,
    world: FOUNDED_NAMESAKES,
  },
  {
    name: 'a page of a journal taken from a store that nobody admitted',
    rules: { mayFollow: () => true },
    faults: { ...MEETINGS, crashMeanMs: 300 },
    world: FOUNDED_NAMESAKES,
  },
  {
    name: 'two clusters that serve on one prefix',
    rules: { mayServe: () => true },
    faults: MEETINGS,
    world: OTHERS,
  },
  {
    name: 'a member that joins on a prefix that is taken',
    rules: { mustExit: () => false },
    faults: MEETINGS,
    world: { ...OTHERS, strangers: { ...OTHERS.strangers, isFounded: false } },
  },
  {
    name: 'a member that leaves its own cluster alone beside another one',
    rules: { mustExit: (isTaken) => isTaken },
    faults: { ...MEETINGS, crashMeanMs: 500 },
    world: OTHERS,
  },
  {
    name: 'a clash without an end',
    rules: { hasFallenSilent: () => false },
    faults: MEETINGS,
    world: OTHERS,
  },
  {
    name: 'clusters told apart by their names and members alone',
    rules: { foreignTo: byNameAndList },
    faults: MEETINGS,
    world: FOUNDED_NAMESAKES,
  },
  {
    name: 'a new store takes a member that knows another one in its place for its own',
    rules: { foreignTo: unknownTaken },
    faults: MEETINGS,
    world: NEW_NAMESAKES,
  },
  {
    // A member takes a new store for the one that it has not met, and then its own cluster for another one.
    name: 'a member that was never met taken for whoever comes under its id',
    rules: { introduce: () => undefined },
    scenario: namesakeOfAMemberNeverMet,
    world: { members: 5 },
  },
  {
    // Found by what is kept at an orderly stop, and by old copies that come back to whom nothing but heartbeats told of more.
    name: 'the live count of a hello dropped',
    tampering: { dropsLiveCounts: 'of hellos' },
    scenario: stopAfterAHeartbeat,
  },
  {
    name: 'an old copy let in by peers that only hellos told of more',
    tampering: { dropsLiveCounts: 'of all' },
    scenario: oldCopyAfterHeartbeats,
  },
  {
    name: 'what is known of peers forgotten at an orderly stop',
    tampering: { forgetsPeersAtClose: true },
    scenario: stopAfterAHeartbeat,
  },
];
