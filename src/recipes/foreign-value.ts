import { type Decided, ValueError } from '../index.ts';

/** Returns the error for a register of a recipe whose value no recipe has written, such as text from a shell. */
export function foreignValue({ name, bytes }: Pick<Decided, 'name' | 'bytes'>, expected: string): ValueError {
  const sentence = `The value of register ${name} is not ${expected}. It was written by hand, by another program or with another codec.`;
  return new ValueError(name, bytes, [{ message: `Expected ${expected}` }], sentence);
}
