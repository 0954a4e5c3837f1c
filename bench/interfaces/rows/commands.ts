import { equal, match } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { freshPrefix } from '../../harness/prepare.ts';
import { freshNames, KV_REPLAY, textOf, writeAll } from '../registers.ts';
import type { Rig } from '../rig.ts';
import { oneByOne, type Row, type Side } from '../row.ts';

const OUTPUT_BYTES_MAX = 268_435_456;

/** Runs Node, and returns what it prints. It throws unless the exit code is 0. */
export async function node({ site }: Rig, ...args: string[]): Promise<string> {
  const options = { signal: site.signal, maxBuffer: OUTPUT_BYTES_MAX };
  return (await promisify(execFile)(process.execPath, args, options)).stdout;
}

/** Runs a command of stele against the members. The flag comes before any `--`. */
export function command(rig: Rig, name: string, ...args: string[]): Promise<string> {
  return node(rig, rig.setup.stele, ...name.split(' '), '--nats', `nats://${rig.stele.load.servers[0]}`, ...args);
}

export function linesOf(text: string): number {
  return text.split('\n').length - 1;
}

const NODE_START = ['`node -e 0`', (rig) => oneByOne(() => node(rig, '-e', '0'))] as const satisfies Row['baseline'];

/** Adds the start of Node to a baseline that runs in this process, since a command has to start too. */
export function afterStart([words, side]: Row['baseline']): Row['baseline'] {
  const both: Side = async (rig, size) => {
    const [start, job] = [NODE_START[1](rig), await side(rig, size)];
    return async (seconds) => (await start(0)) + (await job(seconds));
  };
  return [`${NODE_START[0]}, and ${words}`, both];
}

/** Makes the row of a command whose time is mostly that of its start. */
function short(prepare: (rig: Rig, text: string) => Promise<() => Promise<unknown>>): Row {
  return {
    input: [400, 'bytes'],
    stele: async (rig, bytes) => oneByOne(await prepare(rig, textOf('', bytes))),
    baseline: NODE_START,
  };
}

function printing(name: string, write: string, check: (printed: string, text: string) => void = equal): Row {
  return short(async (rig, text) => {
    const register = freshPrefix();
    await command(rig, write, register, text);
    return async () => check(await command(rig, name, register), text);
  });
}

function running(name: string): Row {
  return short(async (rig, text) => async () => {
    equal(await command(rig, name, freshPrefix(), '--', 'echo', text), `${text}\n`);
  });
}

export const COMMANDS: Record<string, Row> = {
  read: printing('read', 'write'),
  write: short(async (rig, text) => async () => {
    equal(JSON.parse(await command(rig, 'write', '--json', freshPrefix(), text)).outcome, 'won');
  }),
  watch: printing('watch', 'write', (printed, text) => match(printed, new RegExp(text))),
  cell: printing('cell get', 'cell set'),
  lock: running('lock'),
  lead: running('lead'),
  once: running('once'),
  list: {
    input: [2_000, 'registers'],
    async stele(rig, count) {
      const { pattern } = await writeAll(rig.registers, freshNames(count));
      return oneByOne(async () => equal(linesOf(await command(rig, 'list', '--values', pattern)), count));
    },
    baseline: afterStart(KV_REPLAY),
  },
};
