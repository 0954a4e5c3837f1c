import type { Command } from 'commander';
import { action, EXIT } from '../failure.ts';
import { interruptible } from '../interruption.ts';
import { printLine, say } from '../output.ts';

const MORE = `
A store reuses the space of erased registers, but its files rarely shrink. This erases what is
retired, and replaces each file by a copy without that space. The metric stele_store_reusable_bytes
shows how much there is to gain.

Stop the member first, and run this as the user who owns the store. The disk needs room for a copy
of what stays. An interruption or a power cut loses nothing.

Examples:
  stele compact /var/lib/stele

Exit codes:
  0  the store is compact
  1  the disk is full or fails, or the store is another user's; the store is intact
  2  bad usage; or stele.sqlite has another name, a hard link
  4  the store is missing, in use, of another version, or damaged: the message says which`;

const MIB_BYTES = 1_048_576;

export function addCompactCommand(program: Command): void {
  program
    .command('compact')
    .description("Give the free space in a stopped member's store back to the file system")
    .argument('<directory>', 'the directory of the store')
    .option('--json', 'print the result as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.otherwise, compact));
}

async function compact(directory: string, { json }: { readonly json?: true }): Promise<number> {
  const { compactStore } = await import('../../store/compact.ts');
  const { describeMissingLog } = await import('../../store/verify.ts');
  const left = () => 'The store is intact. Its next start, or this command, deletes the unfinished copy.';
  const compacted = await interruptible(left, () => compactStore(directory));
  if (compacted.missingLog !== undefined) say(`stele: warning: ${describeMissingLog(compacted.missingLog)}`);
  const [before, after] = [compacted.bytesBefore, compacted.bytesAfter].map((bytes) => (bytes / MIB_BYTES).toFixed(1));
  const sentence = `The store of ${compacted.member} in ${directory} took ${before} MiB, and now takes ${after} MiB.`;
  await printLine(json ? JSON.stringify(compacted) : sentence);
  return EXIT.ok;
}
