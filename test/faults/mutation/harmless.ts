import type { Reasons } from './checker.ts';

/* Why the mutants that no test notices are harmless. Each change is quoted as `npm run mutate` prints it. */

const NARROWS = 'The check only narrows a type: the one beside it has the same result.';
const EXHAUSTIVE = 'The compiler has shown that no other case exists.';
const SHORTCUT = 'It is a shortcut: the code after it gives the same result.';
const UNMATCHED = 'The added element matches no name and no member.';
const BY_MACHINE = 'The machine takes this step only after the one that sets the value.';
const DECIDED_HOLDS = 'A decided register always holds a proposal.';
const UNSHARED = 'Reads of one register would not share a query, and each would get its own answer.';
const EMPTY_ROUND = 'The loop would run once more, without any names.';
const TYPE_ERROR = 'The compiler rejects it.';
const NOTHING_TO_DO = 'The check only saves a step that does nothing for an empty list.';
const CHECKED_AGAIN = 'The keeps would be checked again, with the same result.';
const WITH_VALUES = 'The page would bring values that are not needed, and list the same registers.';

export const HARMLESS: Reasons = {
  'cli/admin/change/checks.ts': {
    mayChange: [
      [
        'A majority serves here, so only a removal can leave too few members up.',
        'id === member && needsLearner(change) ⟶ id === member || needsLearner(change)',
        'id === member ⟶ true',
      ],
    ],
    canChange: [['Any text that is no id of a member stands for a new store.', `'' ⟶ "Stryker was here!"`]],
  },
  'cli/admin/recovery/loss.ts': {
    lossOf: [[UNMATCHED, ...Array<string>(4).fill('[] ⟶ ["Stryker was here"]')]],
  },
  'cli/admin/stream/erasure-verdict.ts': {
    streamProgressIn: [
      [
        'Of two members that are equally far, either will do.',
        'b.erasedEntries > a.erasedEntries ⟶ b.erasedEntries >= a.erasedEntries',
      ],
    ],
    doubtAboutReports: [
      ['The added element has no count of entries, so it is never found.', '[] ⟶ ["Stryker was here"]'],
    ],
  },
  'cli/admin/recovery/salvage-verdict.ts': {
    'Witnesses.areMajority': [[SHORTCUT, 'this.#majorities.set(key, isMajority); ⟶ ;']],
  },
  'protocol/acceptor.ts': {
    onRequest: [[EXHAUSTIVE, 'default: return unreachable(request); ⟶ default:']],
    onAccept: [
      [
        'Equal ballots were handled before.',
        'compareBallots(state.accepted.ballot, ballot) >= 0 ⟶ compareBallots(state.accepted.ballot, ballot) > 0',
      ],
    ],
  },
  'protocol/ballot.ts': {
    compareBallots: [['The members differ here.', 'a.member < b.member ⟶ a.member <= b.member']],
    higherBallot: [['Of two equal ballots either will do.', 'compareBallots(a, b) < 0 ⟶ compareBallots(a, b) <= 0']],
    parseBallot: [
      ['The first element is not read.', '[] ⟶ ["Stryker was here"]'],
      [
        'A match has all three groups, so one check is as good as three.',
        'round === undefined || member === undefined || incarnation === undefined ⟶ (round === undefined || member === undefined) && incarnation === undefined',
        'round === undefined || member === undefined ⟶ false',
        'round === undefined || member === undefined ⟶ round === undefined && member === undefined',
        'round === undefined ⟶ false',
        'member === undefined ⟶ false',
        'incarnation === undefined ⟶ false',
      ],
    ],
  },
  'protocol/epochs.ts': {
    replicasAfter: [
      ['An epoch has at least one member.', 'replicas[0]?.member ⟶ replicas[0].member'],
      ['No member occurs twice.', 'a.member < b.member ⟶ a.member <= b.member'],
    ],
    transferred: [
      [
        'One ballot carries one proposal.',
        'compareBallots(one.accepted.ballot, highest.ballot) > 0 ⟶ compareBallots(one.accepted.ballot, highest.ballot) >= 0',
      ],
    ],
    transferParts: [
      ['There is no room before the first part, so the other check starts it.', 'parts.length === 0 ⟶ false'],
      ['There is a part by then.', 'parts.at(-1)?.push ⟶ parts.at(-1).push'],
    ],
  },
  'protocol/learner.ts': {
    'HeldFastAccepts.add': [
      ['The number itself is removed from the gaps right afterwards.', 'gap < number ⟶ gap <= number'],
    ],
    'FastAcceptLearner.onSaved': [[NARROWS, 'series === undefined ⟶ false']],
    'FastAcceptLearner.onChosen': [[NARROWS, 'series === undefined ⟶ false']],
    'FastAcceptLearner.onOwnChosen': [[NARROWS, 'series === undefined ⟶ false']],
  },
  'protocol/marks.ts': {
    DATE: [
      [
        '`periodIn` also checks that the date, written out, starts with the token.',
        String.raw`/^(\d{4})-(\d\d)(?:-(\d\d)(?:T(\d\d))?)?$/ ⟶ /(\d{4})-(\d\d)(?:-(\d\d)(?:T(\d\d))?)?$/`,
      ],
    ],
  },
  'protocol/proposer.ts': {
    onReply: [[EXHAUSTIVE, 'default: return unreachable(reply); ⟶ default:']],
    higherAccepted: [
      ['At one ballot the two proposals are the same, as the line before asserts.', 'order < 0 ⟶ order <= 0'],
    ],
  },
  'protocol/register.ts': {
    sameProposal: [[SHORTCUT, 'a === b ⟶ false']],
    isOfSystem: [[SHORTCUT, `'_' ⟶ ""`]],
    sameBytes: [['Past their common end, both arrays give undefined.', 'at < a.length ⟶ at <= a.length']],
  },
  'protocol/retirement-log.ts': {
    encodeEntry: [[NARROWS, "rule.kind !== 'time' ⟶ false"]],
    applyAmong: [[DECIDED_HOLDS, 'next.accepted === null ⟶ false']],
  },
  'protocol/retirement.ts': {
    'Retirements.covers': [[SHORTCUT, 'this.#size === 0 ⟶ false']],
    'Retirements.#areKeepsChecked': [[CHECKED_AGAIN, 'true ⟶ false']],
    'Retirements.keeps': [[CHECKED_AGAIN, 'this.#areKeepsChecked ⟶ false', 'true ⟶ false']],
    'Retirements.#add': [[NARROWS, "rule.kind === 'time' ⟶ true"]],
  },
  'protocol/round-zero.ts': {
    isWhole: [[NARROWS, `outcome.phase === 'chosen' ⟶ true`]],
    onFastAccepted: [[UNMATCHED, '[] ⟶ ["Stryker was here"]']],
  },
  'node/roles/acceptor/acceptor.ts': {
    'Acceptor.#answerUntouched': [['Every query has a reply.', '[] ⟶ ["Stryker was here"]']],
    'Acceptor.applyAndSave': [
      ['The register of the floor would be loaded with every batch, and ignored.', 'this.#floor === undefined ⟶ true'],
    ],
    'Acceptor.reply': [['Every job has a list of replies.', '[] ⟶ ["Stryker was here"]']],
    namesIn: [
      [SHORTCUT, 'only !== undefined && jobs.length === 1 ⟶ false', 'only !== undefined ⟶ only === undefined'],
      [NARROWS, 'only !== undefined ⟶ true'],
    ],
  },
  'node/roles/learner.ts': {
    'Learner.onChosenNotice': [[TYPE_ERROR, '[] ⟶ ["Stryker was here"]']],
    'Learner.learn': [[TYPE_ERROR, 'this.#awaiting?.reconfiguration ⟶ this.#awaiting.reconfiguration']],
  },
  'node/roles/proposer/forwarder.ts': {
    'Forwarder.#runBatch': [
      ['A decided state has a proposal.', 'state.accepted !== null ⟶ true'],
      [
        'It is a shortcut: the opener has just made progress, and tasks that are done are not proposed.',
        `end === 'decided' ⟶ false`,
        `'decided' ⟶ ""`,
      ],
      ['Without an opener nothing is passed.', 'fastProposer === undefined ⟶ false'],
    ],
  },
  'node/roles/proposer/proposer.ts': {
    'Proposer.#selectForFastPath': [
      ['A write that would just fit waits for the next opening.', 'bytes > batchBytesMax ⟶ bytes >= batchBytesMax'],
    ],
    'Proposer.#continueFrom': [
      [DECIDED_HOLDS, 'state.accepted !== null ⟶ true'],
      [TYPE_ERROR, `'decide' ⟶ ""`],
    ],
  },
  'node/roles/reader/reader.ts': {
    'QuorumReader.read': [[UNSHARED, 'current !== undefined && this.#context.rules.mayJoin(current.isSent) ⟶ false']],
    'QuorumReader.#startRead': [[UNSHARED, 'false ⟶ true', 'this.#joinable.set(name, read); ⟶ ;']],
    'QuorumReader.#lookUp': [
      [
        'A read that nobody waits for would be looked up. No answer changes.',
        'all.filter(({ isDone }) => !isDone) ⟶ all',
      ],
      ['The two queues are alike, and would only swap their names.', 'state === undefined ⟶ state !== undefined'],
    ],
    'QuorumReader.#inquire': [
      [
        'The members would get a query that nobody waits for. No answer changes.',
        'all.filter(({ isDone }) => !isDone) ⟶ all',
        'reads.length === 0 ⟶ false',
      ],
    ],
    'QuorumReader.#answerFromStore': [[DECIDED_HOLDS, 'state.accepted === null ⟶ false']],
    'QuorumReader.#onFindings': [
      ['A batch has a finding for each of its names.', `{ type: 'pending' } ⟶ {}`, `'pending' ⟶ ""`],
      [TYPE_ERROR, `'decide' ⟶ ""`],
      [NOTHING_TO_DO, 'found.length > 0 ⟶ true', 'found.length > 0 ⟶ found.length >= 0'],
    ],
  },
  'node/roles/proposer/tasks.ts': {
    'Tasks.#onUndecided': [
      [
        'A round that ran out of time has a `highest` too, which is at least its own ballot.',
        `outcome.phase === 'beaten' ⟶ true`,
      ],
    ],
  },
  'node/follow/floor-journals.ts': {
    'FloorJournals.#read': [
      [TYPE_ERROR, `'pull' ⟶ ""`],
      [WITH_VALUES, 'false ⟶ true'],
      [
        'It only decides whether to pause between two pages.',
        '2 * lacking > names.length ⟶ true',
        '2 * lacking > names.length ⟶ false',
        '2 * lacking > names.length ⟶ 2 * lacking >= names.length',
        '2 * lacking > names.length ⟶ 2 * lacking <= names.length',
        '2 * lacking ⟶ 2 / lacking',
      ],
    ],
    'FloorJournals.#giveStates': [[NOTHING_TO_DO, 'unmarked.length === 0 ⟶ false']],
  },
  'node/follow/follower.ts': {
    'JournalFollower.recheckUndecided': [
      [NOTHING_TO_DO, 'this.#undecided.size === 0 ⟶ false'],
      [
        'It only limits how many registers are checked at a time. The others stay undecided.',
        '[...this.#undecided].slice(0, window?.room ?? UNDECIDED_MAX) ⟶ [...this.#undecided]',
        'window?.room ?? UNDECIDED_MAX ⟶ window?.room && UNDECIDED_MAX',
      ],
    ],
    'JournalFollower.#settle': [[NOTHING_TO_DO, 'names.length === 0 ⟶ false']],
  },
  'node/follow/journal-pages.ts': {
    'JournalPages.pull': [[TYPE_ERROR, ...Array<string>(2).fill('lifetime?.hasEnded ⟶ lifetime.hasEnded')]],
    'JournalPages.#fill': [
      [
        'A pull by names always starts at the first one, so a checksum changes nothing for it.',
        'asked === undefined ⟶ true',
      ],
      [EMPTY_ROUND, 'skip < names.length ⟶ skip <= names.length'],
    ],
  },
  'node/follow/lists/lister.ts': {
    'Lister.#readUnknown': [
      ['A sound store would load the registers twice.', 'store.damage !== undefined ⟶ true'],
      ['Every read has a result here, as `isAnswered` has checked.', 'result?.outcome ⟶ result.outcome'],
      ['The same registers are read. Only the window for other reads changes.', 'unknown.filter(takesRoom) ⟶ unknown'],
    ],
    withUndecided: [
      [SHORTCUT, 'added.size === 0 ⟶ false'],
      ['No name occurs twice.', 'a.name < b.name ⟶ a.name <= b.name'],
    ],
  },
  'node/follow/peer-journal.ts': {
    'PeerJournal.follow': [
      [TYPE_ERROR, `'pull' ⟶ ""`],
      ['The page after the end has no registers, and so no values.', 'false ⟶ true'],
      ['Members always report the end in the page after it.', 'next === undefined ⟶ false', 'false ⟶ true'],
    ],
  },
  'node/follow/lists/peer-names.ts': {
    'PeerNames.#skipFollowed': [
      ['Without a position the commit is 0, and the list is not used.', '[] ⟶ ["Stryker was here"]'],
      [
        'At the same commit it would read a part of a page again, and check some names again.',
        'commit > this.#position.commit ⟶ commit >= this.#position.commit',
      ],
      [NOTHING_TO_DO, 'this.#undecided.length > 0 ⟶ true', 'this.#undecided.length > 0 ⟶ this.#undecided.length >= 0'],
    ],
    'PeerNames.#moveTo': [
      [NOTHING_TO_DO, 'undecided.length > 0 ⟶ true', 'undecided.length > 0 ⟶ undecided.length >= 0'],
    ],
  },
  'node/follow/retired-source.ts': {
    unretired: [[SHORTCUT, 'retired.size === 0 ⟶ false']],
  },
  'node/follow/source.ts': {
    peerSource: [
      [
        'It only affects the size of later pages, and the time to wait for them.',
        'clock.now() - askedMs ⟶ clock.now() + askedMs',
        '2 * attempt ⟶ 2 / attempt',
      ],
      ['Only the timer itself begins a further attempt, so it has fired.', 'clock.clearTimeout(timer); ⟶ ;'],
    ],
    answersAt: [[TYPE_ERROR, `'pull' ⟶ ""`]],
    countsIn: [
      [TYPE_ERROR, `'pull' ⟶ ""`],
      ['The page has no other register than the one that was asked for.', 'name === choice ⟶ true'],
    ],
  },
  'node/cluster/admission.ts': {
    'Admission.#admit': [
      ['The two epochs differ here.', 'epoch > store.identity.epoch ⟶ epoch >= store.identity.epoch'],
      ['A peer that was heard has a record.', 'peer.record?.session ⟶ peer.record.session'],
    ],
  },
  'node/cluster/change/transfer-search.ts': {
    'TransferSearch.run': [
      [
        'The comparison would name the laggard later, when the pages under way have come.',
        'this.laggard === undefined ⟶ true',
      ],
    ],
    'TransferSearch.#readJournal': [[SHORTCUT, 'others.length === 0 ⟶ false']],
    'TransferSearch.#charge': [
      ['Each store has its marks.', 'marks[at]?.has ⟶ marks[at].has'],
      ['It moves the limit for a lagging store by one byte.', 'lacking.room < 0 ⟶ lacking.room <= 0'],
    ],
  },
  'node/cluster/change/epoch-registers.ts': {
    'EpochRegisters.#writePart': [[TYPE_ERROR, `'pulled' ⟶ ""`]],
    'EpochRegisters.#saveParts': [
      [
        'Only registers with an accepted proposal are carried over.',
        'accepted === null ⟶ false',
        '[] ⟶ ["Stryker was here"]',
      ],
    ],
  },
  'node/cluster/change/entering.ts': {
    enterEpoch: [
      [TYPE_ERROR, '[] ⟶ ["Stryker was here"]'],
      [
        'At the same commit it would forget a further position, so that a part of the journal is read again.',
        'commit > followedBy(store, { member, storeId }) ⟶ commit >= followedBy(store, { member, storeId })',
      ],
    ],
  },
  'node/cluster/change/reconfiguration.ts': {
    'Reconfiguration.onDecided': [
      [
        'It only decides when a coordinator gives way. Paxos chooses one epoch however many go on.',
        'this.#coordinator.isOvertakenBy(name) ⟶ false',
        `{ type: 'OVERTAKEN' } ⟶ {}`,
        `'OVERTAKEN' ⟶ ""`,
      ],
    ],
    'Reconfiguration.#copyPage': [
      [
        'It is only the wording of a line in the log.',
        `'a damaged block of its own store is in the way. It tries the other members of that epoch.' ⟶ ""`,
      ],
      [
        'The donor is dropped either way; it would be logged more often.',
        'this.#donors.drop(donor) && !step.signal.aborted ⟶ this.#donors.drop(donor) || !step.signal.aborted',
      ],
    ],
  },
  'node/cluster/change/state-transfer.ts': {
    'StateTransfer.step': [[EMPTY_ROUND, 'this.#replaced < this.#votes.length ⟶ this.#replaced <= this.#votes.length']],
    'StateTransfer.choice': [[DECIDED_HOLDS, 'held.accepted !== null ⟶ true']],
    'StateTransfer.#adopt': [
      [EMPTY_ROUND, 'from < all.length ⟶ from <= all.length'],
      [NOTHING_TO_DO, 'names.length === 0 ⟶ false'],
    ],
  },
  'node/cluster/leadership/floor-raiser.ts': {
    'FloorRaiser.startFastPath': [[BY_MACHINE, 'this.#attempt !== undefined ⟶ true']],
  },
  'node/retire/entry-draft.ts': {
    'EntryDraft.#isStrict': [[NARROWS, "request.kind === 'time' ⟶ true"]],
    'EntryDraft.#rulesOf': [
      [
        'The compiler rejects it, and the added mark would be NaN, which changes nothing.',
        `request.kind !== 'keep' ⟶ false`,
      ],
    ],
  },
  'node/retire/retirer.ts': {
    'Retirer.#add': [['A request that was answered is not answered again.', "typeof verdict === 'boolean' ⟶ true"]],
    'Retirer.#decideSome': [
      [
        'It only affects the pause before the next attempt.',
        'false ⟶ true',
        'true ⟶ false',
        'attempt += 1 ⟶ attempt -= 1',
      ],
      [
        'The requests that still wait would be taken up again, and wait for a majority then.',
        'accepted.some((request) => this.#waiting.has(request)) ⟶ accepted.every(request => this.#waiting.has(request))',
      ],
    ],
  },
  'node/retire/rule-log.ts': {
    'RuleLog.catchUp': [
      [
        'A voter of this epoch always reports the end of its journal, with the time.',
        'end?.timeMs ⟶ end.timeMs',
        '[] ⟶ ["Stryker was here"]',
      ],
    ],
    'RuleLog.#ask': [
      [
        'A member whose store is unknown would be asked, and count as gone.',
        'storeId === undefined ⟶ false',
        '[] ⟶ ["Stryker was here"]',
      ],
    ],
  },
  'store/journal/scanner.ts': {
    'Scanner.pass': [
      [
        'The position would be saved one step later.',
        'clock.now() - saved.atMs >= SAVE_AGAIN_MS ⟶ clock.now() - saved.atMs > SAVE_AGAIN_MS',
      ],
    ],
  },
  'store/restored-registers.ts': {
    fillStore: [['Adding no entries saves nothing.', 'from < log.length ⟶ from <= log.length']],
    add: [
      ['A decided register always has a proposal.', 'known.accepted !== null ⟶ true'],
      [
        'The epoch of a decision never counts, so forgetting it only saves memory.',
        'decided ⟶ false',
        'epochs.delete(name); ⟶ ;',
      ],
    ],
    replaces: [
      ['A register without a proposal has no epoch, so every epoch is later.', 'known.accepted === null ⟶ false'],
    ],
  },
  'store/sqlite-store.ts': {
    'SqliteStore.load': [['Only the other effect is compared.', `'ends the store' ⟶ ""`]],
  },
};
