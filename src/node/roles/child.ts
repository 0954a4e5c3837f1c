import type { AnyActorLogic, EventObject } from 'xstate';

/** A machine that lives as long as its member. */
export class Child<Event extends EventObject = EventObject> {
  /** Its name in the member's actor system. */
  readonly id: string;
  readonly logic: AnyActorLogic;
  readonly input: unknown;
  #actor: { send(event: EventObject): unknown } | undefined;

  constructor(id: string, logic: AnyActorLogic, input: unknown) {
    this.id = id;
    this.logic = logic;
    this.input = input;
  }

  /** Called once the machine runs. */
  attach(actor: { send(event: EventObject): unknown }): void {
    this.#actor = actor;
  }

  send(event: Event): void {
    this.#actor?.send(event);
  }
}
