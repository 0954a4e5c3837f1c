import { equal } from 'node:assert/strict';
import { freshNames, KV_CREATES_WATCHED, KV_REPLAY, receiveAll, receiving, textOf, writeAll } from '../registers.ts';
import { connectRig, oncePerRig, type Rig, startMembers, warm } from '../rig.ts';
import { inParts, oneByOne, type Row } from '../row.ts';

/* The members of these rows have a stream of decisions. */

/** Writes registers, and returns once the stream has all of them. */
async function keptNames({ registers }: Rig, count: number) {
  const set = freshNames(count);
  const decisions = registers.decisions({ pattern: set.pattern, from: 'now' });
  await Promise.all([receiveAll(decisions, set), writeAll(registers, set)]);
  return set;
}

const startWithoutStream = oncePerRig(async (rig) => {
  const { site, setup, jetStream } = rig;
  const stele = await startMembers(site, setup);
  await warm(site, setup, stele, setup.warmSeconds);
  return connectRig(site, setup, { stele, jetStream });
});

export const STREAM: Record<string, Row> = {
  write: {
    input: [500, 'registers'],
    stele: ({ registers }, count) =>
      inParts(async (timed) => {
        const set = await timed(() => writeAll(registers, freshNames(count)));
        await receiveAll(registers.decisions({ pattern: set.pattern }), set);
      }),
    baseline: [
      'stele without a stream',
      async (rig, count) => {
        const { registers } = await startWithoutStream(rig);
        return oneByOne(() => writeAll(registers, freshNames(count)));
      },
    ],
  },
  follow: {
    input: [300, 'registers'],
    stele: (rig, count) => oneByOne(() => keptNames(rig, count)),
    baseline: KV_CREATES_WATCHED,
  },
  decisions: {
    input: [500, 'registers'],
    stele: receiving(({ other }, { pattern }) => other.decisions({ pattern })),
    baseline: KV_REPLAY,
  },
  mirror: {
    input: [500, 'registers'],
    async stele(rig, count) {
      const { pattern, names } = await keptNames(rig, count);
      return inParts(async (timed) => {
        await using mirror = await timed(() => rig.other.mirror(pattern));
        for (const name of names) equal(await mirror.read(name), textOf(name));
      });
    },
    baseline: KV_REPLAY,
  },
  'list-and-watch': {
    input: [500, 'registers'],
    stele: receiving(({ recipes, other }, { pattern }) => recipes.listAndWatch(other, pattern)),
    baseline: KV_REPLAY,
  },
};
