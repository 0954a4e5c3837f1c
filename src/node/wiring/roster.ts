import type { Msg } from 'nats';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import { runbookOf } from '../../common/contract/runbook.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import { ROSTER_REPORT } from '../../common/formats/roster.ts';
import { send } from '../../common/nats-libraries/sending.ts';
import { Lifetime } from '../../common/timing/lifetime.ts';
import { receiveOn } from '../nats/connection.ts';
import { RosterKeeper, type RosterParts } from '../retire/roster-keeper.ts';
import type { OverwritesFile } from '../stream/overwrite-record.ts';
import type { Wiring } from './wiring.ts';

interface Surroundings extends Pick<RosterParts, 'erasedInStream'> {
  /** Undefined for a member without a directory. */
  readonly file: RosterParts['file'] | undefined;
  readonly overwrites: OverwritesFile;
  readonly wallClock: (() => number) | undefined;
}

const NO_FILE = { write: async () => undefined };

/** Connects the roster of a process to its file, and to the rosters of the others. */
export function wireRoster(
  { member, nats, store, clock, isObserver, endings, onFailure }: Wiring,
  { file = NO_FILE, overwrites, wallClock = Date.now, erasedInStream }: Surroundings,
): RosterKeeper {
  const { connection, prefix } = nats;
  const { rosterOf, senderIn } = subjectsOf(prefix);
  const lifetime = new Lifetime(clock, onFailure);
  const keeper = new RosterKeeper({
    store,
    file,
    lifetime,
    wallClock,
    isObserver,
    erasedInStream,
    hasUnconfirmed: () =>
      overwrites.read().then(
        (saved) => saved !== undefined && saved.sequences.length > 0,
        () => true,
      ),
    // A report that is not sent is a lost one, and the next has all of it.
    publish: (report) => void send(connection, rosterOf(store.identity.member), JSON.stringify(report)),
    listen: () => {
      const subscription = receiveOn(connection, rosterOf('*'), receive, onFailure);
      lifetime.onEnd(() => subscription.unsubscribe());
    },
    onUnreadable: (what) => member.reportLasting(what, 'roster'),
    onTrouble: (what) => member.report(what, runbookOf('roster')),
  });
  const receive = ({ subject, data }: Msg) => {
    const report = ROSTER_REPORT.safeParse(jsonIn(data)).data;
    if (report !== undefined) keeper.onReport(senderIn(subject), report);
  };
  member.listeners.on('committed', () => keeper.wake());
  endings.push(() => {
    lifetime.end();
    keeper.report();
    return keeper.settled();
  });
  return keeper;
}
