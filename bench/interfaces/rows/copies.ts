import { equal, ok } from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { drive } from '../../harness/client.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import { freshNames, KV_CREATES, KV_REPLAY, textOf, writeAll } from '../registers.ts';
import { connectRig, type Rig, startMembers } from '../rig.ts';
import { inParts, oneByOne, type Row } from '../row.ts';
import { restoreSnapshot, takeSnapshot } from '../snapshots.ts';
import { afterStart, command, linesOf, node } from './commands.ts';

/* The commands that copy registers into and out of a cluster. */

const freshPath = ({ site }: Rig) => join(site.directory, freshPrefix());

/** Starts members that hold this many registers and no others, since these commands read whole journals. */
async function clusterOf({ site, setup, jetStream }: Rig, count: number): Promise<Rig> {
  const rig = await connectRig(site, setup, { stele: await startMembers(site, setup), jetStream });
  await writeAll(rig.registers, freshNames(count));
  return rig;
}

/** Makes a bucket with this many keys, and returns the name of its stream. */
async function bucketOf({ site, setup, jetStream, kvConnection }: Rig, count: number): Promise<string> {
  const bucket = freshPrefix();
  await kvConnection.jetstream().views.kv(bucket, { replicas: 3 });
  const fill = { operation: 'create', prefix: bucket, inFlight: 1_024, count } as const;
  await drive(setup.client, { ...jetStream.load, ...fill, bucket }, site.signal);
  return `KV_${bucket}`;
}

async function backUp(rig: Rig, member: string): Promise<{ file: string; states: number }> {
  const file = freshPath(rig);
  return { ...JSON.parse(await command(rig, 'backup', '--json', '--member', member, file)), file };
}

export const COPIES: Record<string, Row> = {
  import: {
    input: [1_000, 'registers'],
    stele: (rig, count) =>
      inParts(async (timed) => {
        const [file, { names, pattern }] = [freshPath(rig), freshNames(count)];
        await writeFile(
          file,
          names.map((register) => `${JSON.stringify({ register, value: textOf(register) })}\n`).join(''),
        );
        await timed(() => command(rig, 'import', file));
        equal((await Array.fromAsync(rig.other.list(pattern))).length, count);
      }),
    baseline: afterStart(KV_CREATES),
  },
  export: {
    input: [2_000, 'registers'],
    async stele(rig, count) {
      const own = await clusterOf(rig, count);
      return oneByOne(async () => equal(linesOf(await command(own, 'export')), count));
    },
    baseline: afterStart(KV_REPLAY),
  },
  backup: {
    input: [4_000, 'registers'],
    async stele(rig, count) {
      const own = await clusterOf(rig, count);
      // A journal can have several states of a register.
      return oneByOne(async () => ok((await backUp(own, 'n1')).states >= count));
    },
    baseline: afterStart([
      'a snapshot of the bucket',
      async (rig, count) => {
        const stream = await bucketOf(rig, count);
        return oneByOne(async () =>
          equal((await takeSnapshot(rig.kvConnection, stream, freshPath(rig))).state.messages, count),
        );
      },
    ]),
  },
  restore: {
    input: [2_000, 'registers'],
    async stele(rig, count) {
      const own = await clusterOf(rig, count);
      const files = [(await backUp(own, 'n1')).file, (await backUp(own, 'n2')).file];
      return inParts(async (timed) => {
        const data = freshPath(rig);
        const flags = ['--json', '--id', 'a1', '--members', 'a1,a2,a3', '--data', data];
        equal(
          JSON.parse(await timed(() => node(rig, rig.setup.stele, 'restore', ...files, ...flags))).registers,
          count,
        );
        await rm(data, { recursive: true });
      });
    },
    baseline: afterStart([
      'a restore of the bucket on one server',
      async (rig, count) => {
        const { kvConnection } = rig;
        const [stream, file] = [await bucketOf(rig, count), freshPath(rig)];
        const snapshot = await takeSnapshot(kvConnection, stream, file);
        const { streams } = await kvConnection.jetstreamManager();
        return inParts(async (timed) => {
          await streams.delete(stream);
          equal(await timed(() => restoreSnapshot(kvConnection, snapshot, file)), count);
        });
      },
    ]),
  },
};
