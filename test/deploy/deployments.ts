import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { commandsBelow, type Deployment } from '../docs/commands.ts';
import { readPage } from '../docs/page.ts';
import { freePort } from '../support/host.ts';
import type { SecuredNats } from '../support/secured-nats.ts';
import type { Entrances } from './features.ts';
import { type Container, Host } from './host.ts';

/** The addresses in the files of deployments. */
const ADDRESSES = 'tls://nats-1,tls://nats-2,tls://nats-3';
const IDS = ['n1', 'n2', 'n3'];
/** Exit codes after which systemd leaves a member stopped. */
const HOPELESS = /^RestartPreventExitStatus=(.*)$/m.exec(readPage('deploy/systemd/stele.service'))?.[1]?.split(' ');

/** The deployments that plain processes can imitate. */
export type Imitated = Exclude<Deployment, 'Kubernetes'>;

/** A cluster as a deployment runs it. */
export interface Deployed extends Pick<Entrances, 'admin' | 'metrics'> {
  readonly host: Host;
  readonly dataOf: (id: string) => string;
  /** Runs the commands of a page for this deployment, in order. */
  readonly follow: (
    path: string,
    heading: string,
    ids?: readonly string[],
    edit?: (text: string) => string,
  ) => Promise<string>;
  /** Runs commands in the shell of the operator. */
  readonly operate: (commands: string) => Promise<string>;
  /** Runs commands on the machine of a member, with systemd. */
  readonly runOn: (id: string, commands: string) => Promise<string>;
}

interface Service {
  readonly environment: Readonly<Record<string, string>>;
  readonly secrets: readonly (string | { readonly source: string; readonly target: string })[];
  readonly volumes: readonly string[];
  readonly working_dir?: string;
}

/** Makes the containers of a deployment out of its own files. Nothing runs yet. */
export async function deploy(deployment: Imitated, nats: SecuredNats): Promise<Deployed> {
  const isSystemd = deployment === 'systemd';
  const restarts = (code: number | null) => !isSystemd || !HOPELESS?.includes(String(code));
  const host = await Host.make({ restarts });
  const dataOf = (id: string) => host.path(id, 'data');
  const servers = nats.servers.map(({ port }) => `tls://localhost:${port}`).join();
  const here = (text: string) => text.replaceAll(ADDRESSES, servers);
  const containers = { systemd: machines, Compose: services }[deployment](host, nats);
  const metrics: string[] = [];
  for (const { environment, ...container } of containers) {
    const { STELE_HTTP, ...others } = environment;
    const translated = Object.entries(others).map(([name, value]) => [name, here(value)]);
    if (STELE_HTTP !== undefined) {
      // The members share this machine.
      const address = `127.0.0.1:${await freePort()}`;
      translated.push(['STELE_HTTP', address]);
      metrics.push(`http://${address}/metrics`);
    }
    await host.add({ ...container, environment: Object.fromEntries(translated) });
  }
  if (isSystemd) await prepareMachines(host, nats, here);
  const prelude = commandsBelow('docs/RUNBOOK.md', 'First').find(({ of }) => of === deployment)?.text ?? '';
  const operate = (text: string) => host.run(`set -e\n${prelude}\n${text}`);
  const runOn = (id: string, text: string) => host.run(`set -e\n${onMachine(host, id, text)}`, { MACHINE: id });
  const follow = async (
    path: string,
    heading: string,
    ids: readonly string[] = ['n3'],
    edit = (text: string) => text,
  ) => {
    let said = '';
    for (const { of, text } of commandsBelow(path, heading)) {
      if (of !== undefined && of !== deployment) continue;
      if (of !== 'systemd') said += await operate(edit(text));
      else for (const id of ids) said += await runOn(id, edit(text).replace('--id n1 ', `--id ${id} `));
    }
    return said;
  };
  // Only Compose has a container for this user. Elsewhere it has the variables of docs/SECURITY.md.
  const files = `STELE_TLS_CA=${nats.path('servers.pem')} STELE_TLS_CERT=${nats.path('admin.pem')} STELE_TLS_KEY=${nats.path('admin.key')}`;
  const admin =
    deployment === 'Compose'
      ? 'docker compose run --rm -T admin'
      : `env STELE_NATS=${servers} ${files} STELE_INBOX_PREFIX=_INBOX.admin stele`;
  return { host, dataOf, follow, operate, runOn, admin, metrics };
}

/** Puts the directories of one machine in place of those that all have. */
function onMachine(host: Host, id: string, text: string): string {
  return text.replaceAll('/var/lib/stele', host.path(id, 'data')).replaceAll('/etc/stele', host.path(id, 'etc'));
}

/** The file of variables that docs/DEPLOY.md gives to a machine. */
function variablesIn(file: string): string {
  const [, text] = new RegExp(`^cat >${file} <<END\\n(.*?)^END$`, 'ms').exec(readPage('docs/DEPLOY.md')) ?? [];
  if (text === undefined) throw new Error(`docs/DEPLOY.md does not write ${file}`);
  return text;
}

function machines(host: Host, nats: SecuredNats): Container[] {
  return IDS.map((name) => {
    const lines = variablesIn('/etc/stele/environment')
      .replaceAll('/n1.', `/${name}.`)
      .replaceAll('/etc/stele', nats.path(''));
    const environment = Object.fromEntries(
      lines
        .trim()
        .split('\n')
        .map((line) => line.split(/=(.*)/s).slice(0, 2)),
    );
    return { name, environment, volumes: { '/var/lib/stele': host.path(name, 'data') } };
  });
}

async function prepareMachines(host: Host, nats: SecuredNats, here: (text: string) => string): Promise<void> {
  for (const id of IDS) {
    await mkdir(host.path(id, 'etc'));
    const variables = variablesIn('/etc/stele/environment').replaceAll('/n1.', `/${id}.`);
    await writeFile(host.path(id, 'etc', 'environment'), here(variables).replaceAll('/etc/stele', nats.path('')));
  }
  for (const file of ['servers.pem', 'operator.pem', 'operator.key'])
    await cp(nats.path(file), host.path('shell', file));
  const variables = here(variablesIn('operator.env')).replaceAll('$PWD', host.path('shell'));
  await writeFile(host.path('shell', 'operator.env'), variables);
}

function services(host: Host, nats: SecuredNats): Container[] {
  const compose = parse(readPage('docker-compose.yml'), { merge: true }) as { services: Record<string, Service> };
  return [...IDS, 'operator', 'admin'].map((name) => {
    const { environment, secrets, volumes, working_dir: directory = '/' } = compose.services[name] as Service;
    const paths = secrets.map((secret): [string, string] =>
      typeof secret === 'string' ? [secret, secret] : [secret.target, secret.source],
    );
    const certificates = paths.map(([target, source]): [string, string] => [
      `/run/secrets/${target}`,
      nats.path(source),
    ]);
    const mounted = volumes
      .map((volume) => volume.split(':'))
      .map(([from = '', to = '']) => [to, volumeOf(host, from)]);
    return {
      name,
      environment: translated({ STELE_DATA: '/data', ...environment }, certificates),
      volumes: Object.fromEntries(mounted),
      directory,
    };
  });
}

function volumeOf(host: Host, volume: string): string {
  return IDS.includes(volume) ? host.path(volume, 'data') : host.path('volumes', volume);
}

function translated(
  environment: Readonly<Record<string, string>>,
  paths: readonly (readonly [string, string])[],
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(environment).map(([name, value]) => {
      const found = paths.find(([path]) => value.startsWith(path));
      return [name, found === undefined ? value : join(found[1], value.slice(found[0].length))];
    }),
  );
}
