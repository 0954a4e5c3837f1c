import { backoffMs } from '../../../common/timing/pauses.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import type { Epoch, JournalBefore } from '../../../protocol/epochs.ts';
import type { Link } from '../../follow/link.ts';
import { followsOf, GoneError, type Source } from '../../follow/source.ts';
import type { MemberContext } from '../../roles/context.ts';

/** A member that votes in a later epoch which names this store, with the end of its journal when it said so. */
export interface Donor extends JournalBefore {
  readonly epoch: Epoch;
}

type DonorsContext = Pick<MemberContext, 'store' | 'clock' | 'settings' | 'lifetime'>;

/** A donor that has failed is ignored for this long. The time doubles with each failure. */
const IGNORED_MS = 200;
/** The longest that a donor is ignored. It is enough time to end the epoch, or to read its transferred state. */
const IGNORED_MS_MAX = 5_000;

/** A copy turns to another donor in the middle of a step if that one's link has this much less `slowness`. */
const SLOWNESS_MARGIN = 2;

/** Ends a step of a copy, because another donor is much faster. */
export class OvertakenError extends Error {}

/** The members that this store could copy from to enter a later epoch. */
export class Donors {
  readonly #context: DonorsContext;
  readonly #linkTo: (member: MemberId) => Pick<Link, 'slowness'>;
  readonly #heard = new Map<string, Donor>();
  readonly #failures = new Map<string, { readonly count: number; readonly untilMs: number }>();

  constructor(context: DonorsContext, linkTo: (member: MemberId) => Pick<Link, 'slowness'>) {
    this.#context = context;
    this.#linkTo = linkTo;
  }

  /** The best donor: in the latest epoch, then with the fewest failures, the fastest link, and the least to read. */
  get best(): Donor | undefined {
    const failuresOf = ({ storeId }: Donor) => this.#failures.get(storeId)?.count ?? 0;
    const unreadOf = (donor: Donor) => donor.commit - followsOf(this.#context.store, donor).commit;
    const [best] = [...this.#heard.values()].sort(
      (a, b) =>
        b.epoch.number - a.epoch.number ||
        failuresOf(a) - failuresOf(b) ||
        this.#linkTo(a.member).slowness - this.#linkTo(b.member).slowness ||
        unreadOf(a) - unreadOf(b),
    );
    return best;
  }

  /** Returns the journal of a donor, which throws an OvertakenError once the best donor has a much faster link. */
  whileFast(donor: Donor, source: Source): Source {
    return (pull) => {
      const lead = this.#linkTo(donor.member).slowness - this.#linkTo((this.best ?? donor).member).slowness;
      return lead >= SLOWNESS_MARGIN ? Promise.reject(new OvertakenError()) : this.#unlessSilent(donor, source(pull));
    };
  }

  /**
   * Gives up a page after `peerSilentMs` if there is a donor that has not failed yet. The link's own timeout can be many
   * times as long after one slow page. If all pages are that slow, the last donor gets that whole time.
   */
  #unlessSilent<Page>({ member, storeId, epoch }: Donor, page: Promise<Page>): Promise<Page> {
    const waiting = this.#context.lifetime.child();
    const isSpare = (other: Donor) =>
      other.storeId !== storeId && other.epoch.number >= epoch.number && !this.#failures.has(other.storeId);
    const silence = new Promise<never>((_, reject) => {
      const wait = () =>
        waiting.after(this.#context.settings.peerSilentMs, () => {
          if ([...this.#heard.values()].some(isSpare)) reject(new GoneError(member));
          else wait();
        });
      wait();
    });
    return Promise.race([page, silence]).finally(() => waiting.end());
  }

  hear(donor: Donor): void {
    const isIgnored = this.#context.clock.now() < (this.#failures.get(donor.storeId)?.untilMs ?? 0);
    const isNews = donor.epoch.number > (this.#heard.get(donor.storeId)?.epoch.number ?? -1);
    if (isNews && !isIgnored) this.#heard.set(donor.storeId, donor);
  }

  /**
   * Forgets a donor that did not answer, until it is heard again after a pause.
   * @returns whether this is its first failure.
   */
  drop({ storeId }: Donor): boolean {
    const count = this.#failures.get(storeId)?.count ?? 0;
    const untilMs = this.#context.clock.now() + backoffMs(count, IGNORED_MS, IGNORED_MS_MAX);
    this.#failures.set(storeId, { count: count + 1, untilMs });
    this.#heard.delete(storeId);
    return count === 0;
  }
}
