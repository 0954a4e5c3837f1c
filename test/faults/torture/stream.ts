import { NatsError, type StreamConfig } from 'nats';
import { decisionsStreamSettings } from '../../../src/common/contract/decisions-stream.ts';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import type { Seen } from '../simulation/history/history.ts';
import { mayBeRetired } from '../simulation/history/retirement.ts';
import { seenIn } from '../simulation/service/clients/proposals.ts';
import type { World } from './world.ts';

const NAME = 'register_decided';
const PROPERTY = 'the stream holds every decision, once';
const PREFIX = 'register.decided.';
/** JetStream's error for a message that was removed. */
const NO_MESSAGE = 10_037;
/** JetStream elects its leaders first, and again after faults. */
const READY_WITHIN_MS = 60_000;
/** Once faults stopped, members complete the stream within this time. */
const WHOLE_WITHIN_MS = 60_000;

/** Creates the stream of decisions, with a replica on each NATS server that has JetStream. */
export async function createStream(world: World): Promise<void> {
  const { observer, servers } = world.options;
  const replicas = servers.withJetStream.length;
  const settings = decisionsStreamSettings(subjectsOf(), replicas) as unknown as StreamConfig;
  const endMs = performance.now() + READY_WITHIN_MS;
  for (;;) {
    try {
      const manager = await observer.jetstreamManager();
      await manager.streams.add(settings);
      return world.say(`the stream of decisions has ${replicas} replicas`);
    } catch (error) {
      if (performance.now() > endMs) throw error;
      await world.wait(200);
    }
  }
}

/** Faults have stopped: the stream comes to hold each decided register of the history once, with its value, and no other. It may or may not hold those that a request may have retired. */
export async function checkStream(world: World, names: readonly string[]): Promise<void> {
  const decided = decidedIn(world, names);
  const endMs = performance.now() + WHOLE_WITHIN_MS;
  for (;;) {
    const found = await compare(world, decided).catch((error: unknown) => ({ wrong: [], missing: [String(error)] }));
    world.options.signal.throwIfAborted();
    const { wrong, missing } = found;
    if (wrong.length + missing.length === 0) {
      return world.say(`the stream holds ${decided.size} decisions, one message each`);
    }
    // Only retired registers leave the stream, so a message that is wrong stays wrong.
    if (wrong.length > 0 || performance.now() > endMs) {
      const detail = `${wrong.length} wrong messages, ${missing.length} missing: ${[...wrong, ...missing].slice(0, 5).join('; ')}`;
      return world.flag(PROPERTY, detail);
    }
    await world.wait(500);
  }
}

/** What the last reads of the history found. */
function decidedIn(world: World, names: readonly string[]): ReadonlyMap<string, Seen> {
  const wanted = new Set(names);
  const decided = new Map<string, Seen>();
  for (const { kind, outcome, register, seen } of world.options.recorder.calls) {
    if (kind === 'read' && outcome === 'decided' && seen !== undefined && wanted.has(register)) {
      decided.set(register, seen);
    }
  }
  return decided;
}

/** Reads the whole stream, message by message. */
async function compare(world: World, decided: ReadonlyMap<string, Seen>) {
  const manager = await world.options.observer.jetstreamManager();
  const { state } = await manager.streams.info(NAME);
  const { retirements } = world.options.recorder;
  const missing = new Set([...decided.keys()].filter((register) => !mayBeRetired(retirements, register)));
  const found = new Set<string>();
  const wrong: string[] = [];
  for (let seq = state.first_seq; seq <= state.last_seq; seq += 1) {
    const message = await manager.streams.getMessage(NAME, { seq }).catch(ifRemoved);
    if (message === undefined) continue;
    const register = message.subject.slice(PREFIX.length);
    // Other parts of an episode write registers of their own.
    if (!register.startsWith('t')) continue;
    // A register may have been retired before anybody read it.
    const isUnread = !decided.has(register) && mayBeRetired(retirements, register);
    if (!isUnread && decided.get(register)?.value !== seenIn(message.data).value)
      wrong.push(`${register} does not hold this`);
    else if (found.has(register)) wrong.push(`${register} is there twice`);
    found.add(register);
    missing.delete(register);
  }
  return { wrong, missing: [...missing] };
}

function ifRemoved(error: unknown): undefined {
  if (error instanceof NatsError && error.api_error?.err_code === NO_MESSAGE) return undefined;
  throw error;
}
