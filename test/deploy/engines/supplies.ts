import { homedir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../docs/page.ts';
import { after, local, quoted } from './shell.ts';

const CACHE = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'stele');

/** The directories and files that a sandbox needs, since it can download nothing. */
export interface Supplies {
  /** Layers of a root file system. `programs` has this Node, its npm, and the newest nats-server. */
  readonly debian: string;
  readonly docker: string;
  readonly programs: string;
  /** The program that has the `wget` of Alpine. */
  readonly busybox: string;
  /** The file of `npm pack`, and a directory with its contents and dependencies. */
  readonly packed: string;
  readonly installed: string;
  /** The variables with which npm installs that file without a network. */
  readonly offline: string;
}

/** Downloads Kubernetes unless the cache has it, and returns its layer. */
export async function gatherKubernetes(): Promise<string> {
  const cache = join(CACHE, 'deployments');
  await local(`bash ${quoted(join(import.meta.dirname, 'debian.sh'))} ${quoted(cache)} kubernetes`);
  return join(cache, 'kubernetes');
}

/** Downloads what the cache lacks, and packs the present code. */
export async function gatherSupplies(work: string): Promise<Supplies> {
  const cache = join(CACHE, 'deployments');
  const run = after(`cd ${quoted(ROOT)}; work=${quoted(work)}; cache=${quoted(CACHE)}`, local);
  const lastLineOf = async (commands: string) => (await run(commands)).trim().split('\n').at(-1) ?? '';
  await run(`bash test/deploy/engines/debian.sh ${quoted(cache)}`);
  await run(`
    install -D ${quoted(process.execPath)} "$work/programs/usr/local/bin/node"
    install "$(scripts/with-newest.sh sh -c 'command -v nats-server')" "$work/programs/usr/local/bin"
    mkdir -p "$work/programs/usr/local/lib/node_modules"
    cp -a "$(dirname "$(realpath "$(command -v npm)")")/.." "$work/programs/usr/local/lib/node_modules/npm"
    ln -s ../lib/node_modules/npm/bin/npm-cli.js "$work/programs/usr/local/bin/npm"`);
  const packed = join(work, await lastLineOf('npm pack --silent --pack-destination "$work"'));
  // The first installation fills the cache of npm. The machines take the binary of sqlite3 that this checkout has.
  const dependencies = join(cache, `npm-${await lastLineOf('cat package*.json | sha256sum | cut -c 1-12')}`);
  await run(`
    dependencies=${quoted(dependencies)}
    if [ ! -e "$dependencies/done" ]; then
      rm -rf "$cache"/deployments/npm-*
      npm install --global --prefix "$dependencies" --cache "$dependencies/cache" --ignore-scripts ${quoted(packed)} nats
      touch "$dependencies/done"
    fi
    mkdir -p "$work/programs/opt/npm/sqlite3" "$work/installed"
    cp -a "$dependencies/cache" "$work/programs/opt/npm"
    name=$(node -p '["sqlite3-v" + require("sqlite3/package.json").version, "napi-v6", process.platform, process.arch].join("-")')
    binary="$work/programs/opt/npm/sqlite3/$name.tar.gz"
    tar -czf "$binary" -C node_modules/sqlite3/ build/Release/node_sqlite3.node
    tar -xzf ${quoted(packed)} -C "$work/installed" --strip-components 1
    chmod +x "$work/installed/dist/cli/main.js"
    cp -a "$dependencies/lib/node_modules/stele/node_modules" "$work/installed"
    cp -a "$dependencies/lib/node_modules/nats" "$work/installed/node_modules"
    tar -xzf "$binary" -C "$work/installed/node_modules/sqlite3"`);
  const registry = quoted(await lastLineOf('npm config get registry'));
  return {
    debian: join(cache, 'debian'),
    docker: join(cache, 'docker'),
    programs: join(work, 'programs'),
    busybox: join(cache, 'busybox/bin/busybox'),
    packed,
    installed: join(work, 'installed'),
    offline: `npm_config_offline=true npm_config_registry=${registry} npm_config_cache=/opt/npm/cache npm_config_sqlite3_local_prebuilds=/opt/npm/sqlite3`,
  };
}
