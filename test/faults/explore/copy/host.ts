import type { Followed, Follows } from '../../../../src/common/ports.ts';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { JournalPages } from '../../../../src/node/follow/journal-pages.ts';
import { followsOf, type Source } from '../../../../src/node/follow/source.ts';
import { onBatch } from '../../../../src/protocol/acceptor.ts';
import type { MemberId } from '../../../../src/protocol/ballot.ts';
import type { Adopt, Epoch } from '../../../../src/protocol/epochs.ts';
import type { Reserve } from '../../../../src/protocol/floor.ts';
import type { Request } from '../../../../src/protocol/messages.ts';
import { type Change, type RegisterState, UNTOUCHED } from '../../../../src/protocol/register.ts';
import { MemoryStore } from '../../../../src/testing/memory-store.ts';
import { ManualClock } from '../../../support/member/manual-clock.ts';
import { processOf } from '../../../support/member/process.ts';
import { type Disk, REGISTER, type Rules, replicaOf } from './config.ts';

/** A store that starts from a disk of the search, and records the disk after each write. */
export class Host extends MemoryStore {
  readonly writes: Disk[] = [];
  readonly rules: Rules;
  disk: Disk;

  private constructor(disk: Disk, rules: Rules) {
    super(disk.member, [disk.member]);
    this.disk = disk;
    this.rules = rules;
  }

  static async on(disk: Disk, rules: Rules): Promise<Host> {
    const host = new Host(disk, rules);
    await host.enter({ number: disk.epoch, replicas: [replicaOf(disk.member)] });
    if (disk.isSealed) await host.seal();
    for (let commit = 1; commit <= disk.commits; commit += 1) {
      await host.save([{ name: REGISTER, before: commit === 1 ? UNTOUCHED : disk.saved, after: disk.saved }]);
    }
    if (disk.isMarked) host.markDecided([REGISTER]);
    for (const [member, followed] of disk.followed) host.noteFollowed(member, followed);
    host.disk = disk;
    host.writes.length = 0;
    return host;
  }

  /** What the shipped classes need of a member. */
  get context() {
    return {
      store: this,
      rules: this.rules,
      clock: new ManualClock(),
      settings: DEFAULT_SETTINGS,
      timeouts: { phaseMs: DEFAULT_SETTINGS.phaseTimeoutMs },
    };
  }

  get journal(): Source {
    const { commits, epoch, member } = this.disk;
    const pages = new JournalPages(
      {
        store: this,
        transport: { payloadBytesMax: 1_048_576 },
        credentials: () => processOf(member, { commits, epoch }),
        fail: () => undefined,
      },
      { journalEnd: { commit: commits, openingsAfter: commits, incarnation: 0, opening: 0 } },
    );
    return (pull) => pages.read(pull);
  }

  get follows(): readonly Follows[] {
    const all = this.disk.followed.map(([member]) => followsOf(this, replicaOf(member)));
    return this.rules.reportsUndecided ? all : all.map((one) => ({ ...one, undecided: [] }));
  }

  /** Applies requests as the acceptor does. */
  readonly take = async (requests: readonly (Request | Adopt | Reserve)[]): Promise<void> => {
    const { rules } = this;
    const apply = (state: RegisterState, request: Request | Adopt | Reserve) => {
      if (request.type === 'reserve') return rules.onReserve(state, request);
      const isSealed = this.isSealed || request.type === 'adopt';
      return isSealed ? rules.onSealedRequest(state, request) : rules.onRequest(state, request);
    };
    const { save } = onBatch(await this.load([REGISTER]), [requests], apply);
    if (save.length > 0) await this.save(save);
  };

  override async save(changes: readonly Change[]): Promise<void> {
    await super.save(changes);
    for (const { after } of changes) this.#write({ commits: this.commits, saved: after, isMarked: false });
  }

  override async seal(): Promise<void> {
    await super.seal();
    this.#write({ isSealed: true });
  }

  override async enter(epoch: Epoch): Promise<void> {
    await super.enter(epoch);
    this.#write({ epoch: epoch.number, isSealed: this.isSealed });
  }

  override noteFollowed(member: MemberId, followed: Followed): void {
    const { storeId, further } = followed;
    super.noteFollowed(member, further && !this.rules.savesUndecided ? { storeId, commit: further.commit } : followed);
    this.#write({ followed: [...this.followed].sort(([a], [b]) => (a < b ? -1 : 1)) });
  }

  #write(changed: Partial<Disk>): void {
    this.disk = { ...this.disk, ...changed };
    this.writes.push(this.disk);
  }
}
