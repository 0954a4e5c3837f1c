import type { RetirePreview } from '../../client/index.ts';
import { counted } from '../../common/contract/mark-words.ts';

/** Formats the count of the covered registers, and their first names. */
export function describePreview({ covered, examples }: RetirePreview): string {
  const others = covered - examples.length;
  return [
    `It covers ${counted(covered, 'register')} now${covered === 0 ? '.' : ':'}`,
    ...examples.map((name) => `  ${name}`),
    ...(others > 0 ? [`  and ${others.toLocaleString('en')} more`] : []),
  ].join('\n');
}
