/** The most messages that are asked for at once. */
const AT_ONCE = 256;

/**
 * Reads the messages of a stream that may have long gaps, in order and many at once. A leader that is new may be
 * behind, so the walk can end early, but it skips no message.
 * @param nextFrom returns the first message at or after a sequence.
 * @returns batches of messages. The last message is at or after `to`, unless the stream seemed to end before.
 */
export async function* walk<Message extends { readonly sequence: number }>(
  nextFrom: (sequence: number) => Promise<Message | undefined>,
  from: number,
  to: number,
): AsyncGenerator<readonly Message[]> {
  for (let next = from, width = 1; next <= to; ) {
    const [first, length] = [next, Math.min(width, to + 1 - next)];
    const answers = await Promise.all(Array.from({ length }, (_, at) => nextFrom(first + at)));
    const found: Message[] = [];
    for (const [at, message] of answers.entries()) {
      // An earlier answer has shown that this sequence is in a gap.
      if (first + at < next) continue;
      if (message === undefined) return yield found;
      found.push(message);
      next = message.sequence + 1;
    }
    yield found;
    width = Math.min(AT_ONCE, 4 * found.length);
  }
}
