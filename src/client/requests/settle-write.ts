import { type RetiredError, type SteleError, UnknownOutcomeError } from '../../common/contract/errors.ts';
import type { FrameEntry } from '../../common/contract/frame.ts';
import { RecentNames } from '../../common/recent-names.ts';
import { SeldomSearchedNames } from '../../common/seldom-searched.ts';
import type { Answer, Attempt, TryTime } from './attempt.ts';
import { type SettleOptions, settle } from './settle.ts';

/*
 * A refusal speaks of one request, but calls with one name and operation id are one write. So this process remembers
 * which writes may have started, and reports a later call that is refused for the moment as unknown. It cannot know
 * the calls of other processes, so the refusal of a call with the caller's own id speaks of that call only.
 */

/** The number of writes of each kind that are remembered at least. */
const REMEMBERED_WRITES = 20_000;

/** The number of calls in progress for each write with the caller's own id. */
const inProgress = new Map<string, number>();
const won = new RecentNames(REMEMBERED_WRITES);
/** Wins with an id of the library, which callers can reuse. They are many, and must not push out the other wins. */
const wonWithGeneratedId = new SeldomSearchedNames(REMEMBERED_WRITES);
/** Kept apart from the writes that won, so that those do not push them out. */
const inDoubt = new RecentNames(REMEMBERED_WRITES);
/** The writes that were reported as unknown for ever, because their names are retired. */
const givenUp = new RecentNames(REMEMBERED_WRITES);

type Write = Pick<FrameEntry, 'name' | 'opId'>;

interface SettleWriteOptions extends Pick<SettleOptions, 'timeoutMs' | 'tryTimeoutMs' | 'signal' | 'onTimeUp'> {
  /** Whether the caller chose the operation id. Only then can there be an earlier call for the same write. */
  readonly hasOwnId: boolean;
  /** See `Requester.realm`. */
  readonly realm?: string;
  /** Creates the error for a retired name. */
  readonly retired: () => RetiredError;
}

/** Repeats a write until it is settled: see `settle`. */
export function settleWrite(
  write: Write,
  tryOnce: (time: TryTime) => Promise<Attempt>,
  { timeoutMs, tryTimeoutMs, signal, onTimeUp, hasOwnId, realm = '', retired }: SettleWriteOptions,
): Promise<Answer> {
  const key = keyOf(write, realm);
  const options: SettleOptions = {
    timeoutMs,
    tryTimeoutMs,
    signal,
    onTimeUp,
    hasEffects: true,
    onAnswer: ({ outcome }) => {
      if (outcome === 'won') (hasOwnId ? won : wonWithGeneratedId).add(key);
    },
    notStarted: hasOwnId
      ? `This call to write register ${write.name} started nothing, but any other call with its operation id may take effect`
      : `Register ${write.name} was not written`,
    inDoubt: (reason, cause) => {
      inDoubt.add(key);
      return unknownOutcome(write, reason, cause);
    },
    retired: (isInDoubt) => errorOfRetired(write, key, retired(), isInDoubt),
  };
  return hasOwnId ? settleAmongOthers(key, tryOnce, options) : settle(tryOnce, options);
}

async function settleAmongOthers(
  key: string,
  tryOnce: (time: TryTime) => Promise<Attempt>,
  options: SettleOptions,
): Promise<Answer> {
  const calls = () => inProgress.get(key) ?? 0;
  const wasStartedBefore = () => inDoubt.has(key) || hasWon(key);
  const isStartedElsewhere = () => calls() > 1 || wasStartedBefore();
  inProgress.set(key, calls() + 1);
  try {
    return await settle(tryOnce, { ...options, isStartedElsewhere, wasStartedBefore });
  } finally {
    if (calls() > 1) inProgress.set(key, calls() - 1);
    else inProgress.delete(key);
  }
}

/**
 * Chooses the error for a write of a retired name. One that may have taken effect is unknown, but only once: callers
 * repeat a write for as long as it is unknown, and would never end.
 */
function errorOfRetired(write: Write, key: string, retired: RetiredError, isInDoubt: boolean): SteleError {
  const mayHaveStarted = isInDoubt || inDoubt.has(key) || (inProgress.get(key) ?? 0) > 1;
  if (!mayHaveStarted || hasWon(key) || givenUp.has(key)) return retired;
  givenUp.add(key);
  return new UnknownOutcomeError(
    write.opId,
    `The outcome of the write of register ${write.name} is unknown, and can no longer be settled: it may have won before the name was retired. Do not repeat it.`,
    retired,
    false,
  );
}

function hasWon(key: string): boolean {
  return won.has(key) || wonWithGeneratedId.has(key);
}

/** Realms and names contain no blank, so the key is unambiguous. */
function keyOf({ name, opId }: Write, realm: string): string {
  return `${realm} ${name} ${opId}`;
}

/** The end of a member's sentence, which tells clients without this library what the error below does. */
const ADVICE_OF_MEMBER = /, so the write may or may not take effect\..*/;

function unknownOutcome({ name, opId }: Write, reason: string, cause: unknown): UnknownOutcomeError {
  return new UnknownOutcomeError(
    opId,
    `The outcome of the write of register ${name} is unknown: ${reason.replace(ADVICE_OF_MEMBER, '.')} It may or may not take effect. Write the same value again with { opId: ${JSON.stringify(opId)} } to settle it.`,
    cause,
  );
}
