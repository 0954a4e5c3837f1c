import type { Reporter, TestModule } from 'vitest/node';

/** Tells at the end of a run which tests this machine has no programs for, and how to get them. */
export default class Skipped implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const skipped = new Map<string, string[]>();
    for (const module of modules) {
      for (const test of module.children.allTests('skipped')) {
        const { missing } = test.meta();
        if (missing === undefined) continue;
        skipped.set(missing, [...(skipped.get(missing) ?? []), `${module.relativeModuleId} > ${test.fullName}`]);
      }
    }
    for (const [missing, tests] of skipped) {
      console.log(`\nSkipped because something is missing. To run them: ${missing}\n  ${tests.join('\n  ')}`);
    }
  }
}
