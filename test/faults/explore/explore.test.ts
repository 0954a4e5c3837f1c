import { describe, expect, it } from 'vitest';
import { longTest } from '../../support/long.ts';
import type { ModelConfig } from './config.ts';
import { SMALL_CONFIGS } from './configs.ts';
import type { Control } from './control.ts';
import { CONTROLS } from './controls.ts';
import { SMALL_HOME_CONFIGS } from './home-configs.ts';
import { HOME_CONTROLS } from './home-controls.ts';
import { traceLines } from './print.ts';
import { type Rules, SHIPPED } from './rules.ts';
import { search } from './search.ts';

/** More than any of these needs: a search that meets a limit is a failure here. */
const LIMITS = { statesMax: 5_000_000, budgetMs: Number.POSITIVE_INFINITY, now: () => performance.now() };

function keepsItsPromises(config: ModelConfig, rules: Rules): void {
  it(`keeps its promises: ${config.title}`, () => {
    const report = search(config, LIMITS, rules);
    expect(traceLines(report)).toEqual([]);
    expect(report.complete).toBe(true);
    expect(report.states).toBeGreaterThan(1_000);
  });
}

function isCaught(control: Control): void {
  it(`catches ${control.title}`, () => {
    const report = search(control.config, LIMITS, control.rules);
    expect(report.violation?.what).toBeDefined();
    expect(traceLines(report).length).toBeGreaterThan(1);
  });
}

describe('every interleaving of the shipped protocol', () => {
  for (const config of [...SMALL_CONFIGS, ...SMALL_HOME_CONFIGS]) keepsItsPromises(config, SHIPPED);
});

describe('a search that can fail', () => {
  for (const control of [...CONTROLS, ...HOME_CONTROLS]) isCaught(control);

  longTest('finds nothing in the model configurations of the controls when the rules are the shipped ones', () => {
    const configs = [...CONTROLS, ...HOME_CONTROLS].map((control) => control.config);
    for (const config of new Set(configs)) {
      const shipped: ModelConfig = { ...config, chosen: 'with the home', lateReplies: false };
      expect(traceLines(search(shipped, LIMITS)), config.title).toEqual([]);
    }
  });

  it('says so when it was stopped before the end', () => {
    const [config] = SMALL_CONFIGS;
    const report = search(config, { ...LIMITS, statesMax: 100 });
    expect(report).toMatchObject({ complete: false, violation: undefined });
    expect(report.states).toBeLessThan(200);
  });

  it('tells a way through two lives of a home, and that its acceptor goes with it', () => {
    const noLook = HOME_CONTROLS.find(({ title }) => title === 'an opening without a look at the own store');
    if (noLook === undefined) throw new Error('there is no such control');
    expect(traceLines(search(noLook.config, LIMITS, noLook.rules))).toEqual([
      '    1  n1  sends accept "alice" at 0/n1/1',
      '    2  n1  is given accept "alice" at 0/n1/1 by n1: accepted 0/n1/1',
      '    3  a2  is given accept "alice" at 0/n1/1 by n1: accepted 0/n1/1',
      '    4  n1  crashes and restarts, in incarnation 2',
      '    5  n1  sends accept "alice2" at 0/n1/2',
      '    6  n1  is given accept "alice2" at 0/n1/2 by n1: accepted 0/n1/2',
      '    7  a3  is given accept "alice2" at 0/n1/2 by n1: accepted 0/n1/2',
      '    ✗  Agreement is broken: "alice" is chosen at 0/n1/1, and "alice2" is chosen at 0/n1/2.',
    ]);
  });

  it('tells the shortest way to a violation, step by step', () => {
    const quorumOfOne = CONTROLS.find(({ title }) => title === 'a quorum of one');
    if (quorumOfOne === undefined) throw new Error('there is no such control');
    const report = search(quorumOfOne.config, LIMITS, quorumOfOne.rules);
    expect(traceLines(report)).toEqual([
      '    1  n1  sends prepare 1/n1/1, for "alice"',
      '    2  a1  is given prepare 1/n1/1 by n1: promised 1/n1/1, and had accepted nothing',
      '    3  n1  hears: a1 promised 1/n1/1, and had accepted nothing. So it sends accept "alice" at 1/n1/1',
      '    4  a2  is given accept "alice" at 1/n1/1 by n1: accepted 1/n1/1',
      '    5  n1  hears: a2 accepted 1/n1/1. So it says that "alice" at 1/n1/1 is decided',
      '    ✗  n1 says that "alice" is decided, and nothing is chosen.',
    ]);
  });
});
