import { Disk } from './disk.ts';
import type { Explore } from './explore.ts';
import { BEGINNING, CUTS, ended, movedOn, whereIs } from './lineage.ts';
import { NO_PROMISES } from './promises.ts';

/** A file as it was when its command reported it as complete, and the place of that among the operations. */
interface Report {
  readonly at: number;
  readonly file: string;
  readonly bytes: Buffer;
}

/** Cuts the power before every operation of a backup and of two exports into one file. */
export const cutCopies: Explore = async ({ recorder, source }, pages, dice, tally) => {
  const { operations, problem } = await recorder.live(
    new Disk(),
    { promises: NO_PROMISES, saves: [], copiedPages: pages },
    source,
  );
  if (problem !== undefined) return { problem, story: [] };
  tally.lives += 1;
  tally.operations += operations.length;
  const momentAt = (at: number) => movedOn(BEGINNING, operations.slice(0, at));
  const reports = operations.flatMap((one, at) =>
    one.type === 'say' && one.said.type === 'copied'
      ? { at, file: one.said.file, bytes: momentAt(at).disk.read(one.said.file) ?? Buffer.alloc(0) }
      : [],
  );
  for (let at = 0; at <= operations.length; at += 1) {
    for (const ending of CUTS) {
      const { disk, story } = ended(momentAt(at), ending, dice, whereIs(operations, at));
      tally.cuts += 1;
      const found = problemWith(disk, reports, at);
      if (found !== undefined) return { problem: found, story };
    }
  }
  return undefined;
};

/** A file must have all that was reported of it, and is whole as soon as it has its name. */
function problemWith(disk: Disk, reports: readonly Report[], cutAt: number): string | undefined {
  for (const report of reports) {
    const { at, file, bytes } = report;
    const left = disk.read(file);
    if (left?.subarray(0, bytes.length).equals(bytes)) continue;
    if (at < cutAt) return `The ${file} was reported as complete, and is ${left ? 'damaged' : 'gone'}.`;
    if (left && report === reports.find((one) => one.file === file))
      return `The ${file} has its name, but is not whole.`;
  }
  return undefined;
}
