import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { type FakeSite, readStore, writeStore } from './fake-site.ts';
import { type Call, fails, prints } from './stage.ts';

const NOBODY = fails('stele: No member answered.', 3);

type Command = (site: FakeSite, call: Call) => string;

const flag = (args: readonly string[], name: string) => args[args.indexOf(name) + 1] ?? '';
const answeringOf = (site: FakeSite) => site.runningVoters.filter((one) => !site.silent.includes(one));

const COMMANDS: Readonly<Record<string, Command>> = {
  status(site, { args }) {
    if (args.includes('--expect-down')) return site.hasQuorum ? 'exit 1' : prints('quorum: no\n');
    const cluster = site.running(answeringOf(site)[0] ?? '')?.cluster;
    return site.hasQuorum ? prints(JSON.stringify({ cluster })) : NOBODY;
  },
  init(_, { args, cwd }) {
    if (readStore(cwd) !== undefined) return fails('stele: There is a store.', 4);
    const isLearner = args.includes('--learner');
    writeStore(cwd, { member: flag(args, '--id'), cluster: isLearner ? 'joined' : flag(args, '--cluster'), isLearner });
    return '';
  },
  restore(_, { args, cwd }) {
    const [, file = ''] = args;
    assert(existsSync(file), `There is no backup ${file}`);
    // The backup of a stream becomes too old while the first store is made.
    const isDoubted = file.includes('alone') || (file.includes('ageing') && flag(args, '--id') !== 'n1');
    if (isDoubted && !args.includes('--accept-loss')) return fails('stele: Add --accept-loss.', 2);
    writeStore(resolve(cwd, flag(args, '--data')), { member: flag(args, '--id'), cluster: 'restored' });
    return '';
  },
  backup(_, { args: [, file = ''], cwd }) {
    writeFileSync(resolve(cwd, file), '');
    return '';
  },
  verify: (_, { args: [, path = ''], cwd }) => prints(JSON.stringify(readStore(resolve(cwd, path)) ?? {})),
  import(site) {
    site.done.add('import');
    return '';
  },
  'members list'(site) {
    const answering = answeringOf(site);
    return answering.length === 0 ? NOBODY : prints(JSON.stringify(membersOf(site, answering)));
  },
  'members add'(site, { args: [, , id = ''] }) {
    assert(site.running(id)?.isLearner, `${id} is no learner`);
    writeStore(site.dataOf(id), { member: id, cluster: 'joined' });
    site.voters.push(id);
    return '';
  },
  'members remove'(site, { args: [, , id] }) {
    site.voters = site.voters.filter((one) => one !== id);
    return '';
  },
  'members verify': () => '',
};

/** Carries out the calls of `stele` that the scripts make in pods, and throws for any other. */
export function stele(site: FakeSite, call: Call): string {
  const [first = '', second] = call.args;
  const command = COMMANDS[first] ?? COMMANDS[`${first} ${second}`];
  assert(command !== undefined, `The stand-in does not know: stele ${call.args.join(' ')}`);
  return command(site, call);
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
