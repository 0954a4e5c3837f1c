import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { quoted, until } from '../shell.ts';
import { type Cluster, SPARE_NODE } from './cluster/cluster.ts';

/** Runs `children/client.ts` in the network of a node, and remembers which writes were won. */
export class Clients {
  readonly #cluster: Cluster;
  readonly #command: string;
  #logs: string[] = [];
  #runs = 0;

  private constructor(cluster: Cluster, command: string) {
    this.#cluster = cluster;
    this.#command = command;
  }

  /** @param certificates the directory that has, or will have, the certificates. */
  static async prepare(cluster: Cluster, certificates: string): Promise<Clients> {
    const outfile = join(cluster.work, 'client.mjs');
    await build({
      entryPoints: [join(import.meta.dirname, 'children/client.ts')],
      outfile,
      bundle: true,
      platform: 'node',
      format: 'esm',
      banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);" },
      logLevel: 'error',
    });
    const command = `env --chdir ${quoted(certificates)} nsenter --net=/run/netns/${SPARE_NODE} node ${quoted(outfile)}`;
    return new Clients(cluster, command);
  }

  /** Runs some steps under a steady writer, and returns the lines of the writes that were not won. */
  async writeDuring(steps: () => Promise<unknown>, scope = 'orders.steady'): Promise<string[]> {
    const { shell, work } = this.#cluster;
    const log = join(work, `writes-${++this.#runs}.log`);
    const addresses = "{range .items[*]}{.spec.clusterIP} {.metadata.name}{'\\n'}{end}";
    await shell(
      `(echo 127.0.0.1 localhost; kubectl get service nats-{1,2,3} --output jsonpath="${addresses}") >/etc/hosts`,
    );
    const pid = await shell(`${this.#command} write ${scope} ${quoted(log)} >${quoted(log)}.errors 2>&1 & echo $!`);
    const untilLogged = (pattern: string) =>
      until(shell, `tail -n 1 ${quoted(log)} | grep '^${pattern}' || { cat ${quoted(log)}.errors; false; }`);
    this.#logs.push(log);
    await untilLogged('won');
    await steps();
    await untilLogged('won');
    await shell(`kill ${pid}`);
    await untilLogged('ended');
    const lines = (await readFile(log, 'utf8')).split('\n').slice(0, -2);
    const failed = lines.filter((line) => !line.startsWith('won '));
    console.log(`    ${lines.length - failed.length} of ${lines.length} writes were won`);
    return failed;
  }

  /** Like `writeDuring`, but rejects if a write fails. */
  async undisturbedBy(steps: () => Promise<unknown>): Promise<void> {
    const failed = await this.writeDuring(steps);
    assert(failed.length === 0, `${failed.length} writes failed, such as:\n${failed.slice(0, 5).join('\n')}`);
  }

  /** Reads every won write back, in a new process. It rejects if one is missing or differs. */
  async check(): Promise<void> {
    const count = await this.#cluster.shell(`${this.#command} check ${this.#logs.map(quoted).join(' ')}`);
    assert(Number(count) > 0, `No write was read back: ${count}`);
    console.log(`    all ${Number(count)} won writes were read back`);
  }

  /** Leaves the writes so far out of later checks. */
  forget(): void {
    this.#logs = [];
  }
}
