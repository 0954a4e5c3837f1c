import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { EXIT } from '../../src/cli/failure.ts';
import { serveHttp } from '../../src/cli/http.ts';
import { createProgram } from '../../src/cli/program.ts';
import { DEFAULT_SETTINGS } from '../../src/common/settings.ts';
import { storeFileOf } from '../../src/store/files.ts';
import { temporaryDirectory } from '../support/host.ts';
import { DEPLOYED, makeCertificates } from '../support/secured-nats.ts';

const ROOT = join(import.meta.dirname, '../..');
const read = (file: string) => readFileSync(join(ROOT, file), 'utf8');

interface Service {
  readonly command?: string | readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly volumes?: readonly string[];
  readonly working_dir?: string;
  readonly stop_grace_period?: string;
}

const compose = parse(read('docker-compose.yml'), { merge: true }) as {
  readonly services: Readonly<Record<string, Service>>;
  readonly secrets: Readonly<Record<string, { readonly file: string }>>;
};
const [set, budget, service] = parseAllDocuments(read('deploy/kubernetes/stele.yaml')).map((document) =>
  document.toJS(),
);
const { template } = set.spec;
const [pod] = template.spec.containers;
const [natsSet, natsBudget] = parseAllDocuments(read('deploy/nats/kubernetes.yaml')).map((document) => document.toJS());
const toolbox = parse(read('deploy/kubernetes/toolbox.yaml')).spec.template.spec;
const job = parse(read('deploy/kubernetes/backup.yaml')).spec.jobTemplate.spec.template.spec;
const unit = read('deploy/systemd/stele.service');

const program = await createProgram();

/** Lists the variables that a command reads. */
function variablesOf(...names: readonly string[]): readonly (string | undefined)[] {
  const commands = program.commands.filter((command) => names.includes(command.name()));
  return commands.flatMap(({ options }) => options.map(({ envVar }) => envVar));
}

test('the services set only variables that stele reads', () => {
  const { n1, n2, n3, writer, operator } = compose.services;
  const ofMembers = [n1, n2, n3].flatMap((member) => Object.keys(member?.environment ?? {}));
  const ofPods = pod.env.map(({ name }: { name: string }) => name).filter((name: string) => name !== 'INDEX');
  const ofImage = /^ENV .*$/m.exec(read('Dockerfile'))?.[0].match(/STELE_\w+/g) ?? [];
  expect(variablesOf('node', 'init')).toEqual(expect.arrayContaining([...ofMembers, ...ofPods, ...ofImage]));
  const ofClients = [writer, operator].flatMap((client) => Object.keys(client?.environment ?? {}));
  expect(variablesOf('write')).toEqual(expect.arrayContaining(ofClients));
});

test('on Kubernetes the backups connect as the operator, and no volume blocks a drain or is lost in one', () => {
  const { env } = toolbox.containers[0];
  expect(variablesOf('backup')).toEqual(expect.arrayContaining(env.map(({ name }: { name: string }) => name)));
  expect(job.containers[0].env).toEqual(env);
  const kinds = [template.spec, toolbox, job].flatMap(({ volumes }) => volumes.flatMap(Object.keys));
  expect(new Set(kinds)).toEqual(new Set(['name', 'secret', 'configMap', 'persistentVolumeClaim']));
});

test('health checks and probes ask for pages that a member has, where it serves them', async () => {
  const url = await serveHttp({ host: '127.0.0.1', port: 0 }, { prefix: 'register' });
  const checks = [read('Dockerfile'), read('docker-compose.yml')].flatMap((text) =>
    Array.from(text.matchAll(/http:\/\/127\.0\.0\.1:8223(\/\w+)/g), ([, page = '']) => page),
  );
  const probes = [pod.livenessProbe, pod.readinessProbe].map(({ httpGet }) => httpGet.path);
  expect([checks, probes]).toEqual([
    ['/livez', '/readyz'],
    ['/livez', '/readyz'],
  ]);
  for (const page of new Set([...checks, ...probes])) expect((await fetch(url + page)).status, page).not.toBe(404);
  expect(compose.services.n1?.environment?.STELE_HTTP).toBe('0.0.0.0:8223');
  expect(pod.env).toContainEqual({ name: 'STELE_HTTP', value: '0.0.0.0:8223' });
  expect([pod.ports, service.spec.ports]).toEqual([
    [{ name: 'http', containerPort: 8223 }],
    [{ name: 'http', port: 8223 }],
  ]);
});

test('compose mounts files that are there, or that certificates.sh makes for it to read', async () => {
  const directory = await temporaryDirectory();
  await cp(join(DEPLOYED, 'certificates.sh'), join(directory, 'certificates.sh'));
  makeCertificates(directory);
  // Containers have users of their own. The directory keeps all others out.
  expect(statSync(join(directory, 'certificates')).mode & 0o777).toBe(0o700);
  for (const { file } of Object.values(compose.secrets)) {
    const made = file.replace('deploy/nats', directory);
    expect(statSync(made).mode & 0o004, file).not.toBe(0);
  }
  const mounted = Object.values(compose.services).flatMap(({ volumes = [] }) =>
    volumes.map((one) => one.split(':')[0]),
  );
  const files = mounted.filter((path = '') => path.startsWith('./'));
  expect(files).not.toEqual([]);
  expect(files.filter((file = '') => !existsSync(join(ROOT, file)))).toEqual([]);
});

