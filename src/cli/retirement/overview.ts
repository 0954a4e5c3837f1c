import { counted, showKeep, showTime } from '../../common/contract/mark-words.ts';
import { runbookOf } from '../../common/contract/runbook.ts';
import type { AbsentStore, RetirementStatus, ServiceStatus } from '../../common/contract/status.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { absentIn, removalOf } from '../admin/cluster/absent.ts';
import { isObserver } from '../admin/cluster/answers.ts';
import { erasureVerdict, type StoreState, type StreamProgress } from '../admin/stream/erasure-verdict.ts';
import { reportOf } from '../status/report.ts';
import { columnsOf, showDuration } from '../status/table.ts';
import type { ListedRule, RuleList } from './rule-list.ts';
import { showMade } from './words.ts';

/** The progress of one store. If it did not answer, it has at most `erasedEntries`. */
interface StoreProgress extends Partial<Omit<RetirementStatus, 'rules' | 'markLagMs'>> {
  readonly member: MemberId;
  readonly role: 'member' | 'observer' | 'learner';
  readonly state: StoreState;
  /** The reason why it will not erase by itself, as a sentence. */
  readonly problem?: string;
}

/** The rules of a cluster, and how far its stores have erased. `--json` prints this object. */
export interface Overview extends RuleList {
  readonly cluster: string;
  readonly prefix: string;
  /** Whether a majority serves. Otherwise rules may be missing. */
  readonly quorum: boolean;
  /** Whether every member, and every observer and learner that is not removed, and the stream have erased what the listed rules cover. */
  readonly isCoveredErased: boolean;
  /** The same, but false for a name that is not retired. */
  readonly isErased: boolean;
  readonly stores: readonly StoreProgress[];
  /** The stream of decisions, if there is one. */
  readonly stream?: StreamProgress | undefined;
}

/** Combines the rules with the answers of the stores of one cluster, at least one. */
export function overviewOf(list: RuleList, answers: readonly ServiceStatus[], stream?: StreamProgress): Overview {
  const { cluster, prefix, quorum, members } = reportOf(answers);
  // A learner may run under the name of a member that is down.
  const silent = [...new Set(members.map(({ member }) => member))].filter(
    (member) =>
      answers.some(({ epoch, members }) => epoch !== NO_EPOCH && members.includes(member)) &&
      !answers.some((answer) => answer.member === member && answer.epoch !== NO_EPOCH),
  );
  const stores = [
    ...answers.map((answer) => progressOf(answer, list.entries)),
    ...silent.map((member): StoreProgress => ({ member, role: 'member', state: 'down' })),
    ...absentIn(answers).map((store) => progressOfAbsent(store, list.entries, answers)),
  ];
  const isCoveredErased =
    list.entries === 0 ? quorum && list.isRetired === undefined : erasureVerdict({ quorum, stores, stream }) === 'yes';
  const isErased = isCoveredErased && list.isRetired !== false;
  return { cluster, prefix, quorum, isErased, isCoveredErased, stores, ...(stream && { stream }), ...list };
}

function progressOf(answer: ServiceStatus, needed: number): StoreProgress {
  const { entries = 0, erasedEntries = 0, erasedRegisters = 0, freedBytes = 0 } = answer.retirement ?? {};
  const nonVoter = isObserver(answer) ? 'observer' : 'learner';
  const unfinished = entries < needed ? 'behind' : 'erasing';
  return {
    member: answer.member,
    role: answer.epoch === NO_EPOCH ? nonVoter : 'member',
    state: erasedEntries >= needed ? 'erased' : unfinished,
    entries,
    erasedEntries,
    erasedRegisters,
    freedBytes,
  };
}

