import { join } from 'node:path';
import type { writeBackup } from '../../../src/cli/admin/backup/backup-file.ts';
import type { openOutput } from '../../../src/cli/export-output.ts';
import type { Pulled } from '../../../src/common/formats/journal.ts';
import { ballotOf } from '../../support/paxos.ts';
import type { Said } from './operations.ts';

/** The shipped code that writes the files of backups and exports. */
export interface CopySource {
  readonly writeBackup: typeof writeBackup;
  readonly openOutput: typeof openOutput;
}

/** Writes a backup and an export of some pages, and then continues the export. */
export async function copy(
  source: CopySource,
  directory: string,
  pages: number,
  say: (said: Said) => void,
): Promise<void> {
  await source.writeBackup(join(directory, 'backup'), journalOf(pages), () => undefined);
  say({ type: 'copied', file: 'backup' });
  for (const run of ['first', 'second']) {
    const output = await source.openOutput(join(directory, 'export'));
    for (let page = 1; page <= pages; page += 1)
      await output.write(`${JSON.stringify({ register: `${run}.${page}`, value: 'x'.repeat(1_000) })}\n`);
    await output.finish();
    await output.close();
    say({ type: 'copied', file: 'export' });
  }
}

async function* journalOf(commits: number): AsyncGenerator<Pulled> {
  const sender = { cluster: 'stele', member: 'n1', storeId: 's1', epoch: 0, incarnation: 1, session: 'x', commits };
  const accepted = { ballot: ballotOf(0, 'n1'), proposal: { opId: 'op', value: Buffer.alloc(1_000, 'x') } };
  for (let commit = 1; commit <= commits; commit += 1)
    yield {
      type: 'pulled',
      sender,
      next: { commit, skip: 0 },
      registers: [{ name: `a.${commit}`, accepted, decided: true }],
    };
}
