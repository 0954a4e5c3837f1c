import { execFile, spawnSync } from 'node:child_process';
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { writeBackup } from '../../src/cli/admin/backup/backup-file.ts';
import { writeWhole } from '../../src/cli/admin/files/whole-file.ts';
import { openOutput } from '../../src/cli/export-output.ts';
import { subjectsOf } from '../../src/common/contract/subjects.ts';
import { decodePull, encodePulled, type Pulled } from '../../src/common/formats/journal.ts';
import { MAIN } from '../support/command.ts';
import { temporaryDirectory, until } from '../support/host.ts';
import { ballotOf } from '../support/paxos.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';
import { undo, undoAfterFile } from '../support/undo.ts';
import { run, start } from './support.ts';

const isRoot = process.getuid?.() === 0;

/** Keeps a command from its last step, in which it moves a draft to the directory HELD, for two minutes. */
const NO_RENAME = `
  import files from 'node:fs/promises';
  import { syncBuiltinESMExports } from 'node:module';
  import { dirname } from 'node:path';
  const { rename } = files;
  const hold = () => new Promise(() => setTimeout(process.exit, 120_000, 1));
  files.rename = (from, to) => (dirname(to) === process.env.HELD ? hold() : rename(from, to));
  syncBuiltinESMExports();`;

let world: ServiceWorld;
let directory: string;
beforeAll(async () => {
  world = await startServiceWorld();
  undoAfterFile.add(() => world.close());
});
beforeEach(async () => {
  directory = await temporaryDirectory();
});

/** Makes a page of a journal of so many commits. */
function pageOf(commit: number, commits: number, registers: number, valueBytes = 10): Pulled {
  const sender = { cluster: 'stele', storeId: 'store-of-n1', epoch: 0, incarnation: 1, session: 'x', commits };
  const value = Buffer.alloc(valueBytes, 'x');
  return {
    type: 'pulled',
    sender: { ...sender, member: 'n1' },
    next: { commit, skip: 0 },
    registers: Array.from({ length: registers }, (_, at) => ({
      name: `orders.${commit}.${at}`,
      accepted: { ballot: ballotOf(0, 'n1'), proposal: { opId: 'o', value } },
      decided: true,
    })),
  };
}

/** Answers pulls of a member's journal, up to a page after which it falls silent. */
function serveJournal(commits: number, answered: number, valueBytes = 10): void {
  const callback = (_: unknown, message: { data: Uint8Array; respond(data: Uint8Array): boolean }) => {
    const commit = decodePull(message.data).after.commit + 1;
    if (commit <= answered) message.respond(encodePulled(pageOf(commit, commits, 10, valueBytes)));
  };
  const subscription = world.client.subscribe(subjectsOf().pullOf('n1'), { callback });
  undo.add(() => subscription.unsubscribe());
}

/** Makes a backup that takes a while to restore. */
async function largeBackup(): Promise<string> {
  const file = join(directory, 'n1.backup');
  const pages = async function* () {
    for (let commit = 1; commit <= 15; commit += 1) yield pageOf(commit, 15, 2_000);
  };
  await writeBackup(file, pages(), () => undefined);
  return file;
}