/** A store that had erased the rules before it stopped cannot get their values again. */
function progressOfAbsent(store: AbsentStore, needed: number, answers: readonly ServiceStatus[]): StoreProgress {
  const { member, observes, erasedEntries } = store;
  const role = observes ? 'observer' : 'learner';
  if (erasedEntries >= needed) return { member, role, state: 'erased', erasedEntries };
  const problem = `The ${role} ${member} is down, and its store may have the values. Start it; or delete its directory, and run \`${removalOf(store, answers)}\`.`;
  return { member, role, state: 'down', erasedEntries, problem };
}

/** Formats an overview for people. The last line says whether erasure is complete. */
export function describeOverview(overview: Overview, name: string | undefined): string {
  const { cluster, prefix, rules, stores, stream, isRetired } = overview;
  const heading = `cluster ${cluster}, prefix ${prefix}: ${counted(rules.length, 'rule')}`;
  const title = name === undefined ? heading : `${heading} for ${name}, which is ${isRetired ? '' : 'not '}retired`;
  const problems = stores.flatMap(({ problem }) => problem ?? []);
  if (rules.length === 0) return [title, ...problems].join('\n\n');
  const ofStores = stores.map(({ member, role, state, entries, erasedEntries, erasedRegisters, freedBytes }) => [
    member,
    role,
    state,
    ...[entries, erasedEntries, erasedRegisters, freedBytes].map((number) => number?.toLocaleString('en') ?? '-'),
  ]);
  const headings = ['store', 'role', 'state', 'applied', 'erased', 'registers', 'freed bytes'];
  const isOverdue = rules.some(({ overdueMs }) => overdueMs !== undefined);
  return [
    title,
    columnsOf([['name', 'retired', 'made', 'by'], ...rules.map(rowOf)], () => false).join('\n'),
    columnsOf([headings, ...ofStores], (column) => column > 2).join('\n'),
    ...problems,
    ...(stream === undefined ? [] : [streamLine(stream)]),
    ...(isOverdue ? [`A mark is overdue by this machine's clock. See ${runbookOf('mark-stuck')}`] : []),
    erasureLine(overview, name),
  ].join('\n\n');
}

function rowOf(rule: ListedRule): string[] {
  const { name, made } = rule;
  return [name, extentOf(rule), made === undefined ? '-' : showMade(made), made?.by ?? '-'];
}

function extentOf(rule: ListedRule): string {
  if (rule.kind === 'name') return 'all';
  if (rule.kind === 'number') return `before ${rule.stem}${rule.before}`;
  const { before, keepMs, overdueMs, isStrict } = rule;
  return [
    `before ${showTime(before)}`,
    ...(keepMs === undefined ? [] : [`keep ${showKeep(keepMs)}`]),
    ...(overdueMs === undefined ? [] : [`overdue by ${showDuration(overdueMs)}`]),
    ...(isStrict ? [] : ['not strict']),
  ].join(', ');
}

function streamLine({ state, erasedEntries, problem, remains = [] }: StreamProgress): string {
  const progress = state === 'erasing' ? `, done for ${counted(erasedEntries, 'change')} of the rules` : '';
  const summary = `stream of decisions: ${state}${progress}${problem === undefined ? '' : `. ${problem}`}`;
  if (remains.length === 0) return summary;
  const places = remains.map(({ where, advice }) => `  ${where}: ${advice}`);
  return [`${summary}. Readers no longer get the values, but files may have them:`, ...places].join('\n');
}

function erasureLine(overview: Overview, name: string | undefined): string {
  const { isErased, isCoveredErased, stores, stream } = overview;
  if (isErased) return 'erased: yes, at every store above';
  if (isCoveredErased)
    return `erased: only what these rules cover, at every store above. ${name} itself is not retired`;
  const unfinished = stores.flatMap(({ member, state }) => (state === 'erased' ? [] : `${member} is ${state}`));
  if (stream !== undefined && stream.state !== 'erased') unfinished.push(`the stream is ${stream.state}`);
  const word = erasureVerdict(overview) === 'no' ? 'no' : 'not known';
  return `erased: ${word}, ${unfinished.join(', ') || 'there is no quorum'}`;
}
