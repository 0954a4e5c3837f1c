import { BadInputError } from '../common/contract/errors.ts';

export interface LossFlags {
  readonly acceptLoss?: true;
}

/**
 * Stops a command that may lose acknowledged writes, unless the operator has accepted that.
 * @param doubts the reasons why it may, each in sentences.
 * @throws BadInputError
 */
export function refuseLoss(doubts: readonly string[], { acceptLoss }: LossFlags): void {
  if (doubts.length === 0 || acceptLoss) return;
  const lines = [
    'Nothing was created, because registers may be lost. Their names could then be won again, with other values.',
    ...doubts.map((doubt) => `- ${doubt.replaceAll('\n', '\n  ')}`),
    'If nothing better is left, repeat the command with --accept-loss. See docs/RUNBOOK.md#a-recovery-may-lose-registers',
  ];
  throw new BadInputError(lines.join('\n'));
}
