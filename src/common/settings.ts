import { BadInputError } from './contract/errors.ts';

/** The settings of a member, all whole numbers: see `docs/SETTINGS.md`. */
export interface Settings {
  /** The largest value of a register. */
  readonly valueBytesMax: number;
  /** The most requests that may run or wait at a member. Further ones get 429. */
  readonly pendingOperationsMax: number;
  /** The most bytes of values in those requests. */
  readonly pendingBytesMax: number;
  /** The time after which a proposed write is `unknown`, and a read `unavailable`. The waits under overload follow it. */
  readonly operationTimeoutMs: number;
  /**
   * The time after which a member suspects that a message was lost.
   *
   * Slow answers count however long they take. It is raised to eight round trips if the members are far apart.
   */
  readonly phaseTimeoutMs: number;
  /** The interval at which a member asks the one before it in the list of members whether writes are taken. */
  readonly probeDelayMs: number;
  /** The silence of the members before this one in the list, after which it acts as leader. */
  readonly chargeSilentMs: number;
  /**
   * The time that the home may be away before the acting leader switches from two round trips a write to one. With 0 it
   * never does, and **a home with a slow CPU or link no longer steps aside**.
   */
  readonly homeAwayMs: number;
  /** The time that the home holds back the notice that fast accepts were chosen, if no later fast accept carries it. */
  readonly newsDelayMs: number;
  /**
   * The time that a read with a divided majority waits for the other members before it
   * finishes the register itself.
   */
  readonly readGraceMs: number;
  /** The longest pause after the first beaten round. It doubles with every round, up to `backoffMaxMs`. */
  readonly backoffMinMs: number;
  /** The longest pause after any beaten round, unless the rounds themselves are slow. */
  readonly backoffMaxMs: number;
  /** The most registers in one batch. */
  readonly batchRegistersMax: number;
  /** The most bytes of the values in one batch. */
  readonly batchBytesMax: number;
  /**
   * Batches of reads and of rounds that may be under way at once. Later requests gather in the next batch. If the
   * members are far apart, more are allowed automatically.
   */
  readonly batchesInFlightMax: number;
  /** The same for fast accepts. With one at a time, later writes gather in the next fast accept. */
  readonly openingsInFlightMax: number;
  /** Batches that may be under way at once while the waiting requests fill a whole batch. */
  readonly fullBatchesInFlightMax: number;
  /** The time that a fast accept may wait for more writes, after one whose writers were answered together. */
  readonly gatherDelayMs: number;
  /** Requests that may wait at the acceptor. Further ones are dropped. */
  readonly acceptorQueueMax: number;
  /** The total bytes of the values in them. From there on, further ones are dropped too. */
  readonly acceptorBytesMax: number;
  /** The time that a request without an urgent reply may wait at the acceptor to share a commit. */
  readonly lingerMs: number;
  /** The interval between heartbeats to the other members. */
  readonly heartbeatMs: number;
  /** The silence after which a peer is reported as down. */
  readonly peerSilentMs: number;
  /** The time that a starting member listens for another cluster on its prefix before it may serve. */
  readonly joinListenMs: number;
  /** The share of its time that a member may spend on looking for missed decisions. */
  readonly catchUpPercent: number;
  /** The time that a stopping member waits for requests under way. */
  readonly drainTimeoutMs: number;
  /** The size of the cache of decisions, in bytes of names and values. */
  readonly decisionsBytesMax: number;
}

export type SettingName = keyof Settings;

export interface Rule {
  readonly unit: 'milliseconds' | 'bytes' | 'number';
  readonly initial: number;
  readonly max: number;
  /** Whether 0 switches off what the setting is about. */
  readonly mayBeOff?: true;
}

/** One day. Node's timers fire at once for delays above 2^31 - 1 ms, far beyond this. */
const MILLISECONDS_MAX = 86_400_000;
/** 64 MiB, the most that NATS carries in one message. */
const MESSAGE_BYTES_MAX = 67_108_864;
/** 16 GiB. */
const MEMORY_BYTES_MAX = 17_179_869_184;

const milliseconds = (initial: number): Rule => ({ unit: 'milliseconds', initial, max: MILLISECONDS_MAX });
const bytes = (initial: number, max: number): Rule => ({ unit: 'bytes', initial, max });
const count = (initial: number, max: number): Rule => ({ unit: 'number', initial, max });

/** The bounds and the default of each setting. `npm run docs` draws them into `docs/SETTINGS.md`. */
export const SETTING_SPECS: Readonly<Record<SettingName, Rule>> = {
  valueBytesMax: bytes(65_536, MESSAGE_BYTES_MAX),
  pendingOperationsMax: count(65_536, 16_777_216),
  pendingBytesMax: bytes(67_108_864, MEMORY_BYTES_MAX),
  operationTimeoutMs: milliseconds(1_500),
  phaseTimeoutMs: milliseconds(400),
  probeDelayMs: milliseconds(150),
  chargeSilentMs: milliseconds(400),
  homeAwayMs: { ...milliseconds(3_000), mayBeOff: true },
  newsDelayMs: milliseconds(20),
  readGraceMs: milliseconds(30),
  backoffMinMs: milliseconds(8),
  backoffMaxMs: milliseconds(250),
  batchRegistersMax: count(2_048, 65_536),
  batchBytesMax: bytes(524_288, MESSAGE_BYTES_MAX),
  batchesInFlightMax: count(2, 1_024),
  openingsInFlightMax: count(1, 1_024),
  fullBatchesInFlightMax: count(4, 1_024),
  gatherDelayMs: milliseconds(2),
  acceptorQueueMax: count(65_536, 16_777_216),
  acceptorBytesMax: bytes(67_108_864, MEMORY_BYTES_MAX),
  lingerMs: milliseconds(20),
  joinListenMs: milliseconds(300),
  heartbeatMs: milliseconds(1_000),
  peerSilentMs: milliseconds(3_500),
  catchUpPercent: count(20, 100),
  drainTimeoutMs: milliseconds(5_000),
  decisionsBytesMax: bytes(16_777_216, MEMORY_BYTES_MAX),
};

