import { expect, test, vi } from 'vitest';
import { createMemoryRegisters } from '../../src/testing/index.ts';

const ofNext = (digest: string) => Object.assign(new Error(digest), { digest });

test.each<[string, number, unknown]>([
  ['a redirect of Next.js', 1, ofNext('NEXT_REDIRECT;replace;/receipts/1;307;')],
  ['an error page of Next.js', 1, ofNext('NEXT_HTTP_ERROR_FALLBACK;404')],
  ['a Response', 1, Response.redirect('http://shop/receipts/1', 303)],
  ['an object with a location', 1, { status: 303, location: '/receipts/1' }],
  ["a bank's error", 0, Object.assign(new Error('declined'), { status: 402, body: 'poor' })],
  ['null', 0, null],
])('%s that two handlers throw reaches the framework, with %i warnings', async (_, count, thrown) => {
  // A copy of the module warns only once.
  vi.resetModules();
  const { idempotentEndpoint } = await import('../../src/recipes/http/fetch/endpoint.ts');
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  await using registers = createMemoryRegisters({ timeoutMs: 30_000 });
  const pay = idempotentEndpoint(registers, { scope: 'pay', callerOf: () => 'ann' }, () => Promise.reject(thrown));
  for (const key of ['a', 'b']) {
    const request = new Request('http://shop/pay', { method: 'POST', headers: { 'Idempotency-Key': key } });
    await expect(pay(request)).rejects.toBe(thrown);
  }
  expect(warn.mock.calls).toEqual(Array(count).fill([expect.stringContaining('threw its response'), 'SteleWarning']));
});
