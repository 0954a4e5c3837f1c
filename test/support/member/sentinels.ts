import { Sentinels } from '../../../src/node/roles/sentinels.ts';

/** Sentinels that the members in `answering` answer at once. While all do, an answer that a test withholds is lost. */
export function answeredSentinels(): { readonly sentinels: Sentinels; readonly answering: Set<string> } {
  const answering = new Set(['n1', 'n2', 'n3']);
  const sentinels = new Sentinels((_, onAnswer) => {
    for (const member of answering) onAnswer(member);
    return () => undefined;
  });
  return { sentinels, answering };
}
