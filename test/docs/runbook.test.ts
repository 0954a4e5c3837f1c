import { expect, test } from 'vitest';
import * as errors from '../../src/common/contract/errors.ts';
import { runbookOfCode } from '../../src/common/contract/runbook.ts';
import { readPage } from './page.ts';

const PAGE = 'docs/RUNBOOK.md';
/** The pages with commands for operators. */
const PAGES = [PAGE, 'docs/OPERATIONS.md', 'docs/DEPLOY.md'];

/** Errors of clients, who can go on without an operator. */
const OF_CLIENTS = [
  'STELE_ANSWER_TOO_LARGE',
  'STELE_BAD_INPUT',
  'STELE_REFUSED',
  'STELE_RETIRED',
  'STELE_UNAVAILABLE',
  'STELE_UNKNOWN',
  'STELE_VALUE',
  'STELE_WAIT_TIMEOUT',
];

test('every error that is not for clients leads to the runbook', () => {
  const codes = Object.values(errors).flatMap((Kind) => Kind.code ?? []);
  // Its refusal says where.
  const others = codes.filter((code) => runbookOfCode(code) === undefined && code !== 'STELE_NOT_ADMITTED');
  expect(others.sort()).toEqual(OF_CLIENTS);
  expect(new errors.NotAdmittedError('old-copy', 'x').runbook).toBe(`${PAGE}#a-store-is-refused`);
});

test('every entry of the runbook says what to do, step by step, and first of all if data is at risk', () => {
  const entries = readPage(PAGE).split('\n### ').slice(1);
  for (const entry of entries) {
    const [heading = ''] = entry.split('\n');
    const steps = [...(entry.split('\n#### ')[0]?.matchAll(/^(\d)\. /gm) ?? [])].map(([, step]) => Number(step));
    expect(steps.length > 0 || entry.includes('| do |'), heading).toBe(true);
    expect(steps, heading).toEqual(steps.map((_, at) => at + 1));
  }
  const sections = entries.flatMap((entry) => entry.split('\n#### '));
  const atRisk = sections.flatMap((section) => {
    const [heading = '', , first = ''] = section.split('\n');
    const isAtRisk = first.startsWith('**Data at risk.**');
    expect(section.lastIndexOf('Data at risk'), heading).toBe(isAtRisk ? section.indexOf(first) + 2 : -1);
    return isAtRisk ? [heading] : [];
  });
  expect(atRisk.toSorted()).toEqual([
    'A `-wal` file is deleted',
    'A mark is stuck',
    'A recovery may lose registers',
    'All members come from snapshots',
    'An invariant is broken',
    'Every store is damaged',
    'Members hold different decisions',
    'Most members are lost',
    'The stream has decisions that the members lack',
    'Two clusters on one prefix',
  ]);
});

test.each(PAGES)(
  'no block of commands in %s stops in the middle: what runs in the foreground comes last, and says so',
  (page) => {
    for (const [, block = ''] of readPage(page).matchAll(/^ *```sh\n(.*?)^ *```$/gms)) {
      const lines = block.trimEnd().split('\n');
      const inForeground = lines.filter((line) => /^ *stele (node|dev|page)\b/.test(line));
      if (inForeground.length > 0) expect(inForeground).toEqual([expect.stringMatching(/# runs in the foreground$/)]);
      if (inForeground.length > 0) expect(lines.at(-1)).toBe(inForeground[0]);
    }
  },
);