export const DEFAULT_SETTINGS: Settings = Object.freeze(
  Object.fromEntries(
    Object.entries(SETTING_SPECS).map(([name, { initial }]) => [name, initial]),
  ) as unknown as Settings,
);

interface Order {
  readonly lower: SettingName;
  readonly upper: SettingName;
  readonly isEqualFine: boolean;
  /** The consequence of a wrong order. */
  readonly otherwise: string;
}

const ORDERS: readonly Order[] = [
  {
    lower: 'heartbeatMs',
    upper: 'peerSilentMs',
    isEqualFine: false,
    otherwise: 'every peer would be reported as down between two of its heartbeats',
  },
  {
    lower: 'probeDelayMs',
    upper: 'chargeSilentMs',
    isEqualFine: false,
    otherwise: 'a member would stand in for one that it had not asked again',
  },
  {
    lower: 'backoffMinMs',
    upper: 'backoffMaxMs',
    isEqualFine: true,
    otherwise: 'the first pause would be longer than the longest',
  },
  {
    lower: 'batchRegistersMax',
    upper: 'acceptorQueueMax',
    isEqualFine: true,
    otherwise: 'a full batch would never find room at an acceptor',
  },
];

/** Settings that may be left out or undefined, and then keep their defaults. */
export type GivenSettings = { readonly [Name in keyof Settings]?: number | undefined };

/**
 * Fills in the defaults, also for settings that are undefined.
 * @throws BadInputError for an unknown setting, a fraction, a value out of bounds, or two values that contradict each other.
 */
export function parseSettings(given: GivenSettings = {}): Settings {
  if (typeof given !== 'object' || given === null) {
    throw new BadInputError('The option settings is not an object. Pass the settings that differ from the defaults.');
  }
  const named: Partial<Record<SettingName, number>> = {};
  for (const [name, value] of Object.entries(given)) {
    if (value !== undefined) named[name as SettingName] = withinBounds(name, value);
  }
  const settings = { ...DEFAULT_SETTINGS, ...named };
  for (const order of ORDERS) Object.assign(settings, following(named, order));
  for (const order of ORDERS) assertInOrder(settings, order);
  return settings;
}

/**
 * Moves the default of a setting that depends on another one, which alone was given: it keeps its distance if it must
 * not be equal.
 */
function following(given: Partial<Settings>, { lower, upper, isEqualFine }: Order): Partial<Settings> {
  const [low, high] = [given[lower], given[upper]];
  const distance = isEqualFine ? 1 : DEFAULT_SETTINGS[upper] / DEFAULT_SETTINGS[lower];
  if (low !== undefined && high === undefined && low >= DEFAULT_SETTINGS[upper]) {
    return { [upper]: Math.min(SETTING_SPECS[upper].max, Math.round(low * distance)) };
  }
  if (high !== undefined && low === undefined && high <= DEFAULT_SETTINGS[lower]) {
    return { [lower]: Math.max(1, Math.round(high / distance)) };
  }
  return {};
}

/** Returns the settings that differ from their defaults. */
export function changedSettings(settings: Settings): Readonly<Record<string, number>> {
  const names = Object.keys(SETTING_SPECS) as SettingName[];
  const changed = names.filter((name) => settings[name] !== DEFAULT_SETTINGS[name]);
  return Object.fromEntries(changed.map((name) => [name, settings[name]]));
}

function assertInOrder(settings: Settings, { lower, upper, isEqualFine, otherwise }: Order): void {
  const [low, high] = [settings[lower], settings[upper]];
  if (low < high || (isEqualFine && low === high)) return;
  const above = isEqualFine ? 'at least' : 'more than';
  throw new BadInputError(
    `The setting ${upper} is ${high}, but must be ${above} ${lower}, which is ${low}: ${otherwise}. Set both.`,
  );
}

function withinBounds(name: string, value: unknown): number {
  if (!Object.hasOwn(SETTING_SPECS, name))
    throw new BadInputError(`There is no setting ${name}. docs/SETTINGS.md lists all.`);
  const { unit, max, mayBeOff } = SETTING_SPECS[name as SettingName];
  if (value === 0 && mayBeOff) return 0;
  if (typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= max) return value;
  const of = unit === 'number' ? '' : ` of ${unit}`;
  const off = mayBeOff ? '0, or ' : '';
  throw new BadInputError(
    `The setting ${name} is ${shown(value)}. It must be ${off}a whole number${of} from 1 to ${max}.`,
  );
}

/** Formats a value as in source code, or as the name of its type. */
function shown(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value);
  return typeof value === 'number' || value === null ? String(value) : `of the type ${typeof value}`;
}
