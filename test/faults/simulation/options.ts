import { DEFAULT_SETTINGS, type Settings } from '../../../src/common/settings.ts';
import { Dice } from './dice.ts';

/** How often each kind of fault strikes. Shares are of 1; a mean of 0 ms is never. */
export interface Faults {
  /** Of messages, those that never arrive. */
  readonly lossShare: number;
  /** Of fast accepts, those that never arrive: the home's own acceptor is then alone in having accepted. */
  readonly lostFastAcceptShare: number;
  /** Of answers with promises, those that take up to `lateMaxMs`: rounds that last while others come and go. */
  readonly latePromiseShare: number;
  /** Of messages, those that take up to `lateMaxMs`. */
  readonly lateShare: number;
  /** Of messages, those that arrive twice or more, at any time up to `lateMaxMs` later: across restarts too. */
  readonly duplicateShare: number;
  readonly partitionMeanMs: number;
  readonly crashMeanMs: number;
  /** Of crashes, those in the middle of a turn: some of its messages have left, others never will. */
  readonly crashMidTurnShare: number;
  readonly crashAllMeanMs: number;
  readonly pauseMeanMs: number;
  readonly clockJumpMeanMs: number;
  /** Of commits, those that take up to a second, and of loads, those that take up to a tenth of one. */
  readonly slowCommitShare: number;
  /** Of commits, those that fail: whether they are on the disk nobody knows. */
  readonly failedCommitShare: number;
  /** A member comes back with an empty disk. */
  readonly wipeMeanMs: number;
  /** A member comes back with an old copy of its disk. */
  readonly oldCopyMeanMs: number;
  /** A member is asked to leave in order. */
  readonly leaveMeanMs: number;
  /** A second cluster appears on the prefix, or its network is joined to this one. */
  readonly strangersMeanMs: number;
  /** Of calls, those whose client gives up within a few hundred milliseconds. */
  readonly hastyShare: number;
  /** Of messages that have to do with fast accepts or charges, those at which something strikes one of the two members. */
  readonly fastAcceptStrikeShare: number;
  /** Of writes, those that go to any member, whether or not it takes writes: so that two are in charge at once. */
  readonly straysShare: number;
  /** For a while all that members ask and say of who takes the writes is lost; it may be the while in which the home is down. */
  readonly leadershipSilenceMeanMs: number;
  /** The home goes, and comes back while another member writes in its place. */
  readonly homeAwayMeanMs: number;
  /** How long it stays away then. */
  readonly homeAwayForMs: number;
  /** The home hears nobody for a while, and is heard. */
  readonly deafHomeMeanMs: number;
  /** Another member becomes the home. */
  readonly changeMeanMs: number;
  /** A member loses its disk for good, and is given a new one. */
  readonly replaceMeanMs: number;
  /** Other members are wanted: more, fewer, or several others at once. */
  readonly resizeMeanMs: number;
  /** An operator retires names. */
  readonly retireMeanMs: number;
  /** The wall clock of one member, or of all, is set to a wrong time. */
  readonly wallJumpMeanMs: number;
  /** Of the times that a member reaches a point that this run aims at, those at which it is struck. */
  readonly aimedShare: number;
  /** Some members each vote alone for a write, which no client repeats. */
  readonly abandonMeanMs: number;
  /** An operator loses patience with a learner that the members name, and that has not entered their epoch. */
  readonly retryMeanMs: number;
  /** A block of a member's journal cannot be read for a while. */
  readonly damageMeanMs: number;
}

/** The second cluster. */
export interface StrangersOptions {
  /** Whether its cluster's name is the same. */
  readonly isNamesake: boolean;
  readonly members: readonly string[];
  /** Whether it was founded on a network of its own, before that is joined to this one; else its stores are new. */
  readonly isFounded: boolean;
}

export interface Options {
  readonly seed: number;
  readonly members: number;
  readonly clients: number;
  readonly operations: number;
  readonly registers: number;
  /** How many of the registers are written at any one time. */
  readonly hotRegisters: number;
  /** The length to which most values are padded, if any. */
  readonly valueBytes?: number;
  /** Of what clients do, the reads. */
  readonly readShare: number;
  /** The clients that list all registers, again and again. */
  readonly listers: number;
  /** Whether an observer answers reads and lists too. */
  readonly hasObserver?: boolean;
  /** The longest pause of a client before its next operation. */
  readonly pauseMaxMs: number;
  /** How unlike the times are that messages take: what reorders them. With 0 they keep their order, as over NATS. */
  readonly jitterMs: number;
  /** How long the way to another member is: at first, and from `WAY_CHANGES_MS` on. */
  readonly wayMs: readonly [number, number];
  /** The number of regions over which the members are spread in turn. Within one, the way takes no time. */
  readonly regions?: number;
  readonly lateMaxMs: number;
  /** What the network carries in one message. */
  readonly payloadBytesMax: number;
  readonly faults: Faults;
  /** Whether aimed faults spare the voters, so that the run gets through many additions of learners. */
  readonly aimsAtLearners?: boolean;
  readonly strangers: StrangersOptions;
  readonly settings: Settings;
}

