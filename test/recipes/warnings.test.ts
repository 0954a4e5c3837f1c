import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startScript } from '../cli/support.ts';

test('an identity that looks unset and a vote that looks negative cause one warning each, and stop nothing', async () => {
  const { code, stdout, stderr } = await startScript(join(import.meta.dirname, 'children/mistakes.ts'), [], {}).ended;
  expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: 'true\n'.repeat(5) + 'committed\n'.repeat(5) });
  expect(stderr.match(/(?<=SteleWarning: )[^,]*/g)).toEqual([
    ...['""', '"undefined"'].flatMap((id) =>
      ['The owner of a claim', 'The candidate', 'The caller'].map((what) => `${what} is ${id}`),
    ),
    ...['false', "{ status: 'rejected' }", '{ ok: false }'].map((answer) => `commit() got the answer ${answer}`),
  ]);
});