test('Kubernetes keeps a majority, and makes no store by itself', () => {
  const { labels } = template.metadata;
  for (const selector of [set.spec.selector, budget.spec.selector]) expect(selector.matchLabels).toEqual(labels);
  for (const spread of template.spec.topologySpreadConstraints)
    expect(spread.labelSelector.matchLabels).toEqual(labels);
  expect(service.spec.selector).toEqual(labels);
  expect([set.spec.replicas, budget.spec.maxUnavailable]).toEqual([3, 1]);
  const [waiting] = template.spec.initContainers;
  expect(waiting.command.join(' ')).toContain(`until [ -e ${storeFileOf('/data')} ]`);
});

test('on Kubernetes a member that is stopped again just before it starts keeps waiting', async () => {
  const [waiting] = template.spec.initContainers;
  // Each sleep is replaced by what the operator does meanwhile.
  const script = `
    mkdir data stopped; touch data/stele.sqlite stopped/n3; INDEX=3 sleeps=0
    sleep() {
      case $((sleeps += 1)) in 1 | 4) echo start; rm stopped/n3 ;; 2) echo stop; touch stopped/n3 ;; esac
    }
    ${waiting.command.at(-1).replaceAll(/\/(data|stopped)\//g, '$1/')}
    echo started`;
  const said = execFileSync('sh', ['-c', script], {
    cwd: await temporaryDirectory(),
    encoding: 'utf8',
    timeout: 5_000,
  });
  expect(said.trimEnd().split('\n').slice(1)).toEqual(['start', 'stop', 'start', 'started']);
});

test.each([
  ['members', set, budget],
  ['NATS servers', natsSet, natsBudget],
])('on Kubernetes the %s have a node each, and only evictions within the budget restart them', (_, { spec }, own) => {
  const labelSelector = { matchLabels: spec.template.metadata.labels };
  expect(spec.template.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution).toEqual([
    { topologyKey: 'kubernetes.io/hostname', labelSelector },
  ]);
  expect(spec.updateStrategy).toEqual({ type: 'OnDelete' });
  // Without that policy, the budget refuses to evict pods that a wrong setting has left unready.
  expect(own.spec).toEqual({ maxUnavailable: 1, unhealthyPodEvictionPolicy: 'AlwaysAllow', selector: labelSelector });
});

test('JetStream keeps the stream on a volume, one for each server', () => {
  const [, directory = ''] = /^ +store_dir: "(.*)"$/m.exec(read('deploy/nats/server.conf')) ?? [];
  for (const name of ['nats-1', 'nats-2', 'nats-3']) {
    const { volumes, working_dir: workingDir = '' } = compose.services[name] ?? {};
    expect(volumes).toContain(`${name}:${join(workingDir, directory)}`);
  }
  const [{ workingDir, volumeMounts }] = natsSet.spec.template.spec.containers;
  expect(directory).toMatch(/^\w+$/);
  expect(volumeMounts).toContainEqual({
    name: natsSet.spec.volumeClaimTemplates[0].metadata.name,
    mountPath: workingDir,
  });
});

test('systemd lets V8 use protection keys, and kills no member for another system call', () => {
  expect(unit).toMatch(/^SystemCallFilter=@system-service @pkey$/m);
  expect(unit).toMatch(/^SystemCallErrorNumber=EPERM$/m);
});

test('systemd starts a member again, unless that cannot help', () => {
  const settingOf = (name: string) => new RegExp(`^${name}=(.*)$`, 'm').exec(unit)?.[1];
  const [, ...args] = settingOf('ExecStart')?.split(' ') ?? [];
  const [command = '', ...flags] = args.filter((arg) => !arg.startsWith('/'));
  const known = program.commands.find((one) => one.name() === command)?.options.map(({ long }) => long);
  expect(known).toEqual(expect.arrayContaining(flags));
  const hopeless = [EXIT.badInput, EXIT.storeRefused, EXIT.driverMissing];
  expect(settingOf('RestartPreventExitStatus')).toBe(hopeless.join(' '));
});

test('nothing ends a member before it has drained', () => {
  // After the drain, it has two seconds for what is under way, and one for its last answers.
  const drainSeconds = DEFAULT_SETTINGS.drainTimeoutMs / 1_000 + 3;
  const graces = [compose.services.n1?.stop_grace_period, /^TimeoutStopSec=(.*)$/m.exec(unit)?.[1]];
  for (const grace of graces) expect(Number.parseInt(grace ?? '', 10)).toBeGreaterThan(drainSeconds);
  expect(template.spec.terminationGracePeriodSeconds ?? 30).toBeGreaterThan(drainSeconds);
});
