import type { Group } from '../../common/contract/group.ts';
import { createOpIds } from '../../common/contract/op-ids.ts';
import type { RetireResult } from '../../common/contract/retirement.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import { sharedNow } from '../../common/formats/trace.ts';
import { VERSION } from '../../common/version.ts';
import type { QueueCheck } from '../nats/queue-check.ts';
import type { QueueWeight } from '../nats/queue-weight.ts';
import { KeptService } from '../nats/service/kept-service.ts';
import { doubtingRefusals } from '../nats/service/refusal-in-doubt.ts';
import { serveChanges, serveRetiring, serveTrace } from '../nats/tools.ts';
import type { MemberMetrics } from '../observe/metrics.ts';
import type { Tracer } from '../observe/tracer.ts';
import type { RosterKeeper } from '../retire/roster-keeper.ts';
import { Subscriptions } from '../subscriptions.ts';
import type { Wiring } from './wiring.ts';

interface ServiceParts {
  readonly group: Group | undefined;
  readonly tracer: Tracer;
  readonly metrics: MemberMetrics;
  readonly queueCheck: QueueCheck;
  readonly queueWeight: QueueWeight;
  readonly roster: RosterKeeper;
}

/** The parts that answer the clients and the tools of a member. */
export interface WiredService {
  readonly subscriptions: Subscriptions;
  /** Starts to take requests, when the member first serves. */
  readonly open: () => void;
  /** See `KeptService.stop`. */
  readonly stop: () => Promise<void>;
}

export async function wireService(
  { member, nats, store, clock, settings, isObserver, endings, onFailure }: Wiring,
  { group, tracer, metrics, queueCheck, queueWeight, roster }: ServiceParts,
): Promise<WiredService> {
  const { connection, prefix } = nats;
  const tools = { connection, subjects: subjectsOf(prefix), queueWeight, group, onFailure };
  endings.push(serveTrace(tools, tracer, (samples) => metrics.reportOf(samples, sharedNow())));
  const service = await KeptService.start({
    ...nats,
    member,
    group,
    clock,
    tracer,
    isObserver,
    settings,
    queueWeight,
    hasDuplicates: () => queueCheck.hasDuplicates,
    newOpId: createOpIds(),
    version: VERSION,
    counterOf: metrics.requests.counterOf,
    onFailure,
    onRefused: (error) => member.current.abort(error),
  });
  const subscriptions = new Subscriptions(service, () =>
    // A connection that is closing ends the member anyway.
    connection.isClosed() || connection.isDraining()
      ? undefined
      : serveRetiring(tools, (rule, done) =>
          member.retire(rule, queueCheck.hasDuplicates && !rule.isDryRun ? doubtingRefusals<RetireResult>(done) : done),
        ),
  );
  const stop = () => service.stop();
  endings.push(
    () => service.abandon(),
    stop,
    () => subscriptions.set('takesRules', false),
  );
  const open = () => {
    service.open();
    endings.push(serveChanges(tools, store.identity.member, member, roster));
    if (!isObserver) subscriptions.set('takesRules', true);
  };
  return { subscriptions, open, stop };
}
