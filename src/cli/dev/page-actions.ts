import { randomUUID } from 'node:crypto';
import type { RegisterClient } from '../../client/index.ts';
import { BadInputError, UnavailableError, UnknownOutcomeError } from '../../common/contract/errors.ts';
import { problemWithName } from '../../common/contract/names.ts';
import type { Action, Answer, RecordedEvent } from '../../common/formats/recording.ts';
import { sharedNow } from '../../common/formats/trace.ts';
import { asError } from '../../common/thrown.ts';
import { valueText } from '../../node/observe/trace-words.ts';
import type { Act } from '../page/server.ts';
import type { Network } from './network.ts';
import type { Roster } from './roster.ts';

/** Carries out the actions of the page on a development cluster. */
export function actOn(registers: RegisterClient, network: Network, roster: Roster): Act {
  return async (action, record) => {
    const { type, target } = action;
    if (type === 'write' || type === 'read') return await call(registers, type, action, record);
    await roster.act(type, target);
    // No member can report a partition.
    if (type === 'cut' || type === 'heal') record(partitionOf(network, roster));
    return undefined;
  };
}

/** Writes or reads, and records that: the call may reach no member, or one that does not report yet. */
async function call(
  registers: RegisterClient,
  operation: 'write' | 'read',
  { register = '', value = '', opId = randomUUID() }: Action,
  record: (event: RecordedEvent) => void,
): Promise<Answer> {
  const problem = problemWithName(register);
  if (problem !== undefined) throw new BadInputError(problem);
  const id = randomUUID();
  const bytes = Buffer.from(value);
  const written = operation === 'write' && { value: valueText({ value: bytes }), opId };
  record({ atMs: sharedNow(), type: 'called', id, client: 'The page', operation, register, ...written });
  const answering = written ? write(registers, register, bytes, opId) : read(registers, register);
  const answer = await answering.catch(answerOfError);
  record({ atMs: sharedNow(), type: 'returned', id, ...answer });
  return answer;
}

async function write(registers: RegisterClient, name: string, value: Uint8Array, opId: string): Promise<Answer> {
  const { outcome, bytes } = await registers.write(name, value, { opId });
  return { outcome, value: valueText({ value: bytes }) };
}

async function read(registers: RegisterClient, name: string): Promise<Answer> {
  const value = await registers.readBytes(name);
  return value === undefined ? { outcome: 'empty' } : { outcome: 'decided', value: valueText({ value }) };
}

function answerOfError(error: unknown): Answer {
  if (error instanceof UnknownOutcomeError) return { outcome: 'unknown' };
  if (error instanceof UnavailableError) return { outcome: 'unavailable' };
  return { outcome: 'refused', reason: asError(error).message };
}

function partitionOf({ cutOff }: Network, { members }: Roster): RecordedEvent {
  const others = members.filter((member) => !cutOff.includes(member));
  const atMs = sharedNow();
  return cutOff.length === 0 ? { atMs, type: 'healed' } : { atMs, type: 'cut', between: [cutOff, others] };
}
