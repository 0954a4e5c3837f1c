import { Hono } from 'hono';
import { expect, test, vi } from 'vitest';
import type { FullContext } from '../../../src/recipes/http/fetch/hono-context.ts';
import { watchLaterMiddleware } from '../../../src/recipes/http/fetch/hono-internals.ts';

test('two copies of the package on one route of Hono each watch a later middleware once', async () => {
  vi.resetModules();
  const other = await import('../../../src/recipes/http/fetch/hono-internals.ts');
  const watcher = vi.fn((next: () => Promise<void>) => next());
  const app = new Hono();
  for (const watch of [watchLaterMiddleware, other.watchLaterMiddleware]) {
    app.use((context, next) => {
      watch(context as unknown as FullContext, watcher);
      return next();
    });
  }
  app.use((_, next) => next()).post('/pay', (context) => context.text('paid'));
  const calls: number[] = [];
  for (let turn = 0; turn < 3; turn += 1) {
    watcher.mockClear();
    expect(await (await app.request('/pay', { method: 'POST' })).text()).toBe('paid');
    calls.push(watcher.mock.calls.length);
  }
  // The first copy also watches the second.
  expect(calls).toEqual([3, 3, 3]);
});
