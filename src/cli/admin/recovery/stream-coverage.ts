import { showTime } from '../../../common/contract/mark-words.ts';
import type { Store } from '../../../common/ports.ts';
import { StreamPositionFile } from '../../../store/stream-position.ts';
import type { Origin } from './kinship.ts';
import type { Remains } from './merge.ts';
import { originsOf } from './one-cluster.ts';

/*
 * The stream of decisions outlives its cluster, and names none. If it has a decision that the new cluster lacks, that
 * name can be won again, and readers of the stream keep the first value. A recovery asks no server, so it judges by
 * what the members knew of the stream, and by the age of its backup.
 */

/** The time to copy a backup to each new member, and restore it. The stream may have grown since an older one. */
const FRESH_MS = 3_600_000;
const BACK_UP =
  'The stream may have decisions that the new cluster would lack, while its readers still get them. Unless it is lost, back it up now with "stele stream backup", and add that file. If you accept the loss instead, delete the stream before the new cluster starts.';

type Source = Pick<Origin, 'path' | 'member' | 'epoch' | 'commits' | 'timeMs' | 'stream'>;

/** The fields of a member's position in the stream that show whether there is one. */
interface Position {
  readonly open?: readonly string[];
  readonly created?: string;
  readonly sighting?: object;
  readonly lastSequence?: number;
}

/** Reads what a stopped member knew of the stream, from the file beside its store. */
export async function sourceIn(
  path: string,
  { identity, commits }: Pick<Store, 'identity' | 'commits'>,
): Promise<Source> {
  const position = await new StreamPositionFile(path, identity.storeId, { covers: () => false }).read<Position>();
  const { sighting, created, lastSequence = 0 } = position ?? {};
  const known = sighting || created ? { lastSequence, created } : null;
  return { ...identity, path, commits, stream: position && known };
}

/**
 * Returns a doubt if the members had a stream of decisions, and no backup has all of it.
 * @param sources the stores and backups of members.
 */
export async function doubtsOnStream(
  sources: readonly Source[],
  { streams, entries }: Pick<Remains, 'streams' | 'entries'>,
): Promise<string[]> {
  const witnesses = sources.filter((one) => one.stream && !sources.some((other) => hasForgotten(other, one)));
  if (witnesses[0] === undefined) return [];
  const backups = (await originsOf(streams)).sort((a, b) => (b.timeMs ?? 0) - (a.timeMs ?? 0));
  const faults = backups.map((backup) => faultOf(backup, witnesses, entries.length > 0));
  if (faults.includes(undefined)) return [];
  const [
    why = `${witnesses[0].path} shows that the cluster had a stream of decisions, but there is no backup of it. ${BACK_UP}`,
  ] = faults;
  return [why];
}

/** Returns whether a later copy of a member knows that the stream is gone. */
function hasForgotten(later: Source, earlier: Source): boolean {
  if (later.member !== earlier.member || later.stream !== null) return false;
  const order = later.epoch - earlier.epoch || later.commits - earlier.commits;
  return order === 0 ? isAfter(later, earlier) : order > 0;
}

/** Describes why a backup of the stream may lack some of its decisions. Its `commits` is its last sequence. */
function faultOf(backup: Source, witnesses: readonly Source[], hasRules: boolean): string | undefined {
  const { path, commits, timeMs, stream } = backup;
  // A stream that was created again begins with other sequences, so they count only against an earlier backup.
  const ahead = witnesses.find((one) => commits < (one.stream?.lastSequence ?? 0) && !isAfter(backup, one));
  if (ahead !== undefined) {
    return `The stream of decisions has grown since its backup: ${path} ends at sequence ${commits}, and ${ahead.path} knows of ${ahead.stream?.lastSequence}. ${BACK_UP}`;
  }
  if (timeMs !== undefined && Date.now() - timeMs > FRESH_MS) {
    return `The stream of decisions may have grown since its backup: ${path} is of ${showTime(timeMs)}, over an hour ago. ${BACK_UP} If a member was just restored from these files, use --accept-loss, because other files make another cluster.`;
  }
  if (!stream?.gaps || hasRules) return undefined;
  return `The stream of decisions has gaps: ${path} lacks ${stream.gaps} of its messages, and no rule of retirement explains that. So JetStream has lost them, or the rules are missing here.`;
}

/** A directory has no time, but knows when its stream was created. */
function isAfter({ timeMs = Number.NaN, stream }: Source, other: Source): boolean {
  const isOfLaterStream = Date.parse(stream?.created ?? '') > Date.parse(other.stream?.created ?? '');
  return isOfLaterStream || timeMs > (other.timeMs ?? Number.NaN);
}
