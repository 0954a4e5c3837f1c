import type { AbsentStore, ServiceStatus } from '../../../common/contract/status.ts';

/**
 * Lists the learners and observers that some member knows of, and that did not answer. Members that have not heard each
 * other yet may differ, so the word of one is enough.
 */
export function absentIn(answers: readonly ServiceStatus[]): AbsentStore[] {
  const answered = new Set(answers.map(({ storeId }) => storeId));
  const heard = answers.flatMap(({ learners = [] }) => learners);
  const all = [
    ...heard.map((learner) => ({ ...learner, observes: false, erasedEntries: 0 })),
    ...answers.flatMap(({ absent = [] }) => absent),
  ].sort((a, b) => a.erasedEntries - b.erasedEntries);
  const byStore = new Map(all.flatMap((store) => (answered.has(store.storeId) ? [] : [[store.storeId, store]])));
  return [...byStore.values()].sort((a, b) => (`${a.member} ${a.storeId}` < `${b.member} ${b.storeId}` ? -1 : 1));
}

/** Returns the command that removes an absent store. Under the id of a member, it would remove that member. */
export function removalOf({ member, storeId }: AbsentStore, answers: readonly ServiceStatus[]): string {
  return `stele members remove ${answers.some(({ members }) => members.includes(member)) ? storeId : member}`;
}
