import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { inspect } from 'node:util';

/** The contents of a file `stele.sqlite` here. */
export interface FakeStore {
  readonly member: string;
  readonly cluster: string;
  readonly isLearner?: boolean;
}

interface Pod {
  readonly revision: number;
  /** Whether it has left the container `store`. */
  isStarted: boolean;
  isEvicted: boolean;
  /** The number of calls before it starts, or before it is gone once evicted. */
  callsLeft: number;
}

/** Writes the files of a store. Each has the same text, so that a test can find it wherever it has moved. */
export function writeStore(directory: string, store: FakeStore): void {
  mkdirSync(directory, { recursive: true });
  for (const file of ['stele.sqlite', 'stele.sqlite-wal', '.beside'])
    writeFileSync(join(directory, file), JSON.stringify(store));
}

export function readStore(directory: string): FakeStore | undefined {
  const file = join(directory, 'stele.sqlite');
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
}

/** The state of Kubernetes and of the members that run on it. Volumes are real directories. */
export class FakeSite {
  readonly directory: string;
  replicas = 3;
  revision = 1;
  /** The keys of the ConfigMap `stele-stopped`, if it exists. */
  stopped: Set<string> | undefined;
  /** The pods, and the volumes that are claimed, by the ids of their members. */
  readonly pods = new Map<string, Pod>();
  readonly claims = new Map<string, string>();
  /** Whether each existing volume outlives its claim. */
  readonly volumes = new Map<string, boolean>();
  /** The nodes, and whether each is ready. n1 begins on node1, and so on. */
  readonly nodes = new Map([1, 2, 3, 4].map((index) => [`node${index}`, true]));
  /** The claims that are being deleted. */
  readonly releasing = new Set<string>();
  readonly secrets = new Map<string, Record<string, string>>();
  /** What this user may not do, as `kubectl auth can-i` is asked. */
  forbidden: readonly string[] = [];
  voters = ['n1', 'n2', 'n3'];
  /** The members that run, but do not answer. */
  silent: readonly string[] = [];
  /** The number of calls that an evicted pod needs to go, and a new one to start. */
  lag = 0;
  /** The commands that have left no other trace. */
  readonly done = new Set<string>();
  #volumeCount = 0;

  constructor(directory: string) {
    this.directory = directory;
    for (const volume of ['data', 'backups', 'shm']) mkdirSync(this.toolbox(volume), { recursive: true });
    this.settle();
  }

  toolbox(...path: readonly string[]): string {
    return join(this.directory, 'toolbox', ...path);
  }

  dataOf(id: string): string {
    return join(this.directory, 'volumes', this.claims.get(id) ?? 'none');
  }

  /** The directory in which a pod sees the ConfigMap. */
  viewOf(id: string): string {
    return join(this.directory, 'views', id);
  }

  nodeOf(id: string): string {
    return this.nodes.has(`node${id.slice(1)}`) ? `node${id.slice(1)}` : 'node4';
  }

  /** Returns the store on which a member or a learner runs. */
  running(id: string): FakeStore | undefined {
    return this.pods.get(id)?.isStarted && this.nodes.get(this.nodeOf(id)) ? readStore(this.dataOf(id)) : undefined;
  }

  get runningVoters(): string[] {
    return this.voters.filter((id) => this.running(id) !== undefined && !this.running(id)?.isLearner);
  }

  get hasQuorum(): boolean {
    return 2 * this.runningVoters.length > this.voters.length;
  }

  /** Shows the ConfigMap to a pod. Kubelet does so only for a new pod, or a changed one. */
  refresh(id: string): void {
    rmSync(this.viewOf(id), { recursive: true, force: true });
    mkdirSync(this.viewOf(id), { recursive: true });
    for (const key of this.stopped ?? []) writeFileSync(join(this.viewOf(id), key), '');
  }

  /** Deletes a claim, once no pod uses it. */
  release(id: string): void {
    if (this.claims.has(id)) this.releasing.add(id);
  }

  evict(id: string): void {
    const pod = this.pods.get(id);
    if (pod !== undefined) Object.assign(pod, { isStarted: false, isEvicted: true, callsLeft: this.lag });
  }

  /** Does the work of the controllers and of kubelet. */
  settle(): void {
    for (const [id, pod] of this.pods) {
      if (Number(id.slice(1)) > this.replicas || (pod.isEvicted && pod.callsLeft === 0)) this.pods.delete(id);
    }
    for (const id of this.releasing) {
      if (this.pods.has(id)) continue;
      const volume = this.claims.get(id) ?? '';
      if (!this.volumes.get(volume)) this.volumes.delete(volume);
      this.claims.delete(id);
      this.releasing.delete(id);
    }
    for (let index = 1; index <= this.replicas; index += 1) this.#advancePod(`n${index}`);
  }

  /** Lists the files of stores on all volumes that exist, by name and text. */
  storeFiles(): string[] {
    return [...this.volumes.keys()].flatMap((volume) => {
      const directory = join(this.directory, 'volumes', volume);
      const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((path) => join(directory, path));
      return paths.filter((path) => statSync(path).isFile()).map((path) => `${basename(path)} ${readFileSync(path)}`);
    });
  }

  /** Describes everything that a later run can depend on. */
  fingerprint(): string {
    const paths = readdirSync(this.directory, { recursive: true, encoding: 'utf8' });
    const state = inspect([{ ...this, directory: '' }, this.storeFiles()], { depth: null, maxArrayLength: null });
    return [state, ...paths.map((path) => path.replace(/\b(old|earlier)\.\w{6}\b/, '$1')).sort()].join('\n');
  }

  summary() {
    this.settle();
    const stores = [...this.pods.keys()].sort().map((id) => {
      const store = readStore(this.dataOf(id));
      const state = this.running(id) === undefined ? 'down' : store?.isLearner ? 'learns' : 'up';
      return `${id} ${store?.cluster ?? 'empty'} ${state}`;
    });
    return {
      stores,
      voters: [...this.voters],
      stopped: [...(this.stopped ?? [])].sort(),
      claims: [...this.claims.keys()].sort(),
      nodes: [...this.nodes.keys()],
      outdated: [...this.pods].filter(([, { revision }]) => revision !== this.revision).length,
      copies: readdirSync(this.toolbox('data')).filter((name) => /^old-/.test(name)),
      keysInMemory: readdirSync(this.toolbox('shm')),
      secrets: structuredClone(Object.fromEntries(this.secrets)),
      done: [...this.done].sort(),
    };
  }

  #advancePod(id: string): void {
    const pod = this.pods.get(id) ?? this.#createPod(id);
    if (pod.callsLeft > 0) pod.callsLeft -= 1;
    else pod.isStarted ||= existsSync(join(this.dataOf(id), 'stele.sqlite')) && !existsSync(join(this.viewOf(id), id));
  }

  #createPod(id: string): Pod {
    if (!this.claims.has(id)) {
      const volume = `${id}-${++this.#volumeCount}`;
      this.claims.set(id, volume);
      this.volumes.set(volume, false);
      mkdirSync(this.dataOf(id), { recursive: true });
    }
    const pod = { revision: this.revision, isStarted: false, isEvicted: false, callsLeft: this.lag };
    this.pods.set(id, pod);
    this.refresh(id);
    return pod;
  }
}
