import { createRegisters } from '../../client/index.ts';
import type { EarlierRegisters } from '../../common/formats/recording.ts';
import { asError } from '../../common/thrown.ts';
import { valueText } from '../../node/observe/trace-words.ts';
import type { RecorderOptions } from './recorder.ts';

const SHOWN_MAX = 5;
/** The page waits for the list before it watches, because members would report these reads to it. */
const LIST = { values: true, limit: SHOWN_MAX + 1, timeoutMs: 5_000 };

/**
 * Lists the first decided registers, for a page that was just opened: members report nothing while nobody watches.
 * Never rejects.
 */
export async function listEarlier({
  connection,
  prefix,
}: Pick<RecorderOptions, 'connection' | 'prefix'>): Promise<EarlierRegisters> {
  const registers = [];
  try {
    for await (const item of createRegisters(connection, { prefix }).list('>', LIST)) {
      if (item.outcome === 'failed') throw item.error;
      if (item.outcome === 'decided') registers.push({ register: item.name, value: valueText({ value: item.bytes }) });
    }
    return { registers: registers.slice(0, SHOWN_MAX), hasMore: registers.length > SHOWN_MAX };
  } catch (error) {
    return { registers: [], hasMore: false, problem: asError(error).message };
  }
}
