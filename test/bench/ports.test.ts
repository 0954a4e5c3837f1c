import { expect, test } from 'vitest';
import { freePorts } from '../../bench/harness/ports.ts';

test('no port is handed out twice, although nothing listens on the earlier ones yet', async () => {
  const ports: number[] = [];
  for (let calls = 0; calls < 300; calls += 1) ports.push(...(await freePorts(3)));
  expect(new Set(ports).size).toBe(900);
});
