/**
 * The answer of a tool to a question about a cluster. Both `yes` and `no` need evidence, which
 * src/cli/admin/README.md lists. Silence gives `unknown`.
 */
export type Verdict = { readonly answer: 'yes' } | { readonly answer: 'no' | 'unknown'; readonly why: string };

export const YES: Verdict = { answer: 'yes' };

export function no(why: string): Verdict {
  return { answer: 'no', why };
}

export function unknown(why: string): Verdict {
  return { answer: 'unknown', why };
}
