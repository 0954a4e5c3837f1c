import { realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { ROOT } from '../docs/page.ts';
import { after, local, quoted } from './shell.ts';

const CACHE = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'stele');

/** The directories and files that a sandbox needs, since it can download nothing. */
export interface Supplies {
  /** Layers of a root file system. `programs` has this Node, its npm, and the newest nats-server. */
  readonly debian: string;
  readonly docker: string;
  readonly programs: string;
  /** The directory that has `bin/node` of Node 24. */
  readonly node24: string;
  /** The file of `npm pack`, and the directory that npm has installed it in. */
  readonly packed: string;
  readonly installed: string;
  /** The variables with which npm installs that file without a network. */
  readonly offline: string;
}

/** Downloads what the cache lacks, and packs the present code. */
export async function gatherSupplies(work: string): Promise<Supplies> {
  const cache = join(CACHE, 'deployments');
  const run = after(`cd ${quoted(ROOT)}; work=${quoted(work)}; cache=${quoted(CACHE)}`, local);
  const lastLineOf = async (commands: string) => (await run(commands)).trim().split('\n').at(-1) ?? '';
  await run(`bash test/deployments/debian.sh ${quoted(cache)}`);
  const node24 = await lastLineOf('scripts/with-newest.sh node -p process.execPath');
  await run(`
    install -D ${quoted(process.execPath)} "$work/programs/usr/local/bin/node"
    install "$(scripts/with-newest.sh sh -c 'command -v nats-server')" "$work/programs/usr/local/bin"
    mkdir -p "$work/programs/usr/local/lib/node_modules"
    cp -a "$(dirname "$(realpath "$(command -v npm)")")/.." "$work/programs/usr/local/lib/node_modules/npm"
    ln -s ../lib/node_modules/npm/bin/npm-cli.js "$work/programs/usr/local/bin/npm"`);
  const packed = join(work, await lastLineOf('npm pack --silent --pack-destination "$work"'));
  // This installation fills the cache of npm. The machines take the binary of sqlite3 that this checkout has.
  await run(`
    mkdir -p "$work/programs/opt/npm/sqlite3"
    name=$(node -p '["sqlite3-v" + require("sqlite3/package.json").version, "napi-v6", process.platform, process.arch].join("-")')
    tar -czf "$work/programs/opt/npm/sqlite3/$name.tar.gz" -C node_modules/sqlite3/ build/Release/node_sqlite3.node
    npm install --global --prefix "$work/installed" --cache "$cache/deployments/npm" --ignore-scripts ${quoted(packed)} nats
    tar -xzf "$work/programs/opt/npm/sqlite3/$name.tar.gz" -C "$work/installed/lib/node_modules/stele/node_modules/sqlite3"
    cp -a "$cache/deployments/npm" "$work/programs/opt/npm/cache"`);
  const registry = quoted(await lastLineOf('npm config get registry'));
  return {
    debian: join(cache, 'debian'),
    docker: join(cache, 'docker'),
    programs: join(work, 'programs'),
    node24: dirname(dirname(realpathSync(node24))),
    packed,
    installed: join(work, 'installed/lib/node_modules/stele'),
    offline: `npm_config_offline=true npm_config_registry=${registry} npm_config_cache=/opt/npm/cache npm_config_sqlite3_local_prebuilds=/opt/npm/sqlite3`,
  };
}
