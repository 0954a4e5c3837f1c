/*
 * JetStream returns one message for each request: the first at or after a sequence. Asking for neighbouring sequences
 * at once would find the same message many times where the stream has gaps. So each answer splits the rest of its range
 * in two, which doubles the requests in flight. That takes at most two requests for each message, however they are spread.
 */

/** The most messages that are asked for at once. */
const AT_ONCE = 256;

/** Sequences of the stream, including both ends. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/** Returns the ranges that are left to search once the first message from the start of a range is known. */
export function rangesAfter({ from, to }: Range, sequence: number): Range[] {
  // The search stays near the start, because JetStream loads a whole block for each place that is read.
  const middle = sequence + Math.min(Math.ceil((to - sequence) / 2), AT_ONCE * (sequence + 1 - from));
  const halves = [
    { from: sequence + 1, to: middle },
    { from: middle + 1, to },
  ];
  return halves.filter((half) => half.from <= half.to);
}

/**
 * Reads each message in some ranges once, in batches that are only roughly in order.
 * @param nextFrom returns the first message at or after a sequence.
 * @param unread ranges in order, from which the walk removes what it has read. Ranges after the last message stay,
 * because a new leader may be behind.
 */
export async function* walk<Message extends { readonly sequence: number }>(
  nextFrom: (sequence: number) => Promise<Message | undefined>,
  unread: Range[],
): AsyncGenerator<readonly Message[]> {
  for (let width = 1; unread.length > 0; width = Math.min(AT_ONCE, 4 * width)) {
    const asked = unread.slice(0, width).map(async (range) => ({ range, message: await nextFrom(range.from) }));
    const answers = await Promise.all(asked);
    if (answers.every(({ message }) => message === undefined)) return;
    const left = answers.flatMap(({ range, message }) => (message ? rangesAfter(range, message.sequence) : range));
    unread.splice(0, answers.length, ...left);
    yield answers.flatMap(({ range, message }) => (message && message.sequence <= range.to ? [message] : []));
  }
}
