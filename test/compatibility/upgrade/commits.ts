/** The release that tests take from the git history. */
export const COMMITS = {
  '0.10.0': '565f30f4',
} as const;

export type Version = keyof typeof COMMITS;
