import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { commandsBelow } from '../../../docs/commands.ts';
import { RUNBOOK } from '../deployed.ts';
import { after, quoted, type Shell, until } from '../shell.ts';

/** Returns the blocks below a heading that apply to Kubernetes. */
export function blocksOf(page: string, heading: string): string[] {
  const blocks = commandsBelow(page, heading).filter(({ of = 'Kubernetes' }) => of === 'Kubernetes');
  assert(blocks.length > 0, `${page} has no commands for Kubernetes below "${heading}"`);
  return blocks.map(({ text }) => text);
}

/** Somebody who follows the manual, in a directory that has `deploy`. */
export class Operator {
  /** The shell after the runbook's first line. */
  readonly run: Shell;
  readonly #prelude = blocksOf(RUNBOOK, 'First')[0] ?? '';

  constructor(shell: Shell) {
    this.run = after(this.#prelude, shell);
  }

  /** Pastes a block, presses Ctrl-C at a random moment of its usual duration, and pastes it again. */
  async paste(block = '', usualSeconds = 10): Promise<string> {
    assert(block !== '', 'The manual lacks a block');
    const seconds = randomInt(200, usualSeconds * 1_000) / 1_000;
    const startMs = performance.now();
    const first = await this.run(
      `timeout --signal INT ${seconds} bash -e -c ${quoted(`${this.#prelude}\n${block}`)} || [ $? = 124 ]`,
    );
    const said = await this.run(block);
    const [title] = /[\w-]+\.sh[^&\n)]*(?!.*\.sh)/s.exec(block) ?? block.split('\n');
    const took = Math.round((performance.now() - startMs) / 1_000);
    console.log(`    ${title?.trim()}: ${took} s, with Ctrl-C after ${seconds} s`);
    return first + said;
  }

  /** Runs commands that must fail for a reason, and replace no pod and no claim. */
  async isRefused(commands = '', reason: RegExp): Promise<void> {
    const objects = "kubectl get pods,pvc --selector app.kubernetes.io/name=stele --output 'jsonpath={..metadata.uid}'";
    const before = await this.run(objects);
    assert.match(await this.run(`! { ${commands.trim()}; }`), reason);
    assert.equal(await this.run(objects), before, `${commands} has replaced a pod or a claim`);
  }

  /** Waits until the members serve, and all pods are ready. */
  async untilWhole(size = 3): Promise<void> {
    await until(this.run, 'stele status', new RegExp(`quorum: yes, ${size} of ${size} members up`));
    for (const [name, pods] of Object.entries({ stele: size, nats: 3 })) {
      await this.run(`kubectl wait statefulset/${name} --for 'jsonpath={.status.readyReplicas}=${pods}' --timeout 3m`);
    }
  }
}
