// Makes each mistake twice, beside calls without one. It is a process of its own, because a process warns only once.
import { claim, commit, elect, runIdempotent } from '../../../src/recipes/index.ts';
import { createMemoryRegisters } from '../../../src/testing/index.ts';

const registers = createMemoryRegisters({ timeoutMs: 60_000 });
for (const [index, id] of ['ann', '', ' ', 'undefined', 'undefined'].entries()) {
  const { isOurs } = await claim(registers, `users.${index}`, id);
  const { leader } = await elect(registers, `offices.${index}`, id);
  const { result } = await runIdempotent(registers, { scope: 'pay', caller: id, key: 'k', payload: 1 }, () => true);
  console.log(isOurs && leader === id && result);
}
const answers = [
  Promise.all([true, undefined, 0, new Response()]),
  Promise.all([true, false]),
  Promise.resolve(false),
  Promise.allSettled([Promise.reject(new Error('declined'))]),
  Promise.all([new Response('declined', { status: 402 })]),
];
for (const [index, prepared] of answers.entries()) console.log(await commit(registers, `orders.${index}`, prepared));
await registers[Symbol.asyncDispose]();
