import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { MemberCommand, Stele, SteleOptions } from '../harness/systems/stele.ts';
import { delayOfSyncs } from '../slow/slow-syncs.ts';
import { deafClients } from './deaf.ts';

const HOST = fileURLToPath(new URL('./host.ts', import.meta.url));
/** What each sync takes longer on the slow disk. */
const SYNC_DELAY_MS = 50;

export interface Scenario {
  readonly title: string;
  /** How many writes are sent at once; or how many times as many as the cluster carries, for some seconds. */
  readonly load: { readonly atOnce: number } | { readonly times: number };
  readonly valueBytes: number;
  readonly commandOf?: (main: string) => NonNullable<SteleOptions['commandOf']>;
  /** Starts what else goes on during the load. @returns what ends it. */
  readonly beside?: (stele: Stele) => Promise<() => void>;
}

export const SCENARIOS = {
  burst: { title: '50,000 writes at once', load: { atOnce: 50_000 }, valueBytes: 64 },
  deaf: {
    title: 'Clients that ask and never read',
    load: { times: 0.5 },
    valueBytes: 64,
    beside: deafClients,
  },
  values: { title: 'Values of 64 KiB', load: { times: 3 }, valueBytes: 65_536 },
  disk: {
    title: `A disk that takes ${SYNC_DELAY_MS} ms longer for a sync`,
    load: { times: 8 },
    valueBytes: 64,
    commandOf: () => slowDisk,
  },
  pool: {
    title: 'The home embedded in a process whose pool of threads is full',
    load: { times: 1 },
    valueBytes: 64,
    commandOf: (main) => (member) => (member.id === 'n1' ? embedded(main, member) : [process.execPath, ...member.args]),
    beside: fullPool,
  },
} as const satisfies Record<string, Scenario>;

export type ScenarioName = keyof typeof SCENARIOS;

function slowDisk({ args }: MemberCommand): readonly [string, ...string[]] {
  // -D leaves the process that was started to the member.
  return ['strace', '-D', '--seccomp-bpf', ...delayOfSyncs(SYNC_DELAY_MS), process.execPath, ...args];
}

function embedded(main: string, { dataDir, url }: MemberCommand): readonly [string, ...string[]] {
  const library = resolve(main, '../../node/index.js');
  return [process.execPath, '--import', import.meta.resolve('tsx'), HOST, library, dataDir, url];
}

async function fullPool({ members }: Stele): Promise<() => void> {
  const toggle = () => void process.kill(members[0]?.server().pid ?? 0, 'SIGUSR2');
  toggle();
  return toggle;
}