/** When the way between members changes. */
export const WAY_CHANGES_MS = 8_000;

export const NO_FAULTS: Faults = Object.freeze({
  lossShare: 0,
  lostFastAcceptShare: 0,
  latePromiseShare: 0,
  lateShare: 0,
  duplicateShare: 0,
  partitionMeanMs: 0,
  crashMeanMs: 0,
  crashMidTurnShare: 0,
  crashAllMeanMs: 0,
  pauseMeanMs: 0,
  clockJumpMeanMs: 0,
  slowCommitShare: 0,
  failedCommitShare: 0,
  wipeMeanMs: 0,
  oldCopyMeanMs: 0,
  leaveMeanMs: 0,
  strangersMeanMs: 0,
  hastyShare: 0,
  fastAcceptStrikeShare: 0,
  straysShare: 0,
  leadershipSilenceMeanMs: 0,
  homeAwayMeanMs: 0,
  homeAwayForMs: 1_500,
  deafHomeMeanMs: 0,
  changeMeanMs: 0,
  replaceMeanMs: 0,
  resizeMeanMs: 0,
  retireMeanMs: 0,
  wallJumpMeanMs: 0,
  aimedShare: 0,
  abandonMeanMs: 0,
  retryMeanMs: 0,
  damageMeanMs: 0,
});

/** Returns the options of a run in which nobody retires names. All else that its seed draws stays the same. */
export function withoutRetirement(options: Options): Options {
  return { ...options, faults: { ...options.faults, retireMeanMs: 0, wallJumpMeanMs: 0 } };
}

/** Returns the same options with the members in two or three regions, mostly far apart. */
export function inRegions(options: Options): Options {
  const dice = new Dice(options.seed ^ 0x4e9105);
  const wayMs = dice.chance(0.3) ? options.wayMs : ([logBetween(dice, 2, 50), logBetween(dice, 2, 50)] as const);
  return withFeasibleTimeouts({ ...options, regions: dice.pick([2, 3, 3]), wayMs });
}

/** Returns the region of a host, by the number in its name; undefined unless there are regions. */
export function regionOf({ regions }: Pick<Options, 'regions'>, name: string): string | undefined {
  return regions === undefined ? undefined : `region-${Number(name.replaceAll(/\D/g, '')) % regions}`;
}

/** The options of a seed. A quarter of the seeds damage blocks. */
export function drawOptions(seed: number): Options {
  const drawn = drawAimed(seed);
  const dice = new Dice(seed ^ 0xda3a6e);
  return { ...drawn, faults: { ...drawn.faults, damageMeanMs: dice.chance(0.25) ? logBetween(dice, 300, 5_000) : 0 } };
}

/** Two thirds of the seeds aim faults at points, and half of those change members all the time. */
function drawAimed(seed: number): Options {
  const drawn = drawUnaimed(seed);
  const dice = new Dice(seed ^ 0xa13ed);
  const kind = dice.below(3);
  if (kind === 0) return drawn;
  if (kind === 1) return withChanges(drawn, dice);
  const faults = { aimedShare: logBetween(dice, 0.05, 0.5), abandonMeanMs: 4_000, retryMeanMs: 2_000 };
  return { ...drawn, faults: { ...drawn.faults, ...faults } };
}

/** Procedures get far only while little else fails, and an interrupted one matters only if further changes follow. */
function withChanges(drawn: Options, dice: Dice): Options {
  const { retireMeanMs, lossShare, oldCopyMeanMs, homeAwayMeanMs } = drawn.faults;
  const faults = {
    ...{ ...NO_FAULTS, retireMeanMs, oldCopyMeanMs, homeAwayMeanMs, lossShare: lossShare / 10 },
    aimedShare: dice.between(0.3, 0.9),
    abandonMeanMs: logBetween(dice, 500, 2_000),
    changeMeanMs: logBetween(dice, 3_000, 20_000),
    replaceMeanMs: logBetween(dice, 300, 2_000),
    resizeMeanMs: logBetween(dice, 1_000, 8_000),
    retryMeanMs: logBetween(dice, 1_000, 6_000),
  };
  const load = { clients: 2, operations: 60, registers: 20, hotRegisters: 2, pauseMaxMs: 1_500 };
  // A member that misses a large value holds up a change.
  const large = { valueBytes: 65_536, registers: 60, payloadBytesMax: 1_048_576, settings: DEFAULT_SETTINGS };
  const members = dice.chance(0.8) ? 5 : 3;
  const changing = { ...drawn, ...load, members, faults, ...(dice.chance(0.2) && large) };
  const ofLearners = {
    ...faults,
    homeAwayMeanMs: 0,
    oldCopyMeanMs: 0,
    replaceMeanMs: 200,
    abandonMeanMs: 500,
    retryMeanMs: 0,
  };
  return withFeasibleTimeouts(dice.chance(0.5) ? changing : { ...changing, aimsAtLearners: true, faults: ofLearners });
}

