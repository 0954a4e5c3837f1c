import { dirname } from 'node:path';
import type { Undo } from '../../../../support/undo.ts';
import { startSandbox } from '../../sandbox.ts';
import { after, quoted, type Shell, until } from '../../shell.ts';

const NODES = [1, 2, 3, 4];
/** The clients use the network of this node, so no test cuts its power. */
export const SPARE_NODE = 'node4';

interface ClusterOptions {
  readonly work: string;
  readonly layers: readonly string[];
  /** The archive of the images that each node gets. */
  readonly images: string;
}

/** A control plane and four nodes, with kubelet, containerd and kube-proxy, in a sandbox. */
export class Cluster {
  /** A shell in the sandbox, with `kubectl`. */
  readonly shell: Shell;
  readonly work: string;

  private constructor(shell: Shell, work: string) {
    this.shell = shell;
    this.work = work;
  }

  static async start({ work, layers, images }: ClusterOptions, undo: Undo): Promise<Cluster> {
    const readable = [import.meta.dirname, dirname(images)];
    const sandbox = await startSandbox({ work, layers, readable, hasControllers: true }, undo);
    const shell = after(`cd ${quoted(work)}`, sandbox);
    const scripts = quoted(import.meta.dirname);
    await shell(`bash ${scripts}/control-plane.sh`);
    // A signal also reaches the API server, which then answers nothing.
    undo.add(() => shell('timeout 5 kubectl get pods,pvc,nodes,events --output wide >cluster.log || true'));
    for (const index of NODES)
      await shell(`bash ${scripts}/node.sh ${index} ${quoted(images)} >node${index}.log 2>&1 &`);
    const nodes = NODES.map((index) => `node/node${index}`).join(' ');
    await until(shell, `kubectl wait --for condition=Ready ${nodes} || { tail node?.log; false; }`);
    await until(shell, 'kubectl get serviceaccount/default storageclass/local');
    return new Cluster(shell, work);
  }

  /** Returns the fields of an object that a JSONPath template names. */
  async field(object: string, template: string): Promise<string> {
    return await this.shell(`kubectl get ${object} --output jsonpath=${quoted(template)}`);
  }

  /** Returns the directory that is the volume of a claim. */
  async volumeOf(claim: string): Promise<string> {
    return await this.field(`pv/${await this.field(`pvc/${claim}`, '{.spec.volumeName}')}`, '{.spec.local.path}');
  }

  /** Returns the id, in the sandbox, of the main process of a pod's first container. */
  async processOf(pod: string): Promise<number> {
    const id = (await this.field(`pod/${pod}`, '{.status.containerStatuses[0].containerID}')).replace(/.*\//, '');
    return Number(await this.shell(`sort -n $(find /sys/fs/cgroup/pids -path '*/${id}/cgroup.procs') | sed 1q`));
  }

  /** Ends a node without a word to its peers: its link goes first. */
  async cutPower(node: string): Promise<void> {
    await this.shell(`ip link set to-${node} down; kill -9 "$(cat ${node}/pid)"`);
  }
}
