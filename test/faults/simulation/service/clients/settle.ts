import type { Call, WriteCall } from '../../history/history.ts';
import type { PlainClient } from './plain-client.ts';
import { LIBRARY_ID, propose } from './proposals.ts';
import type { Recorder } from './recorder.ts';
import { sleep } from './sleep.ts';

const PATIENCE_MS = 2_500;
/** Once faults stopped, so long for everything to be settled and read. */
const SETTLE_WITHIN_MS = 60_000;
const AT_ONCE = 32;

/**
 * Faults have stopped: what was left unknown is asked again with the same operation id until it is known, and then every
 * register is read until it says what it holds. Each of those is part of the history too.
 */
export async function settleAll(client: PlainClient, recorder: Recorder, names: readonly string[]): Promise<void> {
  const endMs = performance.now() + SETTLE_WITHIN_MS;
  const isTimeUp = () => performance.now() > endMs;
  const unknown = unsettled(recorder);
  const asks = unknown.map(({ register, proposal }) => async () => {
    const fillerBytes = Number(proposal.value.split('|').at(-1));
    const [, serial] = /\/(\d+)\|/.exec(proposal.value) ?? [];
    return await client.write(register, propose(proposal.opId, Number(serial), fillerBytes), PATIENCE_MS);
  });
  const reads = names.map((register) => () => client.read(register, PATIENCE_MS));
  const late = [...(await allAnswered(asks, isTimeUp)), ...(await allAnswered(reads, isTimeUp))];
  const [first] = late;
  if (first === undefined) return;
  const detail = `${late.length} did not, ${first.kind} of ${first.register} among them: ${first.outcome}`;
  recorder.flag('once faults stop, every write and read settles', detail);
}

/** Proposals of which no client knows what became: asked again, by anyone, they must settle. */
function unsettled({ calls, refusals }: Recorder): WriteCall[] {
  const key = ({ register, proposal }: WriteCall) => `${register} ${proposal.opId} ${proposal.value}`;
  const writes = calls.filter((call): call is WriteCall => call.kind === 'write');
  const answered = writes.filter(({ outcome }) => outcome === 'won' || outcome === 'lost');
  const settled = new Set([...answered, ...refusals].map(key));
  const open = writes.filter((write) => write.outcome === 'unknown' && !settled.has(key(write)));
  // Only its application knows the real id of a write whose id the library chose.
  const repeatable = open.filter(({ proposal }) => !proposal.opId.startsWith(LIBRARY_ID));
  return [...new Map(repeatable.map((write) => [key(write), write])).values()];
}

const ANSWERS: ReadonlySet<string | undefined> = new Set(['won', 'lost', 'decided', 'empty']);

/** Asks each again and again until it has a proper answer. @returns those that had none in time. */
async function allAnswered(asks: readonly (() => Promise<Call>)[], isTimeUp: () => boolean) {
  const waiting = [...asks];
  const late: Call[] = [];
  const askOne = async (ask: () => Promise<Call>) => {
    for (;;) {
      const call = await ask();
      if (call.isRetired || ANSWERS.has(call.outcome)) return;
      if (isTimeUp()) return void late.push(call);
      await sleep(50);
    }
  };
  const askOnAndOn = async () => {
    for (let ask = waiting.pop(); ask !== undefined; ask = waiting.pop()) await askOne(ask);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, askOnAndOn));
  return late;
}