/** The options of a seed without aimed faults: every other kind is in about half of the seeds, at a rate of its own. */
export function drawUnaimed(seed: number): Options {
  const dice = new Dice(seed);
  // Few registers at once bring duels; many bring batches of more than one.
  const isWide = dice.chance(0.2);
  const share = (low: number, high: number) => (dice.chance(0.5) ? logBetween(dice, low, high) : 0);
  // Of their own, so that what was drawn from a seed before there were any stays as it was.
  const later = new Dice(seed ^ 0x0b5e55ed);
  const latest = new Dice(seed ^ 0x0c4a26e5);
  const epochs = new Dice(seed ^ 0x0e90c45);
  const sizes = new Dice(seed ^ 0x0512e5);
  const lists = new Dice(seed ^ 0x11575);
  const homes = new Dice(seed ^ 0x40e5);
  const lateShare = (low: number, high: number) => (latest.chance(0.4) ? logBetween(latest, low, high) : 0);
  const drawn = {
    seed,
    members: dice.chance(0.85) ? 3 : 5,
    clients: isWide ? 20 + dice.below(41) : 4 + dice.below(7),
    operations: (200 + dice.below(201)) * (isWide ? 2 : 1),
    registers: isWide ? 150 + dice.below(150) : 20 + dice.below(41),
    hotRegisters: isWide ? 50 + dice.below(100) : 1 + dice.below(6),
    readShare: 0.35,
    listers: lists.chance(0.3) ? 1 : 0,
    pauseMaxMs: isWide ? 1 : 30,
    jitterMs: logBetween(dice, isWide ? 4 : 0.2, 20),
    wayMs: drawWay(new Dice(seed ^ 0x3a77)),
    lateMaxMs: logBetween(dice, 100, 10_000),
    faults: {
      ...NO_FAULTS,
      lossShare: share(0.005, 0.3),
      lateShare: share(0.002, 0.2),
      duplicateShare: share(0.005, 0.2),
      partitionMeanMs: share(200, 5_000),
      crashMeanMs: share(100, 5_000),
      crashMidTurnShare: dice.next(),
      crashAllMeanMs: share(2_000, 20_000),
      pauseMeanMs: share(300, 5_000),
      clockJumpMeanMs: share(300, 5_000),
      slowCommitShare: share(0.002, 0.2),
      failedCommitShare: share(0.001, 0.02),
      wipeMeanMs: share(2_000, 20_000),
      oldCopyMeanMs: share(2_000, 20_000),
      leaveMeanMs: later.chance(0.5) ? logBetween(later, 300, 5_000) : 0,
      strangersMeanMs: later.chance(0.25) ? logBetween(later, 500, 5_000) : 0,
      hastyShare: share(0.05, 0.5),
      fastAcceptStrikeShare: share(0.002, 0.05),
      straysShare: lateShare(0.02, 1),
      leadershipSilenceMeanMs: lateShare(500, 5_000),
      homeAwayMeanMs: lateShare(1_000, 8_000),
      homeAwayForMs: homes.pick([1_500, 8_000]),
      deafHomeMeanMs: lateShare(500, 5_000),
      changeMeanMs: epochs.chance(0.4) ? logBetween(epochs, 500, 8_000) : 0,
      replaceMeanMs: epochs.chance(0.3) ? logBetween(epochs, 1_000, 8_000) : 0,
      resizeMeanMs: sizes.chance(0.4) ? logBetween(sizes, 500, 8_000) : 0,
      ...drawRetirement(new Dice(seed ^ 0x4e714e)),
    },
    strangers: drawStrangers(later),
    settings: {
      ...drawSettings(dice),
      ...(isWide ? { batchesInFlightMax: 1 } : {}),
      homeAwayMs: drawHomeAwayMs(homes),
    },
    payloadBytesMax: dice.chance(0.3) ? 4_096 + 100 + dice.below(1_000) : 1_048_576,
  };
  return withFeasibleTimeouts(drawn);
}

