import type { Reasons } from './judge.ts';

export const HARMLESS: Reasons = {};
