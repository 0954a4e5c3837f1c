import type { Run } from '../release/parts/run.ts';

export const BUILDS = ['stele', 'before'] as const;
export type Build = (typeof BUILDS)[number];
export type RunOfBoth = Run & Record<Build, string>;