describe('a signal leaves nothing behind', () => {
  test.each([
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const)('of a backup (%s), and what a killed one has left goes with the next', async (signal, code) => {
    serveJournal(3, 2);
    const backup = ['backup', join(directory, 'n1.backup'), '--member', 'n1', '--nats', world.server.url];
    let left: string | undefined;
    const begun = async () => {
      const names = await readdir(directory);
      return names.length === 1 && names[0] !== left;
    };
    const killed = start(backup);
    await until(begun);
    killed.process.kill('SIGKILL');
    await killed.ended;
    [left] = await readdir(directory);
    expect(left).toMatch(/^n1\.backup\.\w+\.part$/);
    const running = start(backup);
    await until(begun);
    running.process.kill(signal);
    expect(await running.ended).toMatchObject({ code, stderr: `stele: stopped by ${signal}. Nothing was created.\n` });
    expect(await readdir(directory)).toEqual([]);
  });

  test('of a restore, nor of a new cluster out of what is left of one', async () => {
    const [file, store] = [await largeBackup(), join(directory, 'old', 'n1')];
    const restore = ['restore', file, '--id', 'n1', '--members', 'n1', '--data', store, '--accept-loss'];
    const interrupted = async (args: readonly string[], place: string) => {
      const running = start(args, {
        HELD: place,
        NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(NO_RENAME)}`,
      });
      await until(async () => (await readdir(place).catch(() => [])).length > 0);
      running.process.kill('SIGINT');
      expect(await running.ended).toMatchObject({ code: 130, stderr: expect.stringMatching(/Nothing was created/) });
    };
    await interrupted(restore, store);
    expect(await readdir(join(directory, 'old'))).toEqual([]);
    expect((await run(restore)).code).toBe(0);

    const members = ['a1', 'a2', 'a3'].map((id) => join(directory, 'new', id));
    const rewrite = ['members', 'rewrite', '--accept-loss', '--from', store, '--to', ...members];
    await interrupted(rewrite, members[1] as string);
    expect(await readdir(join(directory, 'new'))).toEqual([]);
    expect(await run(rewrite)).toMatchObject({ code: 0, stdout: expect.stringContaining('with 30000 registers') });
  });

  test('of an export but what it has found, which the next one goes on with', async () => {
    serveJournal(3, 2);
    const file = join(directory, 'all.jsonl');
    const args = ['export', '--to', file, '--nats', world.server.url];
    const running = start(args);
    const lines = () => readFile(`${file}.part`, 'utf8').catch(() => '');
    await until(async () => (await lines()).split('\n').length === 21);
    running.process.kill('SIGINT');
    expect(await running.ended).toMatchObject({
      code: 130,
      stderr: expect.stringMatching(/part has the registers found/),
    });
    expect(await readdir(directory)).toEqual(['all.jsonl.part']);
  });
});

describe('a second command on the same file names the first, which goes on', () => {
  test('a backup', async () => {
    const file = join(directory, 'n1.backup');
    const pages = async function* () {
      yield pageOf(1, 2, 10);
      await expect(writeWhole(file, async () => undefined)).rejects.toMatchObject({
        code: 'STELE_BAD_INPUT',
        message: expect.stringContaining(`Another stele command (process ${process.pid}) is writing ${file}`),
      });
      yield pageOf(2, 2, 10);
    };
    await writeBackup(file, pages(), () => undefined);
    expect(await readdir(directory)).toEqual(['n1.backup']);
  });

  test('an export', async () => {
    const file = join(directory, 'all.jsonl');
    const first = await openOutput(file);
    await expect(openOutput(file)).rejects.toThrow(`Another stele export is writing ${file}.part`);
    await first.finish();
    await first.close();
    await (await openOutput(file)).close();
    expect(await readdir(directory)).toEqual(['all.jsonl']);
  });

  test('or, if it has deleted the unfinished file as an earlier release does, the first says so', async () => {
    const removeAll = async () => {
      for (const name of await readdir(directory)) await rm(join(directory, name));
    };
    await expect(writeWhole(join(directory, 'n1.backup'), removeAll)).rejects.toThrow(/by another stele command/);
  });
});

describe.runIf(isRoot)('a full disk is named, and nothing half is left', () => {
  /** Mounts a file system in memory. */
  async function smallDisk(bytes: number): Promise<string> {
    const disk = join(directory, 'disk');
    await mkdir(disk);
    expect(spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'tmpfs', disk]).status).toBe(0);
    undo.add(() => void spawnSync('umount', ['--lazy', disk]));
    return disk;
  }

  const why = expect.stringMatching(/no space is left on its disk.*Free some space there/);

  test('by a backup: exit code 1', async () => {
    serveJournal(10, 10, 10_000);
    const disk = await smallDisk(524_288);
    const backup = await run(['backup', join(disk, 'b'), '--member', 'n1', '--nats', world.server.url]);
    expect(backup).toMatchObject({ code: 1, stderr: why });
    expect(await readdir(disk)).toEqual([]);
  });

  test('by an export, into a file or standard output: exit code 3', async () => {
    serveJournal(10, 10, 10_000);
    const disk = await smallDisk(524_288);
    const args = ['export', '--nats', world.server.url];
    expect(await run([...args, '--to', join(disk, 'all')])).toMatchObject({ code: 3, stderr: why });
    expect(await readdir(disk)).toEqual(['all.part']);
    expect(await readFile(join(disk, 'all.part'), 'utf8')).toMatch(/^(\{.*\}\n)+$/);

    const shell = promisify(execFile)('sh', ['-c', '"$@" > "$0"', join(disk, 'out'), process.execPath, MAIN, ...args]);
    await expect(shell).rejects.toMatchObject({ code: 3, stderr: why });
  });

  test('by a restore: exit code 1. With room enough, a disk can be the directory itself', async () => {
    const file = await largeBackup();
    const restore = (data: string) =>
      run(['restore', file, '--id', 'n1', '--members', 'n1', '--data', data, '--accept-loss']);
    const small = await smallDisk(1_048_576);
    expect(await restore(small)).toMatchObject({ code: 1, stderr: why });
    expect(await readdir(small)).toEqual([]);
    expect(spawnSync('mount', ['-o', 'remount,size=67108864', small]).status).toBe(0);
    await mkdir(join(small, 'lost+found'));
    expect(await restore(small)).toMatchObject({ code: 0 });
    expect(await run(['verify', small])).toMatchObject({ code: 0 });
  });
});
