import { newestInboxOf } from './guarded-callbacks.ts';

/** The replies to `requestMany`. `stop` is missing in the libraries' types. */
export type Replies<Message> = AsyncIterable<Message> & { stop?(error?: unknown): void };

/**
 * Makes `stop` end the inbox of a request at once. The NATS libraries do so a few microtasks later, so other messages
 * can get ahead. Behind a wrapper that hides the inbox, that stays as it is.
 * @param replies the result of a call of `requestMany` with this subject, which was made just now.
 */
export async function withPromptStop<Message>(
  connection: object,
  subject: string,
  replies: Promise<Replies<Message>>,
): Promise<Replies<Message>> {
  const inbox = newestInboxOf(connection);
  const messages = await replies;
  const { stop } = messages;
  if (inbox?.requestSubject !== subject || stop === undefined) return messages;
  messages.stop = (error) => {
    stop.call(messages, error);
    inbox.unsubscribe?.();
  };
  return messages;
}
