/** A directory of `src/`. Its mutants are run against its own unit tests, which keeps each run short. */
export interface Part {
  /** The test files, as patterns below `test/`. */
  readonly tests: readonly string[];
  /** Those among them that are left out: they are slow, or about other code. */
  readonly without?: readonly string[];
  /** For each file, the functions and methods to mutate. Without it, all files are mutated as a whole. */
  readonly files?: Readonly<Record<string, readonly string[]>>;
}

/**
 * The code that is mutated: `protocol/`, and the functions elsewhere on which the argument of docs/internals/PROTOCOL.md rests.
 * Code that affects only speed or wording is left out.
 */
export const PARTS: Readonly<Record<string, Part>> = {
  protocol: { tests: ['protocol/*', 'contract/retirement'] },
  admin: {
    tests: ['admin/{checks,completeness,erasure-verdict,kinship,loss,verdict}'],
    files: {
      'change/checks.ts': ['mayChange', 'canChange', 'haveDisks'],
      'export/completeness.ts': ['holdAllDecisions'],
      'recovery/kinship.ts': [
        'areOfOneCluster',
        'knowsAll',
        'describeDifference',
        'differenceInEpoch',
        'differenceInHistory',
        'isBlank',
        'shareStore',
        'storesOf',
      ],
      'recovery/loss.ts': ['lossOf'],
      'stream/erasure-verdict.ts': ['streamProgressIn', 'doubtAboutAbsence', 'erasureVerdict'],
      'verify/verdict.ts': ['verdictOn', 'isKept', 'outcomeOf', 'findingIn', 'versionsIn', 'isChosen'],
    },
  },
  core: {
    tests: ['core/**/*'],
    without: ['core/flow/{backlog,batch-*,distance,deadlines}'],
    files: {
      'acceptor/acceptor.ts': [
        'Acceptor.#answerUntouched',
        'Acceptor.askOpening',
        'Acceptor.raiseFloor',
        'Acceptor.floor',
        'Acceptor.seal',
        'Acceptor.#seal',
        'Acceptor.stopVoting',
        'Acceptor.take',
        'Acceptor.applyAndSave',
        'Acceptor.#save',
        'Acceptor.reply',
        'Acceptor.#respond',
        'Acceptor.#decide',
        'Acceptor.#apply',
        'namesIn',
      ],
      'ask-peers.ts': ['askPeers', 'askPeer', 'counts'],
      'learner.ts': [
        'Learner.learn',
        'Learner.onSaved',
        'Learner.onChosenNotice',
        'Learner.onVote',
        'Learner.#onChosen',
        'Learner.onOwnChosen',
      ],
      'messenger.ts': ['Messenger.askOpening', 'Messenger.shareVote'],
      'passed-writes.ts': ['takePassedWrites'],
      'proposer/forwarder.ts': ['Forwarder.open', 'Forwarder.#runBatch', 'Forwarder.#learn'],
      'proposer/opening-series.ts': ['OpeningSeries.next'],
      'proposer/proposer.ts': [
        'Proposer.open',
        'Proposer.floor',
        'Proposer.noteFloor',
        'Proposer.newFloor',
        'Proposer.openAt',
        'Proposer.stopOpening',
        'Proposer.#liveSeries',
        'Proposer.#mayPropose',
        'Proposer.stop',
        'Proposer.#openBatch',
        'Proposer.#selectOpenable',
        'Proposer.#continueFrom',
        'Proposer.#runOpening',
        'Proposer.#proposeBatch',
      ],
      'reader/reader.ts': [
        'QuorumReader.read',
        'QuorumReader.#startRead',
        'QuorumReader.#lookUp',
        'QuorumReader.#inquire',
        'QuorumReader.#answerFromStore',
        'QuorumReader.#onFindings',
        'resultOf',
      ],
      'requests.ts': ['Requests.#ifRetired', 'Requests.#outcomeOf', 'Requests.#resultWithoutDecision'],
      'proposer/round-batch.ts': ['RoundBatch.accept', 'RoundBatch.#count', 'RoundBatch.#takesVotes'],
      'proposer/tasks.ts': ['Tasks.#join', 'Tasks.#onUndecided', 'Tasks.#answerEmpty'],
    },
  },
  follow: {
    tests: ['follow/**/*'],
    files: {
      'copy.ts': ['copyFlagged', 'copyByReads'],
      'floor-journals.ts': ['FloorJournals.readUpTo', 'FloorJournals.#read', 'FloorJournals.#giveStates'],
      'follower.ts': [
        'JournalFollower.settledCommit',
        'JournalFollower.pages',
        'JournalFollower.step',
        'JournalFollower.recheckUndecided',
        'JournalFollower.#readSome',
        'JournalFollower.#settle',
      ],
      'journal-pages.ts': [
        'JournalPages.pull',
        'JournalPages.read',
        'JournalPages.#answer',
        'JournalPages.#fill',
        'JournalPages.#load',
      ],
      'lists/list-barrier.ts': ['ListBarrier.#readMajority', 'ListBarrier.#namesOf'],
      'lists/lister.ts': ['Lister.#readUnknown', 'isAnswered', 'withUndecided'],
      'peer-journal.ts': ['PeerJournal.constructor', 'PeerJournal.follow'],
      'lists/peer-names.ts': [
        'PeerNames.readToEnd',
        'PeerNames.#pass',
        'PeerNames.#skipFollowed',
        'PeerNames.#moveTo',
        'PeerNames.#lacking',
      ],
      'lists/serving-peers.ts': ['ServingPeers.hear'],
      'retired-source.ts': ['withRulesFirst', 'unretired'],
      'saved-position.ts': ['SavedPosition.start', 'SavedPosition.of', 'SavedPosition.save'],
      'source.ts': ['isSetback', 'heldAt', 'answersAt', 'countsIn', 'since', 'followedBy', 'followsOf', 'peerSource'],
    },
  },
  members: {
    tests: ['members/**/*'],
    without: [
      'members/presence',
      'members/charge/in-charge*',
      'members/change/{behind,changes,slow-member,state-transfer}',
    ],
    files: {
      'admission.ts': [
        'Admission.consider',
        'Admission.#admit',
        'Admission.#remember',
        'Admission.#judge',
        'Admission.#judgeEarlier',
      ],
      'change/carryover.ts': [
        'CarryoverSearch.run',
        'CarryoverSearch.#readJournal',
        'CarryoverSearch.#examine',
        'CarryoverSearch.#fetch',
        'CarryoverSearch.#charge',
        'CarryoverSearch.#add',
      ],
      'change/coordinator.ts': [
        'Coordinator.collect',
        'Coordinator.choose',
        'Coordinator.#journalOf',
        'Coordinator.#isEnough',
      ],
      'change/entering.ts': ['enterEpoch'],
      'change/epoch-registers.ts': ['EpochRegisters.#writePart', 'EpochRegisters.saveCarryover'],
      'known-peers.ts': [
        'KnownPeers.trusts',
        'KnownPeers.noteSender',
        'KnownPeers.#peerAdmittedAs',
        'KnownPeers.#noteMessage',
        'hasRecord',
      ],
      'peers.ts': ['Peers.#join', 'Peers.#listenersNeeded', 'Peers.#hello'],
      'change/reconfiguration.ts': [
        'Reconfiguration.onSeal',
        'Reconfiguration.onDecided',
        'Reconfiguration.saveCarryover',
        'Reconfiguration.copy',
        'Reconfiguration.enter',
        'Reconfiguration.#copyPage',
        'Reconfiguration.#enter',
      ],
      'change/step.ts': ['fromStep'],
      'change/seals.ts': ['Seals.ask', 'Seals.#note'],
      'change/state-transfer.ts': [
        'StateTransfer.isFrom',
        'StateTransfer.step',
        'StateTransfer.choice',
        'StateTransfer.#undecided',
        'StateTransfer.#adopt',
      ],
      'charge/floor-raiser.ts': [
        'FloorRaiser.raise',
        'FloorRaiser.open',
        'FloorRaiser.abandon',
        'FloorRaiser.#ask',
        'FloorRaiser.#onReport',
        'FloorRaiser.#read',
      ],
    },
  },
  node: {
    tests: ['node/{router*,journals}'],
    files: {
      'journals.ts': ['Journals.sourceOf', 'Journals.admittedSourceOf', 'Journals.#peerSource', 'Journals.#sourceAt'],
      'router.ts': ['Router.#mayAnswer', 'Router.#onRaise', 'Router.#onOpening'],
    },
  },
  retire: {
    tests: ['retire/*'],
    without: ['retire/retirer'],
    files: {
      'entry-draft.ts': ['EntryDraft.add', 'EntryDraft.#rulesOf', 'EntryDraft.#isStrict', 'EntryDraft.#changes'],
      'mark-mover.ts': ['MarkMover.#marks'],
      'retirer.ts': ['Retirer.#decideSome', 'Retirer.#add', 'Retirer.#settle'],
      'rule-log.ts': [
        'RuleLog.earlierMember',
        'RuleLog.catchUp',
        'RuleLog.isApplied',
        'RuleLog.append',
        'RuleLog.#ask',
      ],
    },
  },
  store: {
    tests: ['store/{restored-registers,scanner}', 'faults/doubles/store/damage'],
    files: {
      'journal/scanner.ts': ['Scanner.hasWork', 'Scanner.note', 'Scanner.onFailure', 'Scanner.pass'],
      'restored-registers.ts': ['fillStore', 'logOf', 'numberOf', 'add', 'replaces'],
      'sqlite-store.ts': ['SqliteStore.load', 'SqliteStore.loadForCopy'],
    },
  },
};
