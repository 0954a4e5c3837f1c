import { expect, test, vi } from 'vitest';
import type { Request } from '../../../../src/protocol/messages.ts';
import { accept, prepare, settle, world } from './acceptor-world.ts';

const query = (name: string): Request => ({ type: 'query', name });

/** An acceptor that has accepted `a`, `b` and `c`, and is saving `d`. */
async function saving(commitMs: number) {
  const made = world();
  for (const name of ['a', 'b', 'c']) {
    made.send(accept(name));
    await made.clock.pass(commitMs);
    made.saves.at(-1)?.finish();
    await settle();
  }
  made.send(accept('d'));
  made.replies.length = 0;
  const finishSaves = async () => {
    for (const save of made.saves) {
      save.finish();
      await settle();
    }
  };
  return { ...made, finishSaves };
}

test.each([
  [1_000, [[{ type: 'held', name: 'new', accepted: null }]]],
  [1, []],
])('a query for a new register passes a commit only on a slow disk: %i ms', async (commitMs, expected) => {
  const { send, replies, finishSaves } = await saving(commitMs);
  send(query('new'));
  expect(replies).toEqual(expected);
  await finishSaves();
  expect(replies.flat().filter(({ name }) => name === 'new')).toHaveLength(1);
});

test.each([
  ['a register with a vote', query('a')],
  ['a sentinel', query('_epoch.-1')],
  ['a prepare', prepare('other')],
])('a message with %s keeps its place', async (_, request) => {
  const { send, replies, finishSaves } = await saving(1_000);
  send(query('new'), request);
  expect(replies).toEqual([]);
  await finishSaves();
  expect(replies.flat().map(({ name }) => name)).toEqual(['d', 'new', request.name]);
});

test('a job without requests waits for the commits before it', async () => {
  const { acceptor, finishSaves } = await saving(1_000);
  const onSaved = vi.fn();
  acceptor.ask({ from: 'n1', requests: [], respond: () => undefined, onSaved });
  expect(onSaved).not.toHaveBeenCalled();
  await finishSaves();
  expect(onSaved).toHaveBeenCalledOnce();
});

test.each(['seal', 'stopVoting'] as const)('no register is shown as empty after %s', async (end) => {
  const { acceptor, send, replies } = await saving(1_000);
  void acceptor[end]();
  send(query('new'));
  expect(replies).toEqual([]);
});
