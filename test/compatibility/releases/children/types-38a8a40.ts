// The types of the first release, as a program could use them.
import type { Registers, WatchedDecision } from 'stele';
import type { Settings } from 'stele/node';

const settings: Settings = {
  valueBytesMax: 100,
  pendingOperationsMax: 100,
  pendingBytesMax: 100,
  operationTimeoutMs: 100,
  phaseTimeoutMs: 100,
  newsDelayMs: 100,
  readGraceMs: 100,
  backoffMinMs: 100,
  backoffMaxMs: 100,
  batchRegistersMax: 100,
  batchBytesMax: 100,
  batchesInFlightMax: 100,
  openingsInFlightMax: 100,
  fullBatchesInFlightMax: 100,
  gatherDelayMs: 100,
  acceptorQueueMax: 100,
  heartbeatMs: 100,
  peerSilentMs: 100,
  drainTimeoutMs: 100,
  decisionsBytesMax: 100,
  handoverTimeoutMs: 100,
  handoversInFlightMax: 100,
  decideDelayMs: 100,
};
const patienceOf = ({ handoverTimeoutMs, phaseTimeoutMs }: Settings): number => handoverTimeoutMs + phaseTimeoutMs;

interface Stamped extends WatchedDecision {
  readonly seenMs: number;
}
export async function collect(registers: Registers, decisions: WatchedDecision[], stamps: Stamped[]): Promise<void> {
  for await (const decision of registers.watch('orders.>')) {
    decisions.push(decision);
  }
  for (const decision of decisions) stamps.push({ ...decision, seenMs: Date.now() });
}
console.log(patienceOf(settings));
