import { afterEach, describe, expect, it, vi } from 'vitest';
import { IS_LONG } from '../../support/long.ts';
import { drawOptions, drawUnaimed, NO_FAULTS, withoutRetirement } from './options.ts';
import { explain, Tally } from './report.ts';
import { type Run, simulate } from './simulate.ts';

const SEEDS = IS_LONG ? 24 : 4;
/** Further runs, without aimed faults and retiring. For particular situations, see `regressions.test.ts`. */
const UNAIMED_SEEDS = [920_134, 941_602, 960_020, 100_533, 100_544, 401_474, 3_000_274, 6_001_242];

afterEach(() => vi.restoreAllMocks());

describe('simulated clusters keep every promise', () => {
  it.each([...Array.from({ length: SEEDS }, (_, index) => index + 1), ...(IS_LONG ? UNAIMED_SEEDS : [])])(
    'with faults, seed %i',
    async (seed) => {
      const run = await simulate(seed <= SEEDS ? drawOptions(seed) : withoutRetirement(drawUnaimed(seed)));
      expect([...explain(run)]).toEqual([]);
      expect(run.calls.length).toBeGreaterThan(100);
    },
  );

  it('with an observer, which answers reads and lists', async () => {
    const runs: Run[] = [];
    for (const seed of [3, 9]) runs.push(await simulate({ ...drawOptions(seed), hasObserver: true }));
    expect(runs.flatMap((run) => [...explain(run)])).toEqual([]);
    const seen = runs.flatMap(({ faults }) => [...faults.keys()]);
    expect(seen).toEqual(expect.arrayContaining(['read at an observer', 'list at an observer']));
  });

  it('a run that changes members strikes at their steps, and reports what it has not reached', async () => {
    const run = await simulate({ ...drawOptions(8), aimsAtLearners: false });
    const tally = new Tally(0);
    tally.add(run);
    const [neverReached = ''] = [...tally.text(1)].filter((line) => line.includes('never reached'));
    expect(run.points?.struck.size).toBeGreaterThan(10);
    expect(neverReached).toContain('collecting: member lags');
    expect(neverReached).not.toContain('entering: saved');
  });

  it('without faults no operation is left unknown', async () => {
    const options = drawOptions(3);
    const run = await simulate({ ...options, faults: NO_FAULTS });
    expect([...explain(run)]).toEqual([]);
    // As members start one after the other, one may act as leader until the home has said that it serves.
    // The drill after the faults takes the home away, so an acting leader may raise the floor.
    const expected = ['two in charge', 'opening at a floor'];
    expect([...run.faults.keys()].filter((fault) => !expected.includes(fault))).toEqual([]);
    const late = run.calls.filter(({ outcome, invokedAt }) => outcome === 'unknown' && invokedAt > options.clients * 4);
    expect(late).toEqual([]);
  });
});

describe('a run is what its seed makes it', () => {
  const everything = (run: Run) => [...run.trace.text()];

  it('the same seed gives the same trace, to the last line', async () => {
    const one = everything(await simulate(drawOptions(7)));
    const other = everything(await simulate(drawOptions(7)));
    expect(one.length).toBeGreaterThan(1_000);
    expect(other).toEqual(one);
  });

  it('whatever the real clock says and real randomness gives', async () => {
    const one = everything(await simulate(drawOptions(5)));
    let realMs = 0;
    const real = vi.fn(() => 0);
    vi.spyOn(Math, 'random').mockImplementation(real);
    vi.spyOn(performance, 'now').mockImplementation(real);
    vi.spyOn(globalThis, 'setTimeout').mockImplementation(real as never);
    // XState notes the time at which it set a timer, and reads it nowhere: so this one may be asked, to no effect.
    vi.spyOn(Date, 'now').mockImplementation(() => {
      realMs = (realMs * 7 + 1_000_003) % 10_000_019;
      return realMs;
    });
    const run = await simulate(drawOptions(5));
    const calls = real.mock.calls.length;
    vi.restoreAllMocks();
    expect(calls).toBe(0);
    expect(everything(run)).toEqual(one);
  });
});
