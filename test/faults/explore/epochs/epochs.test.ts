import { describe, expect, it } from 'vitest';
import { longTest } from '../../../support/long.ts';
import { CHANGES, SMALL_CONFIGS } from './configs.ts';
import { CONTROLS, STOPPING } from './controls.ts';
import { progressOf } from './progress.ts';
import { SHIPPED } from './rules.ts';
import { search } from './search.ts';

/** More than any of these needs: a search that meets a limit is a failure here. */
const LIMITS = { statesMax: 1_000_000, budgetMs: Number.POSITIVE_INFINITY, now: () => performance.now() };

describe('every interleaving of a change of members', () => {
  for (const config of SMALL_CONFIGS) {
    it(`keeps its promises: ${config.title}`, () => {
      const report = search(config, LIMITS);
      expect(report.story).toEqual([]);
      expect(report.complete).toBe(true);
      expect(report.states).toBeGreaterThan(1_000);
    });
  }

  for (const config of CHANGES) {
    it(`always has a way on: ${config.title}`, () => {
      const { states, story } = progressOf(config, SHIPPED);
      expect(story).toEqual([]);
      expect(states).toBeGreaterThan(10);
    });
  }
});

describe('a search of epochs that can fail', () => {
  for (const { title, config, rules } of CONTROLS) {
    it(`catches ${title}`, () => {
      expect(search(config, LIMITS, rules).story.length).toBeGreaterThan(1);
    });
  }

  for (const { title, config, rules } of STOPPING) {
    it(`catches a change that stops the cluster: ${title}`, () => {
      expect(progressOf(config, rules).stuck).toBeGreaterThan(0);
    });
  }

  longTest('finds nothing in the model configurations of the controls when the rules are the shipped ones', () => {
    for (const config of new Set(CONTROLS.map((control) => control.config))) {
      const { story, complete } = search(config, LIMITS);
      expect({ title: config.title, story, complete }).toEqual({ title: config.title, story: [], complete: true });
    }
  });

  it('tells the shortest way to a violation, step by step', () => {
    const minority = CONTROLS.find(({ title }) => title === 'the seals of a minority');
    expect(minority && search(minority.config, LIMITS, minority.rules).story).toEqual([
      'a sends accept 0/a/2 of epoch 0, "opening 1 of epoch 0"',
      'a is given accept 0/a/2 of epoch 0, "opening 1 of epoch 0"',
      'a seals epoch 0',
      'chosen: epoch 1 of a b c, by the seals of a, takes over "opening 1 of epoch 0"',
      'a enters epoch 1 with its carryover',
      'b tells a reader in epoch 0 that it holds nothing',
      'c tells a reader in epoch 0 that it holds nothing',
    ]);
  });
});
