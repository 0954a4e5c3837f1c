import { mayChange } from '../../../../src/cli/admin/change/checks.ts';
import { askCluster, lookAt } from '../../../../src/cli/admin/cluster/present.ts';
import { copyDecided } from '../../../../src/cli/admin/export/export.ts';
import { verifyMembers } from '../../../../src/cli/admin/verify/verify.ts';
import { RefusedError, UnavailableError } from '../../../../src/common/contract/errors.ts';
import { Retirements } from '../../../../src/protocol/retirement.ts';
import type { Condition } from './damage.ts';
import type { OperatedCluster } from './operated-cluster.ts';
import { PREFIX } from './tools-world.ts';
import { brokenIn, intactIn, owedBy } from './truth.ts';

/*
 * Each checker runs one tool against a running cluster. Members repair each other meanwhile, so a fact counts only if the
 * disks show it both before and after.
 */

type Checker = (cluster: OperatedCluster, condition: Condition, other: OperatedCluster) => Promise<void>;

const WHERE = { prefix: PREFIX };
const onProgress = () => undefined;

const checkVerify: Checker = async (cluster, { isSound, isReachable, silent }, other) => {
  const { world } = cluster;
  const [brokenBefore, intactBefore] = [brokenIn(cluster), intactIn(cluster)];
  const verified = await verifyMembers(world.connection, { ...WHERE, timeoutMs: 2_000, onProgress }).catch(noAnswer);
  const { outcome = 'incomplete', notCompared } = verified ?? {};
  world.count(`verify: ${outcome}`);
  const named = [verified?.differences, verified?.lost].flatMap(
    (list) => list?.registers.map(({ name }) => name) ?? [],
  );
  const isLive = (name: string) => !cluster.isRetired(name) && !other.isRetired(name);
  const missed = both(brokenBefore, brokenIn(cluster)).filter((name) => isLive(name) && !named.includes(name));
  world.check('verify names each lost or changed decision', notCompared?.length !== 0 || missed.length === 0, missed);
  world.check('verify agrees only with all stores', outcome !== 'agree' || (silent ?? named[0]) === undefined, silent);
  const slandered = isSound ? named : both(named, both(intactBefore, intactIn(cluster)));
  world.check('verify names no intact register', slandered.length === 0, slandered);
  world.check('verify agrees with a sound cluster', !isReachable || outcome === 'agree', notCompared);
};

const checkExport: Checker = async (cluster, { isSound, isReachable }) => {
  const { world, registers, won } = cluster;
  const { connection } = world;
  const owed = owedBy(cluster);
  const lines = new Map<string, string | undefined>();
  let rules = new Retirements();
  const isComplete = await copyDecided(
    { connection, registers, statuses: () => askCluster(connection, WHERE) },
    {
      isWanted: () => true,
      write: async (some) => {
        for (const { name, opId } of some) lines.set(name, opId);
      },
      writeRules: async (all) => {
        rules = all;
      },
      onProgress,
    },
  ).then(() => true, noAnswer);
  world.count(`export: ${isComplete ? 'complete' : 'failed'}`);
  world.check('a sound cluster is exported', isComplete ?? !isReachable, [...lines.keys()]);
  const isRight = (name: string) => (isSound ? lines.get(name) === won.get(name) : lines.has(name));
  const missed = (isSound ? owed : both(owed, owedBy(cluster))).filter((name) => !isRight(name) && !rules.covers(name));
  world.check('a complete export has each decision or its rule', !isComplete || missed.length === 0, missed);
};

const checkList: Checker = async (cluster, { isReachable, tampered, hasStranger }) => {
  const { world, registers, observer } = cluster;
  if (observer === undefined || hasStranger) return;
  const owed = owedBy(cluster);
  const names: string[] = [];
  const list = async () => {
    for await (const { name } of registers.list('>')) names.push(name);
  };
  const isComplete = await list().then(() => true, noAnswer);
  world.count(`list of an observer: ${isComplete ? 'complete' : 'failed'}`);
  world.check('the observer of a sound cluster lists', isComplete ?? !isReachable, names);
  const missed = both(owed, owedBy(cluster)).filter(
    (name) => !names.includes(name) && !cluster.isRetired(name) && name !== tampered,
  );
  world.check("an observer's list is complete, or fails", !isComplete || missed.length === 0, missed);
};

const checkRemovals: Checker = async (cluster, { isReachable }) => {
  const { world, members } = cluster;
  const downBefore = members.filter(({ serves }) => !serves);
  const present = await lookAt(world.connection, WHERE).catch(noAnswer);
  const down = downBefore.filter(({ serves }) => !serves);
  for (const { name } of members) {
    const answer = present === undefined ? 'unknown' : mayChange('remove', name, present).answer;
    world.count(`check of a removal: ${answer}`);
    const leavesMajority = 2 * down.filter((one) => one.name !== name).length < members.length - 1;
    const isCurrent = present?.members.length === members.length;
    world.check('a permitted change leaves a majority', answer !== 'yes' || !isCurrent || leavesMajority, name);
    world.check('a harmless change is permitted', answer === 'yes' || !isReachable || !leavesMajority, name);
  }
};

/** The comparison is first, because the reads of the others repair registers. */
export const LIVE_CHECKERS: readonly Checker[] = [checkVerify, checkList, checkExport, checkRemovals];

/** Accepts the errors by which a tool says that it does not know. */
export function noAnswer(error: unknown): undefined {
  if (!UnavailableError.is(error) && !RefusedError.is(error)) throw error;
}

function both(some: readonly string[], others: readonly string[]): string[] {
  return some.filter((name) => others.includes(name));
}
