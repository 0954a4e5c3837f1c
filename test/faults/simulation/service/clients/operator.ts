import type { RegisterClient, RetireOptions } from '../../../../../src/client/index.ts';
import { RefusedError, UnknownOutcomeError } from '../../../../../src/common/contract/errors.ts';
import type { Dice } from '../../dice.ts';
import type { RetireCall, Rule } from '../../history/history.ts';
import type { Recorder } from './recorder.ts';
import type { Registers } from './registers.ts';
import { sleep } from './sleep.ts';

interface OperatorOptions {
  readonly library: Pick<RegisterClient, 'retire'>;
  readonly dice: Dice;
  readonly registers: Registers;
  readonly recorder: Recorder;
}

const PAUSE_MAX_MS = 1_000;
/** The number of latest registers that a rule is about. */
const RECENT = 30;

/** Retires registers that clients are working on, through the library, until it is told to stop. */
export async function retireAllAlong(options: OperatorOptions, isOver: () => boolean): Promise<void> {
  const { library, dice, recorder } = options;
  for (await sleep(dice.between(0, PAUSE_MAX_MS)); !isOver(); await sleep(dice.between(0, PAUSE_MAX_MS))) {
    const rule = drawRule(options);
    const call: RetireCall = { rule, invokedAt: recorder.instant() };
    recorder.retirements.push(call);
    try {
      await library.retire(rule.name, optionsOf(rule));
      call.outcome = 'retired';
    } catch (error) {
      call.outcome = RefusedError.is(error) ? 'refused' : 'unknown';
      const isDocumented = RefusedError.is(error) || UnknownOutcomeError.is(error);
      if (!isDocumented) recorder.flag('the library throws only the errors that it documents', String(error));
    }
    call.returnedAt = recorder.instant();
  }
}

function drawRule({ dice, registers }: OperatorOptions): Rule {
  const { names, prefix } = registers;
  const kind = dice.next();
  const index = Math.max(0, names.length - 1 - dice.below(RECENT));
  const name = names[index];
  if (kind < 0.5 && name !== undefined) return { kind: 'name', name };
  if (kind < 0.7) return { kind: 'number', name: `${prefix}.plain`, stem: '', before: index };
  if (kind < 0.85) return { kind: 'time', name: `${prefix}.timed`, before: Date.now() - dice.below(2_000) };
  return { kind: 'keep', name: `${prefix}.timed`, keepMs: dice.pick([1_000, 3_000, null]) };
}

function optionsOf(rule: Rule): Pick<RetireOptions, 'before' | 'keep'> {
  if (rule.kind === 'name') return {};
  if (rule.kind === 'keep') return { keep: rule.keepMs === null ? 'forever' : `${rule.keepMs / 1_000}s` };
  return { before: rule.kind === 'time' ? new Date(rule.before) : rule.before };
}
