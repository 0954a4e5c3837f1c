import { Probes } from '../../../src/core/probes.ts';

/** Probes that the members in `answering` answer at once. While all do, an answer that a test withholds is lost. */
export function answeredProbes(): { readonly probes: Probes; readonly answering: Set<string> } {
  const answering = new Set(['n1', 'n2', 'n3']);
  const probes = new Probes((_, onAnswer) => {
    for (const member of answering) onAnswer(member);
    return () => undefined;
  });
  return { probes, answering };
}
