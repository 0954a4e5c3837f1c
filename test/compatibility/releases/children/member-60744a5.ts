// A service that embeds a member, and the doubles of its tests, written for the release with epochs.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { createRegisters } from 'stele';
import {
  AnswerTooLargeError,
  BadInputError,
  type Check,
  ConnectionClosedError,
  createNode,
  DriverMissingError,
  type Health,
  initStore,
  type Listener,
  type MemberEvent,
  type MemberState,
  type MemberStatus,
  NatsUnfitError,
  type NodeOptions,
  NoStoreError,
  NotAdmittedError,
  type PeerStatus,
  PrefixTakenError,
  ProtocolBrokenError,
  RefusedError,
  ServiceStoppedError,
  type Settings,
  SteleError,
  type SteleNode,
  StoreCorruptError,
  StoreExistsError,
  StoreFailedError,
  StoreLockedError,
  StoreVersionError,
  UnavailableError,
  UnknownOutcomeError,
  ValueError,
  type ValueIssue,
  WaitTimeoutError,
} from 'stele/node';

const nats = await connect({
  servers: process.env.STELE_NATS ?? 'nats://127.0.0.1:4222',
  maxReconnectAttempts: -1,
  ignoreAuthErrorAbort: true,
});
const dataDir = process.env.STELE_DATA ?? '.stele/n1';

const codeOf = (error: unknown): string => (SteleError.is(error) ? `${error.code} ${error.isRetryable}` : 'none');
console.log(await createNode({ nats, dataDir }).catch((error: unknown) => [codeOf(error), NoStoreError.is(error)]));
const { storeId } = await initStore({ dataDir, member: 'n1', members: ['n1'], cluster: 'embedded' });
console.log(await initStore({ dataDir, member: 'n1', members: ['n1'] }).catch(codeOf));

const tuned: Partial<Settings> = { heartbeatMs: 500, peerSilentMs: 2_000, operationTimeoutMs: 3_000 };
const options: NodeOptions = { nats, dataDir, prefix: 'embedded', settings: { ...tuned, lingerMs: undefined } };
console.log(await createNode({ ...options, settings: { heartbeatMs: 0 } }).catch(codeOf));
const node: SteleNode = await createNode(options);

/** Names every event. The compiler finds one that is forgotten. */
function nameOf(event: MemberEvent): string {
  switch (event.type) {
    case 'state':
      return `state ${event.state} ${event.reason ?? ''}`.trim();
    case 'asked':
      return `asked ${event.requests.map(({ type, name }) => `${type} ${name}`)}`;
    case 'opening':
      return `opening ${event.opening.writes.map(({ name, proposal }) => `${name} ${proposal.opId}`)}`;
    case 'answered':
      return `answered ${event.to} ${event.replies.map(({ type, name }) => `${type} ${name}`)}`;
    case 'committed':
      return `committed ${event.registers} ${event.tookMs >= 0}`;
    case 'overloaded':
      return `overloaded ${event.requests}`;
    case 'decided':
      return `decided ${event.name} ${event.decision.ballot.round} ${event.decision.proposal.value.length}`;
    case 'proposed':
      return `proposed ${event.isOpening} ${event.outcomes.map(({ phase, name }) => `${phase} ${name}`)}`;
    case 'charge':
      return `charge ${event.takesWrites}`;
    case 'peer-up':
      return `up ${event.member} ${event.incarnation}`;
    case 'welcomed':
      return `welcomed ${event.by} ${event.tookMs}`;
    case 'peer-down':
      return `down ${event.member} ${event.silentMs}`;
    case 'trouble':
      return `trouble ${event.what} ${event.runbook}`;
    case 'clash':
      return `clash ${event.clash}`;
    case 'peer-refused':
      return `refused ${event.member} ${event.refusal}`;
  }
}
const heard: string[] = [];
const listener: Listener = (event) => void heard.push(nameOf(event));
const unsubscribe = node.subscribe(listener);

