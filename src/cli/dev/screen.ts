import { relative } from 'node:path';
import { DEFAULT_PREFIX } from '../../common/contract/subjects.ts';
import { DEFAULT_NATS_PORT } from '../options.ts';
import { steleCommand } from './own-command.ts';
import type { Supervised } from './supervised.ts';

/** Describes a serving cluster, with commands to try next. */
export function devScreen(
  url: string,
  dataDir: string,
  nats: Supervised,
  members: readonly Supervised[],
  page: string | undefined,
): string {
  const isUsualPort = url.endsWith(`:${DEFAULT_NATS_PORT}`);
  const stele = steleCommand();
  const flags = isUsualPort ? '' : ` --nats ${url}`;
  const natsCli = isUsualPort ? 'nats' : `nats --server ${url}`;
  const prefix = process.env.STELE_PREFIX ?? DEFAULT_PREFIX;
  const fromHere = relative('.', dataDir) || '.';
  const directory = fromHere.startsWith('..') ? dataDir : fromHere;
  const up = members.filter(({ pid }) => pid !== undefined);
  const steps = [
    [`${stele} write orders.17 alice${flags}`, 'the first write wins (exit code 0)'],
    [`${stele} write orders.17 bob${flags}`, 'a later one loses, and prints alice (exit code 1)'],
    [`${stele} read orders.17${flags}`, 'alice, whichever member answers'],
    [`${stele} watch 'orders.>'${flags}`, 'decisions as they happen'],
    [`${stele} status${flags}`, 'which members are up, and whether they have a quorum'],
  ];
  const victim = up.at(-1);
  const kill = process.platform === 'win32' ? 'taskkill /f /pid' : 'kill -9';
  if (up.length >= 3)
    steps.push([`${kill} ${victim?.pid}`, `${victim?.name} dies and restarts; the others keep serving`]);
  const width = Math.max(...steps.map(([command = '']) => command.length));
  const processes = members.map(({ name, pid }) => {
    return `  ${name.padEnd(4)}  ${directory}/${name}  (${pid === undefined ? 'does not run: see above' : `process ${pid}`})`;
  });
  const addresses = up.flatMap(({ name, metrics }) => (metrics === undefined ? [] : `${name} serves ${metrics}\n`));
  return `
A NATS server and ${up.length} ${up.length === 1 ? 'member' : 'members'} are up on this machine.

  nats  ${url}  (process ${nats.pid})
${processes.join('\n')}
${page === undefined ? '' : `\nSee it, and break it:  ${page}\n`}
Try next, in another terminal in this directory:

${steps.map(([command = '', what]) => `  ${command.padEnd(width)}   # ${what}`).join('\n')}

Any NATS client will do, such as the command line of NATS (https://github.com/nats-io/natscli):

  ${natsCli} request ${prefix}.write.orders.18 carol
  ${natsCli} request ${prefix}.read.orders.18 ''
  ${natsCli} subscribe '${prefix}.decided.>'
  ${natsCli} micro stats register

${addresses.join('')}
Ctrl-C stops the cluster; what was written stays in ${directory}.`;
}
