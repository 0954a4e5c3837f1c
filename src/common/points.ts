/**
 * The places between the steps of each procedure. The simulation kills, pauses or deafens members there, as that of
 * FoundationDB does. In production, reaching one has no effect.
 */
export const STEPS = [
  'enrolling: peer saved',
  'enrolling: admitted',
  'enrolling: saved',
  'sealing: votes ended',
  'sealing: saved',
  'sealing: majority sealed',
  'collecting: page compared',
  'collecting: complete',
  'choosing: part decided',
  'choosing: transferred state decided',
  'choosing: chosen',
  'copying: votes listed',
  'copying: votes replaced',
  'copying: page copied',
  'copying: vote adopted',
  'copying: complete',
  'entering: part saved',
  'entering: ready',
  'entering: saved',
  'floor: asked',
  'floor: promised',
  'floor: page read',
  'floor: complete',
  'erasing: rule applied',
] as const;

/** Branches that are rarely taken. The simulation reports those that it never reached. */
export const BRANCHES = [
  'sealing: change abandoned',
  'collecting: vote carried over',
  'collecting: member silent',
  'collecting: member lags',
  'choosing: coordinator gives way',
  'copying: vote dropped',
  'copying: donor lost',
  'copying: no donor left',
  'following: fast accepts passed over',
  'floor: vote reserved',
  'floor: outbid',
] as const;

export type Point = (typeof STEPS | typeof BRANCHES)[number];
