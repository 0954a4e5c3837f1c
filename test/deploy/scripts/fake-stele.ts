import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { type FakeSite, readStore, writeStore } from './fake-site.ts';
import { type Call, fails, prints } from './stage.ts';

const NOBODY = fails('stele: No member answered.', 3);

/** Carries out the calls of `stele` that the scripts make in pods, and throws for any other. */
export function stele(site: FakeSite, { args, cwd }: Call): string {
  const flag = (name: string) => args[args.indexOf(name) + 1] ?? '';
  const [command, object = '', id = ''] = args;
  const answering = site.runningVoters.filter((one) => !site.silent.includes(one));
  const cluster = site.running(answering[0] ?? '')?.cluster;
  switch (command === 'members' ? object : command) {
    case 'status':
      if (args.includes('--expect-down')) return site.hasQuorum ? 'exit 1' : prints('quorum: no\n');
      return site.hasQuorum ? prints(JSON.stringify({ cluster })) : NOBODY;
    case 'list':
      return answering.length === 0 ? NOBODY : prints(JSON.stringify(membersOf(site, answering)));
    case 'init': {
      if (readStore(cwd) !== undefined) return fails('stele: There is a store.', 4);
      const isLearner = args.includes('--learner');
      writeStore(cwd, { member: flag('--id'), cluster: isLearner ? 'joined' : flag('--cluster'), isLearner });
      return '';
    }
    case 'add':
      assert(site.running(id)?.isLearner, `${id} is no learner`);
      writeStore(site.dataOf(id), { member: id, cluster: 'joined' });
      site.voters.push(id);
      return '';
    case 'remove':
      site.voters = site.voters.filter((one) => one !== id);
      return '';
    case 'restore':
      assert(existsSync(object), `There is no backup ${object}`);
      if (object.includes('alone') && !args.includes('--accept-loss')) return fails('stele: Add --accept-loss.', 2);
      writeStore(resolve(cwd, flag('--data')), { member: flag('--id'), cluster: 'restored' });
      return '';
    case 'backup':
      writeFileSync(resolve(cwd, object), '');
      return '';
    case 'verify':
      return prints(command === 'members' ? '' : JSON.stringify(readStore(resolve(cwd, object)) ?? {}));
    case 'import':
      site.done.add('import');
      return '';
    default:
      assert.fail(`The stand-in does not know: stele ${args.join(' ')}`);
  }
}

/** A cluster with the name `new` has no registers, and serves only once all its members have met. */
function membersOf(site: FakeSite, answering: readonly string[]) {
  const members = site.voters.map((member) => {
    if (!answering.includes(member)) return { member, state: 'down', registers: null };
    if (site.running(member)?.cluster !== 'new') return { member, state: 'serving', registers: 1 };
    return { member, state: answering.length === site.voters.length ? 'serving' : 'joining', registers: 0 };
  });
  const learners = [...site.pods.keys()].filter((id) => site.running(id)?.isLearner).map((member) => ({ member }));
  return { epoch: 0, members, learners };
}
