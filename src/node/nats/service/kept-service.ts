import { ServiceStoppedError, type SteleError } from '../../../common/contract/errors.ts';
import { subjectsOf } from '../../../common/contract/subjects.ts';
import { followStatus } from '../../../common/nats-libraries/connection-status.ts';
import { deniedIn, natsFaultOf } from '../../../common/nats-libraries/nats-errors.ts';
import type { Clock } from '../../../common/ports.ts';
import { asError } from '../../../common/thrown.ts';
import { type Cancel, Lifetime } from '../../../common/timing/lifetime.ts';
import { describeNeeds } from '../denials.ts';
import { type RegisterService, type RegisterServiceOptions, startRegisterService } from './service.ts';

export interface KeptServiceOptions extends RegisterServiceOptions {
  readonly clock: Clock;
  /** Called if NATS ended the service right after its start, so that the member cannot be reached. */
  readonly onRefused: (error: SteleError) => void;
}

/** A service that ends within this time never had the permission. NATS reports that within a round trip. */
const BEGINNING_MS = 5_000;
const START_AGAIN_MS = 2_000;

/**
 * Keeps the service of a member running: it restarts the service whenever NATS ends it. A service
 * ends as soon as one of its subscriptions is denied, and a mistake in the permissions of a running
 * cluster must not end all of its members.
 */
export class KeptService {
  readonly #options: KeptServiceOptions;
  readonly #lifetime: Lifetime;
  #service: RegisterService | undefined;
  #beganMs = 0;
  #hasLasted = false;
  #isOpen = false;
  #takesWrites = false;
  #takesReads = true;
  #cancelStart: Cancel = () => undefined;

  private constructor(options: KeptServiceOptions) {
    this.#options = options;
    this.#lifetime = new Lifetime(options.clock, (error) => this.#onStopped(asError(error)));
  }

  static async start(options: KeptServiceOptions): Promise<KeptService> {
    const kept = new KeptService(options);
    await kept.#start();
    kept.#follow();
    return kept;
  }

  /** Starts to take requests. See `RegisterService`. */
  open(): void {
    this.#isOpen = true;
    this.#openNow();
  }

  /** Starts or stops taking writes. See `RegisterService`. */
  takeWrites(takes: boolean): void {
    this.#takesWrites = takes;
    if (this.#isOpen) this.#begin((service) => service.takeWrites(takes));
  }

  /** Stops taking reads, or takes them again. See `RegisterService`. */
  takeReads(takes: boolean): void {
    if (takes === this.#takesReads) return;
    this.#takesReads = takes;
    if (this.#isOpen) this.#begin((service) => service.takeReads(takes));
  }

  /** Stops taking requests. Resolves once all earlier ones are answered. */
  async stop(): Promise<void> {
    this.#lifetime.end();
    await this.#service?.stop();
  }

  /** See `RegisterService`. */
  abandon(): void {
    this.#service?.abandon();
  }

  async #start(): Promise<void> {
    const service = await startRegisterService(this.#options);
    this.#service = service;
    this.#beganMs = this.#options.clock.now();
    void service.stopped.then((cause) => {
      if (this.#service === service) this.#onStopped(cause);
    });
    if (this.#lifetime.hasEnded) await service.stop();
    else if (this.#isOpen) this.#openNow();
  }

  #openNow(): void {
    this.#begin((service) => {
      service.takeWrites(this.#takesWrites);
      service.takeReads(this.#takesReads);
      service.open();
    });
  }

  #begin(take: (service: RegisterService) => void): void {
    // A service that has run for a while is kept, even if a later subscription is denied.
    if (!this.#lasts()) this.#beganMs = this.#options.clock.now();
    try {
      if (this.#service !== undefined) take(this.#service);
    } catch (error) {
      // A connection that is closing ends the member anyway.
      if (natsFaultOf(error) !== 'closed') throw error;
    }
  }

  /**
   * Restarts the service if a changed permission removed one of its subscriptions. The server reports that on the
   * connection, but the library does not relate the report to the subscription of a queue group, so the service would
   * stay without it.
   */
  #follow(): void {
    const { connection, prefix, member } = this.#options;
    const { isOwn, isInternal, statusOf } = subjectsOf(prefix);
    const isOfService = (subject: string) =>
      (isOwn(subject) && !isInternal(subject)) || subject === statusOf(member.status().member);
    const unfollow = followStatus(connection, (status) => {
      const denied = status.type === 'error' ? deniedIn(status) : undefined;
      if (denied?.operation === 'subscribe' && isOfService(denied.subject)) this.#onDenied();
    });
    this.#lifetime.onEnd(unfollow);
  }

  /** A young service has only just asked for the subscription, and ends by itself. */
  #onDenied(): void {
    const lost = this.#service;
    if (lost === undefined || this.#lifetime.hasEnded || !this.#lasts()) return;
    this.#service = undefined;
    void lost.stop();
    this.#startAgain();
  }

  #lasts(): boolean {
    this.#hasLasted ||= this.#options.clock.now() - this.#beganMs > BEGINNING_MS;
    return this.#hasLasted;
  }

  #onStopped(cause: Error | null): void {
    const { connection, prefix, member, isObserver, onRefused, onFailure } = this.#options;
    if (cause === null || this.#lifetime.hasEnded || connection.isClosed() || connection.isDraining()) return;
    this.#service = undefined;
    if (!this.#lasts()) {
      const needed = describeNeeds(member.status().member, prefix, isObserver);
      onRefused(
        new ServiceStoppedError(
          `NATS ended the service of this member (${cause.message}), so it stops; nothing that was decided is lost. A member must be able to ${needed}.`,
          cause,
        ),
      );
      return;
    }
    // Denied operations are reported elsewhere, with their consequences.
    if (natsFaultOf(cause) !== 'permissions') onFailure?.(cause);
    this.#startAgain();
  }

  #startAgain(): void {
    this.#cancelStart();
    this.#cancelStart = this.#lifetime.after(START_AGAIN_MS, () => this.#lifetime.run(this.#start()));
  }
}
