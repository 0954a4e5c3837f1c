import { RefusedError } from '../../common/contract/errors.ts';
import { JOURNAL_START } from '../../common/formats/journal.ts';
import type { RecordedEvent, RecordedRegister } from '../../common/formats/recording.ts';
import { sharedNow } from '../../common/formats/trace.ts';
import { ballotText, valueText } from '../../node/observe/trace-words.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { MemberSource } from '../admin/journal/pull.ts';

/** The number of registers that are kept up to date: those that clients asked for last. */
const REGISTERS_MAX = 16;

/**
 * Finds the decisions that a member has, but has not reported. Reports tell only of changes while somebody watches, and
 * a member that starts catches up before it hears of the page. So this asks the stores for what the recording lacks.
 */
export class Holdings {
  readonly #sourceOf: (member: MemberId) => MemberSource;
  /** How far the recording shows each member to have come with each register. The latest register is last. */
  readonly #shown = new Map<string, Map<MemberId, 'accepted' | 'decided'>>();
  readonly #asked = new Set<MemberId>();
  #isPermitted = true;

  constructor(sourceOf: (member: MemberId) => MemberSource) {
    this.#sourceOf = sourceOf;
  }

  /** Takes the next event of the recording. Returns false for a finding that the member has reported meanwhile. */
  admit(event: RecordedEvent): boolean {
    if (event.type === 'called') this.#follow(event.register);
    if (event.type === 'saved') for (const saved of event.registers) this.#noteSaved(event.member, saved);
    if (event.type !== 'learned' && event.type !== 'found') return true;
    const shown = this.#shown.get(event.register);
    const before = shown?.get(event.member);
    // `learned` has no value, so it shows nothing unless the value was reported.
    if (event.type === 'found' || before !== undefined) shown?.set(event.member, 'decided');
    return event.type === 'learned' || before !== 'decided';
  }

  /** Asks a member for the decisions that the recording does not show at it. Returns none if it does not answer. */
  async find(member: MemberId): Promise<RecordedEvent[]> {
    const names = [...this.#shown].flatMap(([name, shown]) => (shown.get(member) === 'decided' ? [] : name));
    if (names.length === 0 || this.#asked.has(member) || !this.#isPermitted) return [];
    this.#asked.add(member);
    try {
      const page = await this.#sourceOf(member)({ type: 'pull', after: JOURNAL_START, withProposals: true, names });
      return page.registers.flatMap(({ name: register, accepted, decided }) => {
        if (accepted === null || !decided) return [];
        const [ballot, value] = [ballotText(accepted.ballot), valueText(accepted.proposal)];
        return { atMs: sharedNow(), type: 'found', member, register, ballot, value };
      });
    } catch (error) {
      if (error instanceof RefusedError) this.#isPermitted = false;
      return [];
    } finally {
      this.#asked.delete(member);
    }
  }

  #noteSaved(member: MemberId, { register, accepted, decided }: RecordedRegister): void {
    if (accepted !== null) this.#shown.get(register)?.set(member, decided ? 'decided' : 'accepted');
  }

  #follow(register: string): void {
    const shown = this.#shown.get(register) ?? new Map();
    this.#shown.delete(register);
    this.#shown.set(register, shown);
    const [oldest] = this.#shown.keys();
    if (this.#shown.size > REGISTERS_MAX && oldest !== undefined) this.#shown.delete(oldest);
  }
}
