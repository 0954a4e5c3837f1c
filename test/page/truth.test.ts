import { expect, onTestFinished, test } from 'vitest';
import type { ClusterReport } from '../../src/cli/status/report.ts';
import { run } from '../cli/support.ts';
import { Dice } from '../faults/simulation/dice.ts';
import { sample } from '../support/long.ts';
import { launchChromium } from './browser.ts';
import { startDev, Viewer } from './viewer.ts';

/** The first one cuts two members off, and has writes that win, lose and are unknown. */
const SEEDS = sample([16, 1, 2, 3, 4, 5, 6, 7], 1);
const MEMBERS = ['n1', 'n2', 'n3'];
const REGISTERS = ['seats.1A', 'seats.2B'];
/** As many as the page lists. */
const VALUES = ['alice', 'bob', 'carol', 'dave'];
const FAULTS = 5;

/** A reader who breaks and mends the cluster with the page's buttons. */
class Reader {
  readonly killed = new Set<string>();
  readonly cutOff = new Set<string>();
  readonly writes: { readonly register: string; readonly value: string }[] = [];
  /** What was done, for the message of a failure. */
  readonly steps: string[] = [];
  readonly #viewer: Viewer;

  constructor(viewer: Viewer) {
    this.#viewer = viewer;
  }

  async play(dice: Dice): Promise<void> {
    for (const value of dice.shuffle([...VALUES, ...Array<undefined>(FAULTS)])) {
      if (value !== undefined) await this.#write(dice.pick(REGISTERS), value);
      else if (dice.chance(0.5)) await this.#killOrStart(dice.pick(MEMBERS));
      else await this.#cutOrConnect(dice.pick(MEMBERS));
    }
  }

  async mend(): Promise<void> {
    for (const member of [...this.cutOff]) await this.#cutOrConnect(member);
    for (const member of [...this.killed]) await this.#killOrStart(member);
  }

  async #write(register: string, value: string): Promise<void> {
    this.steps.push(`write ${register} ${value}`);
    this.writes.push({ register, value });
    await this.#viewer.write(register, value);
  }

  async #killOrStart(member: string): Promise<void> {
    if (this.killed.delete(member)) return await this.#press(`Start ${member}`);
    this.killed.add(member);
    await this.#press(`Kill ${member}`);
  }

  async #cutOrConnect(member: string): Promise<void> {
    if (this.cutOff.delete(member)) return await this.#press(`Connect ${member}`);
    this.cutOff.add(member);
    await this.#press(`Cut ${member} off`);
  }

  async #press(button: string): Promise<void> {
    this.steps.push(button);
    await this.#viewer.press(button);
  }
}

/** Returns what the page should say by `stele status`. That calls a member down if it is cut off, too. */
async function membersByStatus(env: Record<string, string>, { killed, cutOff }: Reader) {
  const { stdout } = await run(['status', '--json'], { env });
  const { members = [], serving = 0, quorum = false } = JSON.parse(stdout) as Partial<ClusterReport>;
  const stones = MEMBERS.map((id) => {
    const state = members.find(({ member }) => member === id)?.state ?? 'down';
    if (state === 'down') return cutOff.has(id) && !killed.has(id) ? 'cut off' : 'down';
    return state === 'serving' && !quorum ? 'no majority' : state;
  });
  return { summary: `A running cluster: ${serving} of 3 members serve${quorum ? '' : ', no majority'}`, stones };
}

test.each(SEEDS)('the page agrees with stele status and stele read after the actions of seed %i', async (seed) => {
  const [browser, { dev, url, env }] = await Promise.all([launchChromium(), startDev()]);
  onTestFinished(async () => {
    await browser.close();
    dev.process.kill('SIGTERM');
    await dev.ended;
  });
  const viewer = new Viewer(await browser.newPage());
  viewer.page.setDefaultTimeout(60_000);
  await viewer.open(url);
  const reader = new Reader(viewer);
  const after = () => ({ message: `after ${reader.steps.join(', ')}` });
  const expectMembersToAgree = async () => {
    // The cluster takes a while to come to rest, and so may the page.
    const serving = MEMBERS.filter((member) => !reader.killed.has(member) && !reader.cutOff.has(member)).length;
    const atRest = `: ${serving} of 3 members serve${serving < 2 ? ', no majority' : ''}`;
    let status = { summary: '', stones: [''] };
    const look = async () => {
      status = await membersByStatus(env, reader);
      return status.summary.endsWith(atRest) && status.stones.every((word) => word !== 'joining');
    };
    await expect.poll(look, after()).toBe(true);
    await expect.poll(() => viewer.members(), after()).toEqual(status);
  };

  await reader.play(new Dice(seed));
  await expectMembersToAgree();
  await reader.mend();
  await expectMembersToAgree();

  // Writing again settles those that were unknown or refused, and must change no other outcome.
  for (const { register, value } of reader.writes) {
    await expect.poll(() => viewer.write(register, value), after()).toMatch(/^Your write (won|lost)/);
  }
  await expect
    .poll(() => viewer.requests(), after())
    .not.toContainEqual(expect.stringMatching(/unknown|refused|waits/));
  const read = new Map<string, string>();
  const names = new Set(reader.writes.map(({ register }) => register));
  // The page lists the reads of the command too, so first take down what it says.
  const [requests, shown] = [await viewer.requests(), new Map<string, unknown>()];
  for (const name of names) {
    const look = async () => {
      const register = await viewer.register(name);
      shown.set(name, register);
      return register.stones;
    };
    await expect.poll(look, after()).not.toContain(undefined);
  }
  for (const name of names) {
    const { code, stdout: value } = await run(['read', name, '--timeout', '60000'], { env });
    expect(code).toBe(0);
    read.set(name, value);
    const verdict = `${value} is decided. No other value ever will be.`;
    expect(shown.get(name), after().message).toEqual({ verdict, stones: MEMBERS.map(() => value) });
  }
  const outcomes = reader.writes.map(({ register, value }) => {
    return `write ${register} ${value} ${value === read.get(register) ? 'won' : `lost to ${read.get(register)}`}`;
  });
  expect(requests.toSorted(), after().message).toEqual(outcomes.toSorted());
});
