import { join } from 'node:path';
import { CLEAN } from './sandbox.ts';
import { after, quoted, type Shell, through, until } from './shell.ts';

const SUBNET = '10.77.0';

/** Gives each host a network namespace of that name on one bridge, and an entry in the sandbox's `/etc/hosts`. */
export async function connectHosts(sandbox: Shell, names: readonly string[]): Promise<void> {
  await sandbox(`ip link add lan type bridge; ip address add ${SUBNET}.1/24 dev lan; ip link set lan up`);
  for (const [at, name] of names.entries()) {
    const address = `${SUBNET}.${at + 2}`;
    await sandbox(`
      ip netns add ${name}
      ip link add to-${name} type veth peer name eth0 netns ${name}
      ip link set to-${name} master lan up
      ip -n ${name} address add ${address}/24 dev eth0
      ip -n ${name} link set eth0 up
      ip -n ${name} link set lo up
      echo ${address} ${name} >>/etc/hosts`);
  }
}

/** A container of systemd-nspawn, with an ext4 disk of its own at `/var/lib/stele`. */
export class Machine {
  /** The shell of root, in its home directory. */
  readonly shell: Shell;
  /** The home directory of root, as the sandbox sees it. */
  readonly home: string;
  readonly #name: string;
  readonly #outside: Shell;

  constructor(sandbox: Shell, work: string, name: string) {
    const directory = join(work, name);
    this.#name = name;
    this.home = join(directory, 'root/root');
    this.#outside = after(`mkdir -p ${quoted(directory)}; cd ${quoted(directory)}`, sandbox);
    const enter = `nsenter --target "$(pgrep --parent "$(cat nspawn.pid)")" --all --root ${CLEAN}`;
    this.shell = after('cd /root', through(enter, this.#outside));
  }

  async create(layers: readonly string[]): Promise<void> {
    await this.#outside(`
      mkdir root upper scratch
      mount -t overlay overlay -o lowerdir=${quoted(layers.join(':'))},upperdir=upper,workdir=scratch root
      cp /etc/hosts root/etc/hosts
      echo ${this.#name} >root/etc/hostname
      : >root/etc/machine-id
      mkdir root/var/lib/stele /sys/fs/cgroup/${this.#name}`);
    await this.#mountNewDisk();
    await this.#boot();
  }

  /** Shuts the machine down, and boots it again. */
  async reboot({ withNewDisk = false } = {}): Promise<void> {
    await this.#outside('kill "$(cat nspawn.pid)"');
    await until(this.#outside, 'test ! -e "/proc/$(cat nspawn.pid)"');
    if (withNewDisk) {
      await this.#outside('umount root/var/lib/stele; rm disk');
      await this.#mountNewDisk();
    }
    await this.#boot();
  }

  /** The image of an empty disk is made outside, so the sandbox needs no `mkfs`. */
  async #mountNewDisk(): Promise<void> {
    await this.#outside('cp --sparse=always ../empty-disk disk; mount -o loop disk root/var/lib/stele');
  }

  async #boot(): Promise<void> {
    await this.#outside(`
      echo $$ >/sys/fs/cgroup/${this.#name}/cgroup.procs
      systemd-nspawn --directory root --machine ${this.#name} --boot --network-namespace-path /run/netns/${this.#name} \\
        --register no --keep-unit --console passive --resolv-conf off --link-journal no >>nspawn.log 2>&1 &
      echo $! >nspawn.pid`);
    await until(this.shell, 'systemctl is-active multi-user.target').catch(async (cause: unknown) => {
      throw new Error(`${this.#name} has not booted:\n${await this.#outside('cat nspawn.log')}`, { cause });
    });
  }
}
