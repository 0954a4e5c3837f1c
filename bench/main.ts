import { fileURLToPath } from 'node:url';
import { Command } from 'commander';

const BENCHMARKS: Record<string, readonly [file: string, description: string]> = {
  release: ['release/main.ts', 'all figures of README and PERFORMANCE, written into those pages'],
  compare: ['compare/main.ts', 'this build against the last release; fails if a figure is worse'],
  interfaces: ['interfaces/main.ts', 'each feature through each interface, beside a baseline; the worst first'],
  peers: ['peers/main.ts', 'plain requests on one machine, beside JetStream KV and etcd'],
  network: ['network/main.ts', 'the same over a network with a set round trip, or in three regions'],
  growth: ['growth/main.ts', 'large stores, membership changes, and the stream under --keep'],
  overload: ['overload/main.ts', 'more requests than the members can serve'],
  slow: ['slow/main.ts', 'slow disks, and twice the capacity, beside JetStream KV and etcd'],
  lead: ['lead/main.ts', 'changes of leader with the recipe lead, beside the election of etcd3'],
  groups: ['groups.ts', 'writes to one group and to three'],
  moves: ['moves.ts', 'the disk space that the moves of retirement marks take'],
  salvage: ['salvage.ts', 'a new cluster from damaged stores, beside one from intact stores'],
  store: ['store.ts', 'one store alone: saves, loads, memory and disk'],
};

const MORE = `
Run "npm run build" first. Each benchmark has its own help:
  npm run bench -- interfaces --help`;

const program = new Command('npm run bench --')
  .usage('<benchmark> [flags]')
  .helpCommand(false)
  .enablePositionalOptions()
  .showHelpAfterError()
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));

for (const [name, [file, description]] of Object.entries(BENCHMARKS)) {
  const command = program.command(name).description(description).helpOption(false);
  command.allowUnknownOption().allowExcessArguments();
  command.action(async () => {
    const url = new URL(file, import.meta.url);
    // A benchmark parses the command line itself, and some start it again in another process.
    process.argv.splice(1, 2, fileURLToPath(url));
    await import(url.href);
  });
}
await program.parseAsync();