function withFeasibleTimeouts(drawn: Options): Options {
  // With a phase that is over before an answer can come, nothing is ever carried out.
  const phaseTimeoutMs = Math.max(drawn.settings.phaseTimeoutMs, Math.ceil(4 * drawn.jitterMs));
  // Nor is a request to retire, if it has no time for four round trips.
  const retiringMs = drawn.faults.retireMeanMs > 0 ? Math.ceil(8 * (Math.max(...drawn.wayMs) + drawn.jitterMs)) : 0;
  const operationTimeoutMs = Math.max(drawn.settings.operationTimeoutMs, retiringMs);
  return { ...drawn, settings: { ...drawn.settings, phaseTimeoutMs, operationTimeoutMs } };
}

/** Half of the clusters retire names, and most of those have wrong wall clocks. */
function drawRetirement(dice: Dice): Pick<Faults, 'retireMeanMs' | 'wallJumpMeanMs'> {
  if (!dice.chance(0.5)) return { retireMeanMs: 0, wallJumpMeanMs: 0 };
  const retireMeanMs = logBetween(dice, 100, 2_000);
  return { retireMeanMs, wallJumpMeanMs: dice.chance(0.7) ? logBetween(dice, 300, 5_000) : 0 };
}

const STRANGERS: readonly (readonly string[])[] = [
  ['x1'],
  ['x1', 'x2', 'x3'],
  ['n1', 'n2', 'n3'],
  ['n1', 'n2', 'n3', 'n4', 'n5'],
];

/** The members of most clusters are near each other. */
function drawWay(dice: Dice): readonly [number, number] {
  return dice.chance(0.25) ? [logBetween(dice, 0.5, 60), logBetween(dice, 0.5, 60)] : [0, 0];
}

function drawStrangers(dice: Dice): StrangersOptions {
  return { isNamesake: dice.chance(0.8), members: dice.pick(STRANGERS), isFounded: dice.chance(0.5) };
}

/** Small limits are met in hundreds of operations; the shipped ones, which the others keep, hardly ever. */
function drawSettings(dice: Dice): Settings {
  const maybe = (value: number, other: number) => (dice.chance(0.3) ? value : other);
  const shipped = DEFAULT_SETTINGS;
  return {
    ...shipped,
    batchRegistersMax: maybe(1 + dice.below(4), shipped.batchRegistersMax),
    batchBytesMax: maybe(100 + dice.below(1_000), shipped.batchBytesMax),
    batchesInFlightMax: maybe(1 + dice.below(3), shipped.batchesInFlightMax),
    openingsInFlightMax: maybe(1 + dice.below(3), shipped.openingsInFlightMax),
    acceptorQueueMax: maybe(4 + dice.below(20), shipped.acceptorQueueMax),
    pendingOperationsMax: maybe(6 + dice.below(12), shipped.pendingOperationsMax),
    decisionsBytesMax: maybe(300 + dice.below(1_500), shipped.decisionsBytesMax),
    operationTimeoutMs: maybe(300 + dice.below(3_000), shipped.operationTimeoutMs),
    phaseTimeoutMs: maybe(20 + dice.below(400), shipped.phaseTimeoutMs),
    ...drawLeadershipSettings(dice),
    fullBatchesInFlightMax: maybe(1 + dice.below(5), shipped.fullBatchesInFlightMax),
    gatherDelayMs: maybe(1 + dice.below(30), shipped.gatherDelayMs),
    newsDelayMs: maybe(1 + dice.below(1_000), shipped.newsDelayMs),
  };
}

/** The smallest are shorter than what a message takes: who acts as leader is then wrong as often as not. */
function drawLeadershipSettings(dice: Dice): Pick<Settings, 'chargeSilentMs' | 'probeDelayMs'> {
  const { chargeSilentMs: silentMs, probeDelayMs: delayMs } = DEFAULT_SETTINGS;
  if (!dice.chance(0.3)) return { chargeSilentMs: silentMs, probeDelayMs: delayMs };
  const chargeSilentMs = 20 + dice.below(500);
  return { chargeSilentMs, probeDelayMs: chargeSilentMs * dice.between(0.2, 0.8) };
}

/** Half of the clusters draw when an acting leader raises the floor; the others keep the default, or never raise it. */
function drawHomeAwayMs(dice: Dice): number {
  if (dice.chance(0.5)) return Math.round(logBetween(dice, 100, 8_000));
  return dice.chance(0.2) ? 0 : DEFAULT_SETTINGS.homeAwayMs;
}

function logBetween(dice: Dice, low: number, high: number): number {
  return low * (high / low) ** dice.next();
}
