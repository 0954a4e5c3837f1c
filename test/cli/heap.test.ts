import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { BUFFERS_FLAG, GROWTH_FLAG, TRIGGER_FLAG } from '../../src/cli/heap.ts';

const MODULE = new URL('../../dist/cli/heap.js', import.meta.url);

/** Returns the usual size of the young generation at a collection, in a process that makes garbage in short turns. */
function youngMibAfter(call: string, capacityMib: number): number {
  const program = `
    import { setImmediate, setTimeout } from 'node:timers/promises';
    import { getHeapSpaceStatistics } from 'node:v8';
    (await import('${MODULE}')).${call};
    await setTimeout(300);
    const peaks = [];
    for (let before = 0; peaks.length < 7; await setImmediate()) {
      globalThis.garbage = Array.from({ length: 100 }, () => new Array(100).fill(0));
      const used = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_used_size;
      if (used < before) peaks.push(before);
      before = used;
    }
    process.stdout.write(String(peaks.sort((a, b) => a - b)[3] / 2 ** 20));`;
  const sizes = ['min', 'max'].map((end) => `--${end}-semi-space-size=${capacityMib}`);
  return Number(execFileSync(process.execPath, [...sizes, '--input-type=module', '-e', program], { encoding: 'utf8' }));
}

describe('the bounds of the heap', () => {
  it.each([GROWTH_FLAG, BUFFERS_FLAG, TRIGGER_FLAG])('use %s, which this version of Node knows', (flag) => {
    expect(execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' })).toContain(`${flag} (`);
  });

  it.each([
    ['keep a large young generation to 20 MiB', 'boundYoungGeneration()', 64, 20],
    ['leave a small one alone', 'boundYoungGeneration()', 16, 12.8],
    ['leave one alone whose size the operator has chosen', 'boundHeap()', 64, 51],
  ])('%s', (_, call, capacityMib, usedMib) => {
    expect(Math.abs(youngMibAfter(call, capacityMib) - usedMib)).toBeLessThan(2);
  });
});
