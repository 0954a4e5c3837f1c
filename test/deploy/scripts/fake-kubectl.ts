import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { quoted } from '../engines/shell.ts';
import type { FakeSite } from './fake-site.ts';
import { type Call, fails, prints, STAND_INS } from './stage.ts';

const READY = '{.status.conditions[?(@.type=="Ready")].status}';
const NAME = '{.metadata.name}';

const idIn = (name: string) => `n${name.at(-1)}`;
const podOf = (id: string) => `stele-${id.slice(1)}`;
const flag = (args: readonly string[], name: string) => (args.includes(name) ? args[args.indexOf(name) + 1] : '') ?? '';
const word = (is: unknown) => (is ? 'True' : 'False');

/** Carries out the calls of `kubectl` that the scripts make, and throws for any other. */
export function kubectl(site: FakeSite, call: Call): string {
  const { args, input } = call;
  const [verb, object = ''] = args;
  switch (verb) {
    case 'get':
      return get(site, args);
    case 'exec':
      return exec(site, args);
    case 'create':
      return create(site, call);
    case 'auth':
      if (!site.forbidden.includes(args.slice(2, 4).join(' '))) return prints(args.includes('--quiet') ? '' : 'yes\n');
      return 'echo no; exit 1';
    case 'annotate':
      site.refresh(idIn(args[2] ?? ''));
      break;
    case 'scale':
      site.replicas = Number(flag(args, '--replicas'));
      break;
    case 'rollout':
      site.revision += 1;
      break;
    case 'wait':
      return flag(args, '--for').endsWith(`=${site.revision}`) ? '' : fails('error: timed out');
    case 'logs':
      break;
    case 'patch':
      patch(site, object, JSON.parse(flag(args, '--patch') || input).data);
      break;
    case 'delete':
      remove(site, args);
      break;
    default:
      assert.fail(`The stand-in does not know: kubectl ${args.join(' ')}`);
  }
  return '';
}

function remove(site: FakeSite, args: readonly string[]): void {
  const [kind, name = ''] = (args[1] ?? '').split('/');
  if (kind === 'pvc') site.release(idIn(name));
  else if (kind === 'node') site.nodes.delete(name);
  else site.pods.delete(idIn(kind === 'pod' ? name : flag(args, '--field-selector')));
}

function patch(site: FakeSite, object: string, data: Record<string, string> = {}): void {
  const [kind, name = ''] = object.split('/');
  if (kind === 'pv') site.volumes.set(name, true);
  else if (kind === 'secret') Object.assign(site.secrets.get(name) ?? assert.fail(`No ${object}`), data);
  else for (const [id, value] of Object.entries(data)) site.stopped?.[value === null ? 'delete' : 'add'](id);
}

function create(site: FakeSite, { args, cwd, input }: Call): string {
  if (args[1] === 'job') {
    site.done.add('job');
    return prints(`job.batch/${args[2]}\n`);
  }
  if (args[1] === '--raw') {
    site.evict(idIn(JSON.parse(input).metadata.name));
    site.done.add(`evict ${JSON.parse(input).metadata.name}`);
    return '';
  }
  if (args[1] === 'configmap') {
    if (site.stopped !== undefined) return fails('error: already exists');
    site.stopped = new Set();
    return '';
  }
  const files = flag(args, '--from-file').split(',');
  const data = Object.fromEntries(files.map((file) => [basename(file), readFileSync(resolve(cwd, file), 'base64')]));
  if (args.includes('--dry-run=client')) return prints(JSON.stringify({ data }));
  if (site.secrets.has(args[3] ?? '')) return fails('error: already exists');
  site.secrets.set(args[3] ?? '', data);
  return '';
}

function get(site: FakeSite, args: readonly string[]): string {
  const template = flag(args, '--output').replace(/^jsonpath=/, '') || NAME;
  if (args[1] === 'pvc') return prints([...site.claims.keys()].map((id) => `data-${podOf(id)}`).join(' '));
  if (args[1] === 'pods') {
    const named = flag(args, '--field-selector');
    if (named !== '') return prints(filled(template, fieldsOf(site, `pod/${idIn(named)}`)));
    const [, except] = flag(args, '--selector').split('!=');
    const pods = [...site.pods].filter(([, { revision }]) => String(revision) !== except);
    return prints(pods.map(([id]) => podOf(id)).join(' '));
  }
  const fields = fieldsOf(site, args[1] ?? '');
  if (fields === undefined) return args.includes('--ignore-not-found') ? '' : fails('Error from server (NotFound)');
  const value = { [NAME]: args[1], ...fields }[template];
  assert(value !== undefined || template.startsWith('{.data.'), `The stand-in does not know ${args.join(' ')}`);
  return prints(String(value ?? ''));
}

