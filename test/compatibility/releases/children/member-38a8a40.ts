// A service that embeds a member, and its tests' errors, written for the first release.
import { once } from 'node:events';
import { connect } from 'nats';
import {
  BadInputError,
  createNode,
  initStore,
  type Listener,
  type MemberStatus,
  NoStoreError,
  NotAdmittedError,
  RefusedError,
  ServiceStoppedError,
  type Settings,
  SteleError,
  StoreCorruptError,
  StoreExistsError,
  StoreFailedError,
  StoreLockedError,
  StoreVersionError,
  UnavailableError,
  UnknownOutcomeError,
} from 'stele/node';

const nats = await connect({ servers: process.env.STELE_NATS ?? 'nats://127.0.0.1:4222', maxReconnectAttempts: -1 });
const dataDir = process.env.STELE_DATA ?? '.stele/n1';
await initStore({ dataDir, member: 'n1', members: ['n1'] });

const settings: Partial<Settings> = { operationTimeoutMs: 2_000, handoverTimeoutMs: 500, decideDelayMs: 50 };
const node = await createNode({ nats, dataDir, settings });
const serving = new EventTarget();
const listener: Listener = (event) => {
  if (event.type === 'state' && event.state === 'serving') serving.dispatchEvent(new Event('serving'));
};
const isServing = once(serving, 'serving');
node.subscribe(listener);
await isServing;
const show = ({ cluster, member, members, state, peers }: MemberStatus) => [cluster, member, members, state, peers];
console.log(JSON.stringify(show(node.status())));
await node.drain();
await node.done;
console.log(node.status().state);

/** Errors that the service's tests throw in place of the member's. */
class Refused extends NotAdmittedError {
  constructor() {
    super('Nobody listens to n1.');
  }
}
const cause = new Error('why');
const errors: SteleError[] = [
  new Refused(),
  new BadInputError('bad', cause),
  new NoStoreError('no store'),
  new NotAdmittedError('not admitted', cause),
  new RefusedError(503, 'later', cause),
  new ServiceStoppedError(cause),
  new StoreCorruptError('damaged'),
  new StoreExistsError('exists'),
  new StoreFailedError('failed', cause),
  new StoreLockedError('locked'),
  new StoreVersionError('another version'),
  new UnavailableError('unavailable', cause),
  new UnknownOutcomeError('op-1', 'unknown', cause),
];
for (const error of errors) {
  const { name, code, message } = error;
  console.log(name, code, message.includes('why') || message, error.cause === cause, error instanceof SteleError);
}
await nats.close();
