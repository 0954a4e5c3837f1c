interface Service {
  takeWrites(takes: boolean): void;
  takeReads(takes: boolean): void;
}

/** Everything that decides which requests of clients a member subscribes to. */
interface Reasons {
  isLeader: boolean;
  takesRegionWrites: boolean;
  /** False while it copies from a later epoch. */
  takesReads: boolean;
  /** True from when a voter first serves until it ends. */
  takesRules: boolean;
  /** Whether it cannot serve, and another member can. */
  isWithdrawn: boolean;
}

/** Keeps the subscriptions of a member in the queue group in line with its state. */
export class Subscriptions {
  readonly #service: Service;
  readonly #serveRules: () => (() => void) | undefined;
  readonly #reasons: Reasons = {
    isLeader: false,
    takesRegionWrites: false,
    takesReads: true,
    takesRules: false,
    isWithdrawn: false,
  };
  #stopRules: (() => void) | undefined;

  /** @param serveRules subscribes to requests to retire, and returns a function that unsubscribes. */
  constructor(service: Service, serveRules: () => (() => void) | undefined) {
    this.#service = service;
    this.#serveRules = serveRules;
  }

  set(reason: keyof Reasons, holds: boolean): void {
    if (this.#reasons[reason] === holds) return;
    this.#reasons[reason] = holds;
    const { isLeader, takesRegionWrites, takesReads, takesRules, isWithdrawn } = this.#reasons;
    this.#service.takeWrites((isLeader || takesRegionWrites) && !isWithdrawn);
    this.#service.takeReads(takesReads && !isWithdrawn);
    if (takesRules && !isWithdrawn) this.#stopRules ??= this.#serveRules();
    else {
      this.#stopRules?.();
      this.#stopRules = undefined;
    }
  }
}