const isReady = ({ ready }: Health): boolean => ready.every(({ isOk }: Check) => isOk);
while (!isReady(node.health())) await sleep(20);
const registers = createRegisters(nats, { prefix: 'embedded' });
console.log((await registers.write('orders.17', 'alice', { opId: 'order-17' })).outcome);

function show({ cluster, member, members, epoch, state, takesWrites, incarnation, ...rest }: MemberStatus): unknown[] {
  const { registers: held, commits, pending, settings, clash, behindMs, peers } = rest;
  const counts = [held, commits > 0, pending, clash, behindMs === null || behindMs >= 0];
  const silent = peers.filter(({ up, silentMs }: PeerStatus) => !up && silentMs !== null);
  const isSame = rest.storeId === storeId;
  return [cluster, member, members, epoch, state, takesWrites, incarnation, isSame, settings, ...counts, silent];
}
console.log(JSON.stringify(show(node.status())));
console.log(node.health().live.map(({ name, isOk }) => `${name} ${isOk}`)[0]);
console.log(/^stele_registers\S* 1$/m.test(await node.metrics()));

await node.drain();
await node.done;
unsubscribe();
const last: MemberState = node.status().state;
console.log(last, heard[0], heard.includes('state serving'), heard.includes('opening orders.17 order-17'));
console.log(
  heard.some((name) => name.startsWith('decided orders.17 0 ')),
  heard.at(-1),
);

/** An error that the service's tests throw in place of the member's. */
class DiskGone extends StoreFailedError {
  constructor() {
    super('The disk is gone.', new Error('EIO'));
  }
}
const cause = new Error('why');
const issues: ValueIssue[] = [{ message: 'no number', path: ['total'] }];
const errors: SteleError[] = [
  new DiskGone(),
  new AnswerTooLargeError('lost', 'op-1', 'too large'),
  new BadInputError('bad', cause, issues),
  new ConnectionClosedError('closed', cause),
  new DriverMissingError('no driver'),
  new NatsUnfitError('no headers'),
  new NoStoreError('no store'),
  new NotAdmittedError('old-copy', 'an old copy'),
  new PrefixTakenError('taken'),
  new ProtocolBrokenError('broken'),
  new RefusedError(503, 'later', cause, true),
  new ServiceStoppedError('stopped', cause),
  new StoreCorruptError('damaged'),
  new StoreExistsError('exists'),
  new StoreLockedError('locked'),
  new StoreVersionError('later version'),
  new UnavailableError('unavailable', cause),
  new UnknownOutcomeError('op-1', 'unknown', cause),
  new ValueError('orders.17', new Uint8Array(2), issues, 'no order'),
  new WaitTimeoutError('orders.17', 100),
];
for (const error of errors) {
  const { name, code, isRetryable, message } = error;
  console.log(name, code, isRetryable, error instanceof WaitTimeoutError || message, error.cause === cause);
}
console.log(errors.flatMap((error) => (NotAdmittedError.is(error) ? [error.refusal] : [])));

/** What the service's tests put in the place of the member. */
const status: MemberStatus = {
  ...{ cluster: 'stele', member: 'n1', members: ['n1'], epoch: 0, state: 'serving', takesWrites: true },
  ...{ incarnation: 1, storeId: 's', registers: 0, commits: 0, pending: 0, settings: {}, clash: null },
  ...{ behindMs: 0, peers: [] },
};
const double: SteleNode = {
  status: () => status,
  health: () => ({ live: [], ready: [{ name: 'nats', isOk: false, found: 'not connected' }] }),
  metrics: async () => '',
  subscribe: (hear) => {
    hear({ type: 'charge', takesWrites: true });
    return () => undefined;
  },
  drain: async () => undefined,
  done: Promise.resolve(),
};
double.subscribe((event) => console.log(nameOf(event), double.status().state, isReady(double.health())));
await nats.close();
