import { expect, test } from 'vitest';
import { RecentNames } from '../../src/common/recent-names.ts';

test('a name is new once, the latest ones are remembered, and at most twice as many', () => {
  const recent = new RecentNames(10);
  const names: string[] = [];
  for (let count = 0; count < 100; count += 1) {
    names.push(`${count}`);
    expect(recent.add(`${count}`)).toBe(true);
    expect(names.slice(-10).filter((name) => recent.add(name))).toEqual([]);
    expect(names.slice(0, -20).filter((name) => recent.has(name))).toEqual([]);
  }
});