/** Fills in the template of a list that has one object or none. */
function filled(template: string, fields: Record<string, unknown> | undefined): string {
  if (fields === undefined) return '';
  const [, item = ''] = /^{range \.items\[\*\]}(.*){end}$/.exec(template) ?? assert.fail(`No list: ${template}`);
  return item.replace(/{.*?}/g, (field) => String(fields[field] ?? assert.fail(`The stand-in does not know ${field}`)));
}

/** Returns what each template of an object prints. Undefined if there is no such object. */
function fieldsOf(site: FakeSite, object: string): Record<string, unknown> | undefined {
  const [kind, name = ''] = object.split('/');
  const id = idIn(name);
  const pod = site.pods.get(id);
  const secret = site.secrets.get(name);
  switch (kind) {
    case 'statefulset':
      return {
        '{.spec.replicas}': site.replicas,
        '{.metadata.namespace}': 'default',
        '{.metadata.generation}': site.revision,
        '{.status.updateRevision}': site.revision,
        '{.spec.template.spec.volumes[?(@.name=="stopped")].name}': 'stopped',
        '{.spec.template.spec.containers[?(@.name=="member")].name}': 'member',
      };
    case 'pod':
      return (
        pod && {
          '{.status.conditions[?(@.type=="Initialized")].status}': word(pod.isStarted),
          '{.metadata.labels.controller-revision-hash}': pod.revision,
          '{.metadata.deletionTimestamp}': pod.isEvicted ? '2027-01-15T08:00:00Z' : '',
          [READY]: word(site.running(id)),
          '{.spec.nodeName}': site.nodeOf(id),
        }
      );
    case 'node': {
      const fields = {
        [READY]: word(site.nodes.get(name)),
        '{.metadata.labels.kubernetes\\.io/hostname}': `${name}.lan`,
      };
      return site.nodes.has(name) ? fields : undefined;
    }
    case 'pvc':
      return site.claims.has(id) ? { '{.spec.volumeName}': site.claims.get(id) } : undefined;
    case 'pv': {
      // Only the first volume of each member is on its first node.
      const place = /^n(\d)-\1$/.test(name) ? `node${name.at(-1)}.lan` : 'node4.lan';
      return { '{.spec.nodeAffinity.required.nodeSelectorTerms[*].matchExpressions[*].values[*]}': place };
    }
    case 'configmap': {
      const keys = [...(site.stopped ?? [])].map((key) => ` ${key}`).join('');
      return site.stopped && { 'go-template={{range $id, $_ := .data}} {{$id}}{{end}}': keys };
    }
    case 'secret':
      return (
        secret &&
        Object.fromEntries(Object.entries(secret).map(([key, value]) => [`{.data.${key.replace('.', '\\.')}}`, value]))
      );
    case 'job.batch':
      return { '{.status.conditions[?(@.status=="True")].type}': 'Complete' };
    default:
      return {};
  }
}

/** Runs the real command, with the directories of the pod's volumes in place of their paths. */
function exec(site: FakeSite, args: readonly string[]): string {
  const pod = args.find((arg) => arg.startsWith('stele-')) ?? '';
  const words = args.slice(args.indexOf('--') + 1);
  const id = idIn(pod);
  const isToolbox = pod === 'stele-toolbox-0';
  if (!isToolbox) {
    const isMember = flag(args, '--container') === 'member';
    const runs = isMember ? site.running(id) !== undefined : site.pods.get(id)?.isStarted === false;
    if (!runs || !site.nodes.get(site.nodeOf(id))) return fails('error: container not found');
    if (words[0] === 'node') return site.silent.includes(id) ? fails('fetch failed') : prints(statusOf(site, id));
  }
  const mounts: Record<string, string> = isToolbox
    ? { data: site.toolbox('data'), backups: site.toolbox('backups'), 'dev/shm': site.toolbox('shm') }
    : { data: site.dataOf(id), stopped: site.viewOf(id) };
  const mounted = words.map((text) =>
    text.replace(/(?<![\w.-])\/(data|backups|stopped|dev\/shm)\b/g, (path, name) => mounts[name] ?? path),
  );
  const input = args.includes('--stdin') ? '' : '</dev/null';
  return `cd ${quoted(mounts.data ?? '')}; PATH=${quoted(STAND_INS)}/pod:$PATH; exec ${mounted.map(quoted).join(' ')} ${input}`;
}

/** Returns the line that restart.sh makes of the page `/status`. */
function statusOf({ voters, runningVoters }: FakeSite, id: string): string {
  const down = voters.length - runningVoters.length;
  return `answer: serving ${voters.indexOf(id)} ${voters.length} ${voters.join()} ${down}\n`;
}
