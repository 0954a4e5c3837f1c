import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { MAIN } from '../support/command.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';
import { undoAfterFile } from '../support/undo.ts';
import { run } from './support.ts';

let world: ServiceWorld;
beforeAll(async () => {
  world = await startServiceWorld();
  undoAfterFile.add(() => world.close());
});
beforeEach(() => world.member.decisions.clear());
const heldBy = (name: string) => Buffer.from(world.member.decisions.get(name)?.proposal.value ?? []);

/** Runs `stele` in a shell, which can pass on any bytes: in octal here. */
async function inShell(command: string) {
  const script = `stele() { "$NODE" "$MAIN" "$@"; }; ${command}`;
  const env = { PATH: process.env.PATH, NODE: process.execPath, MAIN, STELE_NATS: world.server.url };
  const options = { env, encoding: 'utf8' } as const;
  return await promisify(execFile)('bash', ['-c', script], options).then(
    (ended) => ({ ...ended, code: 0 }),
    (error: { code: number; stdout: string; stderr: string }) => error,
  );
}

describe('bytes that are not UTF-8', () => {
  test.each([
    [`stele write n "$(printf 'Zo\\353!')"`, 'Argument 3'],
    [`stele write "$(printf 'Zo\\353')" v`, 'Argument 2'],
    [`stele read n --prefix="$(printf 'a\\377')"`, 'Argument 3'],
    [`stele write n '\ufffd'`, 'Argument 3'],
    [`stele import "$(printf '\\344.jsonl')"`, 'Argument 2'],
    [`STELE_OP_ID="$(printf 'o\\351')" stele write n v`, 'The variable STELE_OP_ID'],
  ])('are refused in %s, by their place, and nothing is written', async (command, why) => {
    const { code, stdout, stderr } = await inShell(command);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toContain(`${why} has U+FFFD, which stands for bytes that are not UTF-8`);
    expect(stderr).toContain('standard input');
    expect(world.member.decisions.size).toBe(0);
  });

  test('come through standard input as they are, and so does a U+FFFD that is meant', async () => {
    expect(await inShell(`printf 'Zo\\353!' | stele write n -`)).toMatchObject({ code: 0 });
    expect(heldBy('n')).toEqual(Buffer.from('Zoë!', 'latin1'));
    expect(await inShell(`printf '\ufffd ✓' | stele write meant -`)).toMatchObject({ code: 0 });
    expect(`${heldBy('meant')}`).toBe('\ufffd ✓');
  });
});

describe('a value of standard input is kept to the byte', () => {
  const write = (input: string) => run(['write', 'n', '-', '--nats', world.server.url], { input: Buffer.from(input) });

  test.each([
    ['web-1\n', 'ends with a line break (LF)'],
    ['web-1\r\n', 'ends with a line break (CR LF)'],
    ['web-1\r', 'ends with a line break (CR)'],
    ['\ufeffweb-1', 'begins with a byte order mark'],
  ])('%j, and standard error says that it %s', async (input, remark) => {
    const { code, stderr } = await write(input);
    expect({ code, value: `${heldBy('n')}` }).toEqual({ code: 0, value: input });
    expect(stderr).toContain(remark);
  });

  test('as is an argument with the CR that $(cat file) leaves of a file from Windows', async () => {
    const { code, stderr } = await run(['write', 'n', 'web-1\r', '--nats', world.server.url]);
    expect({ code, value: `${heldBy('n')}` }).toEqual({ code: 0, value: 'web-1\r' });
    expect(stderr).toContain('ends with a line break (CR)');
  });

  test('and nothing is said of an ordinary one', async () => {
    expect((await write('web-1')).stderr).toMatch(/^won: .*\n$/);
  });
});
