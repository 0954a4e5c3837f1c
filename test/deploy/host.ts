import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { MAIN } from '../support/command.ts';
import { temporaryDirectory } from '../support/host.ts';

const COMMANDS = join(import.meta.dirname, 'commands');
const LOOK_MS = 100;

/** What a deployment gives to the process of a member, or to an operator's commands. */
export interface Container {
  readonly name: string;
  readonly environment: Readonly<Record<string, string>>;
  /** The volumes: paths that it knows, and directories of this machine. */
  readonly volumes: Readonly<Record<string, string>>;
  readonly directory?: string;
}

/** When the supervisor of a deployment starts a member. */
export interface Policy {
  /** Whether it starts one that ended with this exit code again. */
  readonly restarts: (code: number | null) => boolean;
}

/**
 * Runs the containers of a deployment as plain processes. Members are started again as the deployment does it, and the commands of
 * `commands/` stand in for those that reach it.
 */
export class Host {
  readonly directory: string;
  readonly #policy: Policy;
  readonly #children = new Set<ChildProcess>();
  readonly #logs = new Map<string, string>();
  #isStopped = false;
  readonly #supervised: Promise<void>[] = [];

  private constructor(directory: string, policy: Policy) {
    this.directory = directory;
    this.#policy = policy;
  }

  static async make(policy: Policy): Promise<Host> {
    const directory = await temporaryDirectory();
    await mkdir(join(directory, 'shell'));
    return new Host(directory, policy);
  }

  path(...parts: readonly string[]): string {
    return join(this.directory, ...parts);
  }

  log(): string {
    return [...this.#logs].map(([name, log]) => `${name}:\n${log.slice(-2_000)}`).join('\n');
  }

  async add({ name, environment, volumes, directory = '/' }: Container): Promise<void> {
    await mkdir(this.path(name), { recursive: true });
    for (const volume of Object.values(volumes)) await mkdir(volume, { recursive: true });
    const exported = Object.entries(environment).map(
      ([key, value]) => `export ${key}='${translate(value, volumes)}'\n`,
    );
    const script = Object.entries(volumes).map(([path, volume]) => `s#${path}#${volume}#g\n`);
    await writeFile(this.path(name, 'environment'), exported.join(''));
    await writeFile(this.path(name, 'volumes'), script.join(''));
    await writeFile(this.path(name, 'directory'), translate(directory, volumes));
  }

  /** Runs a member from now on, unless its supervisor is told to stop it. */
  async supervise(name: string, dataDir: string): Promise<void> {
    await writeFile(this.path(name, 'wanted'), '');
    this.#supervised.push(this.#supervise(name, dataDir));
  }

  /** Runs commands of a page in a shell. @param environment further variables. */
  async run(commands: string, environment: Readonly<Record<string, string>> = {}): Promise<string> {
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('STELE_'));
    const env = { ...Object.fromEntries(inherited), ...this.#environment(), ...environment };
    const options = { cwd: this.path('shell'), env, timeout: 60_000 };
    const { stdout, stderr } = await promisify(execFile)('sh', ['-c', commands], options).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${this.log()}`);
    });
    return `${stdout}${stderr}`;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const child of this.#children) child.kill('SIGKILL');
    await Promise.all(this.#supervised);
  }

  /** Empties the disk of a member while it runs. */
  async loseDisk(dataDir: string): Promise<void> {
    for (const name of await readdir(dataDir)) await rm(join(dataDir, name), { recursive: true });
  }

  #environment(): Record<string, string> {
    return { PATH: `${COMMANDS}:${process.env.PATH}`, HOST: this.directory, NODE: process.execPath, MAIN };
  }

  async #supervise(name: string, dataDir: string): Promise<void> {
    const [wanted, running] = [this.path(name, 'wanted'), this.path(name, 'running')];
    for (; !this.#isStopped; await sleep(LOOK_MS)) {
      if (!existsSync(wanted)) continue;
      await writeFile(running, '');
      const code = await this.#runMember(name, dataDir, wanted);
      if (!this.#policy.restarts(code)) await rm(wanted, { force: true });
      await rm(running, { force: true });
    }
  }

  async #runMember(name: string, dataDir: string, wanted: string): Promise<number | null> {
    const args = [MAIN, 'node', '--data', dataDir, '--log-format', 'json'];
    const child = spawn(process.execPath, args, {
      env: { PATH: process.env.PATH, ...(await this.#variablesOf(name)) },
    });
    this.#children.add(child);
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk: Buffer) => this.#logs.set(name, `${this.#logs.get(name) ?? ''}${chunk}`));
    }
    const timer = setInterval(() => existsSync(wanted) || child.kill('SIGTERM'), LOOK_MS);
    const [code] = (await once(child, 'exit')) as [number | null];
    clearInterval(timer);
    this.#children.delete(child);
    return code;
  }

  async #variablesOf(name: string): Promise<Record<string, string>> {
    const text = await readFile(this.path(name, 'environment'), 'utf8');
    return Object.fromEntries(Array.from(text.matchAll(/^export (\w+)='(.*)'$/gm), ([, key, value]) => [key, value]));
  }
}

function translate(text: string, volumes: Readonly<Record<string, string>>): string {
  return Object.entries(volumes).reduce((translated, [path, volume]) => translated.replaceAll(path, volume), text);
}
