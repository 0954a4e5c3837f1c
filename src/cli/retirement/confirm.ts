import { createInterface } from 'node:readline';
import { BadInputError } from '../../common/contract/errors.ts';

/**
 * Asks the operator whether to retire. Only `yes` confirms; the end of the input declines.
 * @throws BadInputError without a terminal, so that the input of a script is never taken for an answer.
 */
export async function isConfirmed(): Promise<boolean> {
  if (!process.stdin.isTTY) {
    throw new BadInputError('There is no terminal to ask for confirmation, so nothing was retired. Add --yes.');
  }
  process.stderr.write('Type yes to retire them: ');
  for await (const answer of createInterface({ input: process.stdin, terminal: false })) {
    return answer.trim().toLowerCase() === 'yes';
  }
  return false;
}
