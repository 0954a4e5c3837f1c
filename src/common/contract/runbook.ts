/** The directory of the pages for operators. The package has it too. */
const PAGES = 'docs';

/** The entry for each problem of an operator: codes of errors, refusals, and troubles. */
export const RUNBOOK = {
  STELE_NO_STORE: 'RUNBOOK.md#a-disk-is-lost',
  STELE_STORE_EXISTS: 'RUNBOOK.md#a-store-is-refused',
  STELE_STORE_LOCKED: 'RUNBOOK.md#a-store-is-refused',
  STELE_STORE_VERSION: 'UPGRADES.md#replace-one-member-at-a-time',
  STELE_STORE_CORRUPT: 'RUNBOOK.md#a-store-is-damaged',
  STELE_STORE_FAILED: 'RUNBOOK.md#the-disk-is-full',
  STELE_DRIVER_MISSING: 'DEPLOY.md#the-sqlite-driver',
  STELE_INVARIANT: 'RUNBOOK.md#an-invariant-is-broken',
  STELE_PREFIX_TAKEN: 'RUNBOOK.md#two-clusters-on-one-prefix',
  STELE_CONNECTION_CLOSED: 'RUNBOOK.md#a-member-has-lost-nats',
  STELE_SERVICE_STOPPED: 'RUNBOOK.md#nats-refuses-a-user',
  STELE_NATS_TURNED_AWAY: 'RUNBOOK.md#nats-refuses-a-user',
  STELE_NATS_UNFIT: 'RUNBOOK.md#messages-between-members-are-dropped',

  'lost-disk': 'RUNBOOK.md#a-store-is-refused',
  'old-copy': 'RUNBOOK.md#a-store-is-refused',
  'second-process': 'RUNBOOK.md#a-store-is-refused',
  'other-cluster': 'RUNBOOK.md#two-clusters-on-one-prefix',
  'other-stores': 'RUNBOOK.md#two-clusters-on-one-prefix',
  'other-members': 'RUNBOOK.md#a-new-cluster-does-not-serve',
  'not-a-member': 'RUNBOOK.md#a-new-cluster-does-not-serve',
  removed: 'RUNBOOK.md#a-store-is-refused',

  'lost-log': 'RUNBOOK.md#a--wal-file-is-deleted',
  misplaced: 'RUNBOOK.md#a-member-is-on-the-wrong-prefix',
  'no-quorum': 'RUNBOOK.md#no-quorum',
  'peer-down': 'RUNBOOK.md#one-member-is-down',
  'cut-off': 'RUNBOOK.md#nats-is-cut-in-two',
  'disk-hangs': 'RUNBOOK.md#a-disk-does-not-answer',
  'disk-slow': 'RUNBOOK.md#writes-are-slow',
  'home-slow': 'RUNBOOK.md#writes-are-slow',
  overload: 'RUNBOOK.md#clients-are-refused-with-429',
  'old-observer': 'RUNBOOK.md#most-members-are-lost',
  'slow-change': 'RUNBOOK.md#a-change-of-members-takes-long',
  'members-differ': 'RUNBOOK.md#members-hold-different-decisions',
  'mark-stuck': 'RUNBOOK.md#a-mark-is-stuck',
  roster: 'RUNBOOK.md#erasure-is-not-known-or-an-observer-does-not-serve',
  'nats-lost': 'RUNBOOK.md#a-member-has-lost-nats',
  'nats-denies': 'RUNBOOK.md#nats-refuses-a-user',
  'nats-routing': 'REGIONS.md#what-stele-assumes-of-nats',
  'stream-refuses': 'RUNBOOK.md#the-stream-is-behind-lost-or-short',
  'message-dropped': 'RUNBOOK.md#messages-between-members-are-dropped',
  'new-store': 'RUNBOOK.md#a-new-cluster-does-not-serve',
  'other-version': 'UPGRADES.md#replace-one-member-at-a-time',
  'short-connection': 'GUIDE.md#embed-a-member',
} as const;

/** A problem with an entry in the runbook. */
export type Topic = keyof typeof RUNBOOK;

/** Returns the entry for a problem: a path in this repository, with an anchor. */
export function runbookOf(topic: Topic): string {
  return `${PAGES}/${RUNBOOK[topic]}`;
}

/** Returns the entry for the code of an error. Undefined if operators need not do anything. */
export function runbookOfCode(code: string): string | undefined {
  return Object.hasOwn(RUNBOOK, code) ? runbookOf(code as Topic) : undefined;
}
