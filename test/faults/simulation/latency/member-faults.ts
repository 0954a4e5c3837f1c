import { sleep } from '../service/clients/sleep.ts';
import type { ServiceWorld } from '../service/service-world.ts';

/** Strikes a member, and returns a function that ends the fault. */
export type Fault = (world: ServiceWorld, member: string) => () => void;

export const pausing =
  (pauseMs: number, runMs: number): Fault =>
  ({ members }, name) => {
    const member = members.find((one) => one.name === name);
    let isOver = false;
    void (async () => {
      while (!isOver) {
        member?.freeze();
        await sleep(pauseMs);
        member?.start();
        await sleep(runMs * (0.9 + 0.2 * Math.random()));
      }
    })();
    return () => {
      isOver = true;
    };
  };

export const delayed =
  (roundTripMs: number): Fault =>
  ({ nats }, member) => {
    nats.linkOf(member).delayMs = roundTripMs / 2;
    return () => {
      nats.linkOf(member).delayMs = 0;
    };
  };

/** Loses the messages between a member and the others, in the given directions. Clients still reach it. */
export const cutOff =
  (...directions: readonly ('from it' | 'to it')[]): Fault =>
  ({ members, nats }, member) => {
    const isOther = (process: string) => process !== member && members.some(({ name }) => name === process);
    const isLost = (from: string, to: string) =>
      (directions.includes('from it') && from === member && isOther(to)) ||
      (directions.includes('to it') && to === member && isOther(from));
    nats.losses.add(isLost);
    return () => void nats.losses.delete(isLost);
  };
