import { createRegisters, type RegisterClient, SteleError } from '../../../src/index.ts';
import { type ListAndWatchItem, listAndWatch } from '../../../src/recipes/list-and-watch/list-and-watch.ts';
import { sleep } from '../../faults/simulation/service/clients/sleep.ts';
import { bringFaults, lose } from '../../faults/simulation/service/faults.ts';
import { ServiceWorld } from '../../faults/simulation/service/service-world.ts';
import { withVirtualGlobals } from '../../faults/simulation/service/virtual-process.ts';

export const GETS_ALL = 'every register that is not retired comes';
export const CATCHES_UP = 'caught-up comes once, after every register from before the loop';
export const GETS_ONCE = 'a register that is not retired comes once, with its value';
export const LASTS = 'the loop lasts until its signal, and leaves no subscription';

/** `relistMs` is a day where something else must bring every register. */
export const SETTINGS = {
  'without a stream': { hasStream: false, relistMs: 5_000 },
  'with only the gaps of reconnects': { hasStream: false, relistMs: 86_400_000 },
  'with a stream': { hasStream: true, relistMs: 86_400_000 },
  'with a stream that is forbidden later': { hasStream: true, relistMs: 5_000 },
} as const;
export type Setting = keyof typeof SETTINGS;

const FAULTY_MS = 12_000;
const CALM_MS = 25_000;
const READER = 'c2';

/** One loop beside a writer that also retires, with the shipped client and members, on virtual time. */
class Run {
  readonly violations = new Set<string>();
  readonly items: ListAndWatchItem[] = [];
  readonly world: ServiceWorld;
  readonly #setting: Setting;
  readonly #scope: string;
  /** The numbers of the writes that were acknowledged, and the highest mark that may be set. */
  readonly #written: number[] = [];
  #mark = 0;
  #next = 0;

  constructor(seed: number, setting: Setting) {
    this.world = new ServiceWorld(seed, {}, false, true);
    this.#setting = setting;
    // The members number the announcements of whole scopes only, so a loss below this name causes no gap.
    this.#scope = `${this.world.registers.prefix}.items`;
  }

  async play(loop: typeof listAndWatch): Promise<void> {
    const { world } = this;
    const { hasStream, relistMs } = SETTINGS[this.#setting];
    const [writer, reader] = [await world.addClient(), await world.addClient()];
    if (hasStream) world.nats.createStream();
    await world.heal();
    const write = (work: (registers: RegisterClient) => Promise<unknown>) =>
      writer.process.call(() => work(createRegisters(writer.nats)));
    await write((registers) => Promise.all(Array.from({ length: 300 }, () => this.#write(registers))));
    const before = [...this.#written];
    const faults = this.#bringFaults();
    const leaving = new AbortController();
    const reading = reader.process.call(async () => {
      const options = { signal: leaving.signal, relistMs };
      for await (const item of loop(createRegisters(reader.nats), `${this.#scope}.*`, options)) {
        this.items.push(item);
        if (world.dice.chance(0.02)) await sleep(world.dice.wait(200));
      }
    });
    const ended = reading.catch((error: unknown) => error);
    await Promise.all([faults, write((registers) => this.#keepWriting(registers))]);
    await world.heal();
    await sleep(CALM_MS);
    this.#check(before);
    reader.process.enter(() => leaving.abort());
    const error = await ended;
    await sleep(1_000);
    const isSubscribed = world.nats.subscriptionsOf(READER).some(({ subject }) => subject.includes('.decided.'));
    if (error !== leaving.signal.reason || isSubscribed) this.violations.add(`${LASTS}: ${error}`);
  }

  async #write(registers: RegisterClient): Promise<void> {
    const number = this.#next++;
    await registers.write(`${this.#scope}.${number}`, number).then(() => this.#written.push(number), ignoreSteleError);
  }

  async #keepWriting(registers: RegisterClient): Promise<void> {
    const { dice } = this.world;
    const calls: Promise<unknown>[] = [];
    for (const endMs = performance.now() + FAULTY_MS; performance.now() < endMs; await sleep(dice.wait(150))) {
      calls.push(this.#write(registers));
      if (!dice.chance(calls.length === 1 ? 0.5 : 0.03)) continue;
      this.#mark += 1 + dice.below(Math.floor((this.#next - this.#mark) / 2));
      calls.push(registers.retire(this.#scope, { before: this.#mark }).catch(ignoreSteleError));
    }
    await Promise.all(calls);
  }

  async #bringFaults(): Promise<void> {
    const { world } = this;
    const { dice, nats } = world;
    if (this.#setting === 'with only the gaps of reconnects') {
      for (let drops = 0; drops < 4; drops += 1) {
        await sleep(dice.between(1_000, 3_000));
        for (const socket of nats.sockets) if (socket.process.name === READER) nats.drop(socket);
      }
      return;
    }
    const isAnnouncement = (from: string, to: string, subject = '') =>
      from.startsWith('n') && to === READER && subject.includes('.decided.');
    const faults = [
      bringFaults(world, FAULTY_MS),
      lose(world, 2 * FAULTY_MS, (...way) => isAnnouncement(...way) && dice.chance(0.3)),
    ];
    // An outage begins in the middle of the first list.
    let spared = 1 + dice.below(2);
    const isLaterRead = (from: string, _: string, subject = '') =>
      from === READER && subject.includes('.read') && --spared < 0;
    if (dice.chance(0.5)) faults.push(lose(world, 7_000, isLaterRead));
    // The reader of the stream finds its start long after the first list.
    if (dice.chance(0.5)) faults.push(lose(world, 1_000, (from, to) => from === 'jetstream' && to === READER));
    if (this.#setting === 'with a stream that is forbidden later') {
      await sleep(dice.between(0, FAULTY_MS / 2));
      nats.denies = (process, subject) => process === READER && subject.startsWith('$JS.');
    }
    await Promise.all(faults);
  }

  #check(before: readonly number[]): void {
    const isLive = (number: number) => number >= this.#mark;
    const numbersIn = (items: readonly ListAndWatchItem[]) =>
      items.flatMap((item) => (item.type === 'decided' ? Number(item.name.split('.').at(-1)) : [])).filter(isLive);
    const all = numbersIn(this.items);
    const notices = this.items.flatMap(({ type }, at) => (type === 'caught-up' ? at : []));
    const early = numbersIn(this.items.slice(0, notices[0]));
    const areRight = this.items.every(
      (item) => item.type !== 'decided' || item.name === `${this.#scope}.${item.value}`,
    );
    if (!this.#written.filter(isLive).every((number) => all.includes(number))) this.violations.add(GETS_ALL);
    if (notices.length !== 1 || !before.filter(isLive).every((number) => early.includes(number)))
      this.violations.add(CATCHES_UP);
    if (new Set(all).size < all.length || !areRight) this.violations.add(GETS_ONCE);
  }
}

function ignoreSteleError(error: unknown): void {
  if (!SteleError.is(error)) throw error;
}

/** Plays a run, and checks it. Equal arguments give equal runs. */
export function play(seed: number, setting: Setting, loop = listAndWatch) {
  const run = new Run(seed, setting);
  return withVirtualGlobals(async () => {
    let isOver = false;
    const played = run.world.spawn('director').call(() => run.play(loop));
    const end = () => {
      isOver = true;
    };
    played.then(end, end);
    if (!(await run.world.timeline.pass(600_000, () => isOver))) throw new Error('The run got stuck.');
    await played;
    return { violations: [...run.violations], items: run.items.length };
  });
}
