import type { Msg } from 'nats';
import { BadInputError } from '../../../common/contract/errors.ts';
import { refused } from '../../../common/contract/outcomes.ts';
import { keptBytes } from '../../../common/kept-bytes.ts';
import type { Operations } from './operations.ts';
import { bareReply, type SendReply, valueReply } from './reply.ts';
import { opIdIn } from './request-op-id.ts';

/** Handles `register.write.<name>`. The payload is the value, in the request and in the reply. */
export function writeBySubject(operations: Operations, name: string, message: Msg, answer: SendReply): void {
  let opId: string | undefined;
  try {
    opId = opIdIn(message);
  } catch (error) {
    if (!(error instanceof BadInputError)) throw error;
    const refusal = refused(400, error.message);
    answer(() => bareReply(refusal, undefined), [refusal]);
    return;
  }
  const value = keptBytes(message.data);
  operations.write({ name, value, opId }, (result, idOfWrite) => answer(() => valueReply(result, idOfWrite), [result]));
}

/** Handles `register.read.<name>`. The payload of the reply is the value. */
export function readBySubject(operations: Operations, name: string, answer: SendReply): void {
  operations.read(name, (result) => answer(() => valueReply(result, undefined), [result]));
}
