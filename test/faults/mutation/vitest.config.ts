import { basename } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { PARTS } from './parts.ts';

const part = process.env.MUTATED_PART ?? '';
const filesOf = (patterns: readonly string[] = []) => patterns.map((pattern) => `test/${pattern}.test.ts`);

/** The first failure ends a run. So the tests named after the mutated file go first, and those with many inputs last. */
class NearestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const mutated = basename(this.ctx.config.related?.[0] ?? '', '.ts');
    const placeOf = ({ moduleId }: TestSpecification) => {
      const name = basename(moduleId, '.test.ts');
      if (/properties|schedule/.test(name)) return 2;
      return name.startsWith(mutated) ? 0 : 1;
    };
    return files.toSorted((a, b) => placeOf(a) - placeOf(b) || a.moduleId.localeCompare(b.moduleId));
  }
}

export default defineConfig({
  test: {
    include: filesOf(PARTS[part]?.tests),
    exclude: filesOf(PARTS[part]?.without),
    // Only `protocol/` has property tests among these, and loading fast-check would slow the others down.
    setupFiles: part === 'protocol' ? ['test/faults/mutation/setup.ts'] : [],
    runner: 'test/faults/mutation/runner.ts',
    testTimeout: 180_000,
    isolate: false,
    sequence: { sequencer: NearestFirst },
  },
});
