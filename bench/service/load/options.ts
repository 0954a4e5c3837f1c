import { Command, Option } from 'commander';

const SYSTEMS = ['stele', 'jetstream', 'etcd', 'stele-idempotent', 'stele-route', 'jetstream-route'] as const;

export interface Options {
  readonly system: (typeof SYSTEMS)[number];
  readonly servers: string[];
  readonly operation: 'create' | 'read';
  readonly inFlight: number;
  /** In seconds, as `duration`. */
  readonly warmup: number;
  readonly duration: number;
  readonly count?: number;
  readonly prefix: string;
  readonly keys: number;
  readonly atRandom?: string;
  readonly valueBytes: number;
  readonly bucket: string;
  readonly library: string;
}

/** Reads the options that `drive` gives. Those of the other load client that mean nothing here are passed over. */
export function parseOptions(): Options {
  return new Command('load')
    .description('Calls a store from one process, as a service does, and prints one line of JSON.')
    .addOption(new Option('--system <name>', 'which store').choices(SYSTEMS).makeOptionMandatory())
    .requiredOption('--servers <list>', 'addresses (host:port) with commas between them', (text) => text.split(','))
    .addOption(new Option('--operation <name>', 'what to do').choices(['create', 'read']).default('create'))
    .option('--in-flight <n>', 'how many calls are awaited at any time', Number, 1)
    .option('--warmup <seconds>', 'what is not measured at the start', Number.parseFloat, 1)
    .option('--duration <seconds>', 'what is measured after it', Number.parseFloat, 3)
    .option('--count <n>', 'end after so many calls, all of them measured, whatever the duration', Number)
    .option('--prefix <word>', 'what each key begins with; create wants one that was never used', 'k')
    .option('--keys <n>', 'read: how many keys of the prefix exist', Number, 1)
    .option('--at-random <true>', 'read: pick each key at random, so that no run repeats the reads of another')
    .option('--value-bytes <n>', 'the size of a value', Number, 64)
    .option('--bucket <name>', 'jetstream: the KV bucket', 'bench')
    .option('--library <index.js>', 'stele: the build of the library to call')
    .allowUnknownOption()
    .allowExcessArguments()
    .parse()
    .opts<Options>();
}
