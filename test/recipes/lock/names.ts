import type { RegisterClient } from '../../../src/index.ts';

/** Lists the names of all registers. */
export async function namesIn(registers: RegisterClient): Promise<string[]> {
  const names: string[] = [];
  for await (const { name } of registers.list()) names.push(name);
  return names;
}
