/** Slow disks under a light load. */
export interface Disks {
  readonly title: string;
  /** The delay of each sync: at the leader, and at the two others. */
  readonly syncsMs: readonly (number | 'dead')[];
  /** Whether a majority is healthy, so that a system can regain its speed. */
  readonly mayAdapt?: true;
  /** The number of callers, if each waits for its answer before it writes again. Then no backlog can grow. */
  readonly callers?: number;
}

/** More writes than a system can serve. */
export interface Flood {
  readonly title: string;
  readonly valueBytes: number;
  /** The writes in flight while the capacity is measured. */
  readonly inFlight: number;
  /** The rate of the flood, as a multiple of the capacity. Twice by default. */
  readonly times?: 3;
  /** The most requests that the client leaves unanswered, if that differs from the usual. */
  readonly unansweredMax?: number;
}

/** A flood through each system's library. */
export interface LibraryFlood extends Flood {
  /** The delay of every sync. */
  readonly syncMs: number;
  /** Set where one process with nats.js cannot send more than JetStream serves. */
  readonly isWithoutJetStream?: true;
}

/** Some figures of one system in a row, with one value each. A latency is undefined if no write won. */
export interface Sample {
  readonly system: string;
  readonly figures: Readonly<Record<string, number | undefined>>;
}

export const DISKS: Record<string, Disks> = {
  'all-1000': { title: 'all syncs take 1 s', syncsMs: [1_000, 1_000, 1_000] },
  'dead-450': { title: "one follower is dead, the other's syncs take 450 ms", syncsMs: [0, 450, 'dead'] },
  'home-1000': { title: "the leader's syncs take 1 s", syncsMs: [1_000, 0, 0], mayAdapt: true },
  'wait-1000': {
    title: 'all syncs take 1 s, and 16 callers wait for each answer',
    syncsMs: [1_000, 1_000, 1_000],
    callers: 16,
  },
};

export const FLOODS: Record<string, Flood> = {
  'twice-64': { title: '64 bytes', valueBytes: 64, inFlight: 1_024 },
  'twice-4k': { title: '4 KiB', valueBytes: 4_096, inFlight: 256 },
  'twice-60k': { title: '60 KiB', valueBytes: 61_440, inFlight: 64 },
};

export const LIBRARY_FLOODS: Record<string, LibraryFlood> = {
  'calls-300': { title: 'syncs of 300 ms, 16 KiB', syncMs: 300, valueBytes: 16_384, inFlight: 128 },
};

/** The rows of a release, and then those that it does not measure. */
export const ROWS: Record<string, Disks | Flood | LibraryFlood> = {
  ...DISKS,
  ...FLOODS,
  ...LIBRARY_FLOODS,
  'all-450': { title: 'all syncs take 450 ms', syncsMs: [450, 450, 450] },
  'home-450': { title: "the leader's syncs take 450 ms", syncsMs: [450, 0, 0], mayAdapt: true },
  'wait-450': {
    title: 'all syncs take 450 ms, and 16 callers wait for each answer',
    syncsMs: [450, 450, 450],
    callers: 16,
  },
  'thrice-64': { title: '64 bytes', valueBytes: 64, inFlight: 1_024, times: 3 },
  'thrice-4k': { title: '4 KiB', valueBytes: 4_096, inFlight: 256, times: 3 },
  'endless-64': {
    title: '64 bytes, however many are unanswered',
    valueBytes: 64,
    inFlight: 1_024,
    unansweredMax: 500_000,
  },
  'calls-2': { title: 'syncs of 2 ms, 4 KiB', syncMs: 2, valueBytes: 4_096, inFlight: 512, isWithoutJetStream: true },
};

/** Returns the words for each figure of some rows, by its name. */
export function linesOf(rows: typeof ROWS): Record<string, string> {
  const lines = Object.entries(rows).flatMap(([name, row]) =>
    Object.entries(wordsOf(row)).map(([figure, words]) => [`slow.${name}.${figure}`, words]),
  );
  return Object.fromEntries(lines);
}

function wordsOf(row: Disks | Flood): Record<string, string> {
  if ('syncMs' in row) {
    return {
      capacity: `**${row.title}**: capacity, writes per second`,
      keptPercent: 'writes won at twice that rate, % of the capacity',
      refusedPercent: 'refused, %',
      unknownPercent: 'unknown, %',
      untoldPercent: 'unknown although decided, %',
      memoryMib: 'peak memory of the clients, MiB',
    };
  }
  if ('valueBytes' in row) {
    return {
      capacity: `**${row.title}**: capacity, writes per second`,
      keptPercent: `writes won at ${row.times === undefined ? 'twice' : 'three times'} that rate, % of the capacity`,
      worstPercent: 'in the worst second after the first, %',
      memoryMib: 'peak memory of one server, MiB',
    };
  }
  const rate = row.callers !== undefined && { perSecond: 'writes per second, however late' };
  return { wonPercent: `**${row.title}**: writes won during the whole fault, %`, p50Ms: 'their p50, ms', ...rate };
}
