import type { RegisterClient } from '../../../../src/index.ts';
import type { Cell, CellState } from '../../../../src/recipes/index.ts';
import { sleep, until } from '../../../faults/simulation/service/clients/sleep.ts';
import type { Operation } from './linearizable.ts';
import { type Run, type Scene, Subjects } from './run.ts';

export const FOLLOWS = 'a follower sees rising versions, and at last the latest';
export const NOBODY_STARVES = 'no process starves';

/** The model of a cell. Writes can share a version, until a call has depended on its number. */
interface State extends CellState<string> {
  readonly isOpen: boolean;
}

const EMPTY: State = { version: 0, value: undefined, isOpen: false };

function written({ version, isOpen }: State, value: string | undefined): State[] {
  return [version + 1, ...(isOpen ? [version] : [])].map((next) => ({ version: next, value, isOpen: true }));
}

function get(run: Run, history: Operation<State>[], cell: Cell<string>): Promise<CellState<string>> {
  const call = () => cell.get();
  return run.record(history, 'get', call, (state, outcome) => {
    const fits = outcome?.result.version === state.version && outcome.result.value === state.value;
    return fits ? [{ ...state, isOpen: false }] : [];
  });
}

function compareAndSet(run: Run, history: Operation<State>[], cell: Cell<string>, version: number, value: string) {
  const call = () => cell.compareAndSet(version, value);
  return run.record(history, `compareAndSet ${version} ${value}`, call, (state, outcome) => {
    if (outcome?.result === false) return state.version === version ? [] : [state];
    return state.version === version ? [{ version: version + 1, value, isOpen: false }] : [];
  });
}

/** Appends a token, unless the value has a number of characters that the change refuses. */
function update(run: Run, history: Operation<State>[], cell: Cell<string>, token: string) {
  const isRefused = (value = '') => value.length % 4 === 3;
  const change = (value = '') => {
    if (isRefused(value)) throw new RangeError(value);
    return value + token;
  };
  const onError = (error: unknown) =>
    error instanceof RangeError ? { refused: error.message } : Promise.reject(error);
  const call = () => cell.update(change).catch(onError);
  return run.record(history, `update ${token}`, call, (state, outcome) => {
    const { value = '' } = state;
    if (typeof outcome?.result === 'object') return outcome.result.refused === value ? [state] : [];
    return !isRefused(value) && (outcome?.result ?? value + token) === value + token
      ? written(state, value + token)
      : [];
  });
}

/** Clients make every kind of call, and trim. */
export const cellsUnderFaults: Scene = async (run) => {
  const { dice, registers: names } = run.world;
  const { Cell } = run.recipes;
  const subjects = new Subjects<State>(run, 36);
  const followed = `${names.prefix}.followed`;
  const director = await run.connect();
  const seen: number[] = [];
  const follow = async () => {
    for await (const { version } of new Cell(await run.connect(600), followed).follow()) seen.push(version);
  };
  void follow().catch((error: unknown) => run.flag(FOLLOWS, String(error)));

  await run.underFaults((registers) => {
    const kept = new Map<string, Cell<string>>();
    return () => {
      const { name, history, call } = subjects.next();
      const cell = (dice.chance(0.8) ? kept.get(name) : undefined) ?? new Cell<string>(registers, name);
      kept.set(name, cell);
      const token = `${call};`;
      const overwrite = (value: string | undefined) => () => {
        const write = () => (value === undefined ? cell.delete() : cell.set(value));
        return run.record(history, `set ${value}`, write, (state) => written(state, value));
      };
      const swap = async () => compareAndSet(run, history, cell, (await get(run, history, cell)).version, token);
      const moveOn = async (other: Cell<string>) => await other.set(token).then(() => other.trim());
      return dice.pick<() => Promise<unknown>>([
        () => get(run, history, cell),
        swap,
        swap,
        () => compareAndSet(run, history, cell, dice.below(20), token),
        () => update(run, history, cell, token),
        () => update(run, history, cell, token),
        overwrite(dice.chance(0.7) ? token : undefined),
        () => (dice.chance(0.6) ? cell.trim() : moveOn(new Cell(registers, followed))),
      ])();
    };
  });

  for (const { name, history } of subjects.all) {
    await get(run, history, new Cell(director, name));
    run.check(history, EMPTY);
  }
  const { version } = await new Cell(director, followed).get();
  const hasArrived = await until(() => (seen.at(-1) ?? -1) >= version, 15_000);
  if (!hasArrived || seen.some((one, at) => one <= (seen[at - 1] ?? -1))) run.flag(FOLLOWS, `${seen} of ${version}`);
};

/** One process updates without a pause, and another takes many of its round trips for one of its own. */
export const aDistantWriter: Scene = async (run) => {
  const { registers: names, wayMs } = run.world;
  const name = `${names.prefix}.counter`;
  const delayMs = 5 * wayMs + 10;
  const near = new run.recipes.Cell<number>(await run.connect(), name);
  const distant = new run.recipes.Cell<number>(delayed(await run.connect(), delayMs), name);
  const increment = (count = 0) => count + 1;
  let nearUpdates = await near.update(increment);
  let isDone = false;
  const updated = distant.update(increment).then(() => {
    isDone = true;
  });
  const endMs = performance.now() + 100 * delayMs;
  for (; !isDone && performance.now() < endMs; nearUpdates += 1) await near.update(increment);
  if (!isDone) run.flag(NOBODY_STARVES, `It has waited for ${nearUpdates} updates.`);
  await updated;
  await sleep(delayMs);
  const { value } = await near.get();
  if (value !== nearUpdates + 1) run.flag('each update counts once', `${value} after ${nearUpdates + 1}`);
};

function delayed(registers: RegisterClient, delayMs: number): RegisterClient {
  const [write, readBytes] = [registers.write.bind(registers), registers.readBytes.bind(registers)];
  registers.write = (...given) => sleep(delayMs).then(() => write(...given));
  registers.readBytes = (...given) => sleep(delayMs).then(() => readBytes(...given));
  return registers;
}
