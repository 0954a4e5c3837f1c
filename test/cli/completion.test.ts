import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryDirectory } from '../support/host.ts';
import { run } from './support.ts';

function isThere(shell: string): boolean {
  try {
    return execFileSync(shell, ['-c', 'echo yes']).length > 0;
  } catch {
    return false;
  }
}

// biome-ignore-start lint/suspicious/noTemplateCurlyInString: they are the shells' own.
/** For each shell, a script that prints the completions of a line of two or three words. */
const ASK: Readonly<Record<string, string>> = {
  bash: 'source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _stele stele "${!#}"; printf "%s\\n" "${COMPREPLY[@]}"',
  zsh: [
    'compdef() { }; _files() { echo files }; compadd() { print -l ${(P)2} }',
    '_describe() { for one in ${(P)argv[-1]}; do print -r -- ${one%%:*}; done }',
    'source $0; words=($@); CURRENT=$#; PREFIX=${@[-1]}; _stele',
  ].join('\n'),
  fish: 'source $argv[1]; complete -C (string join -- " " $argv[2..])',
};
// biome-ignore-end lint/suspicious/noTemplateCurlyInString: as above.

test.each(Object.keys(ASK))('%s completes commands, their flags and what an argument may be', async (shell) => {
  const { code, stdout } = await run(['completion', shell]);
  expect(code).toBe(0);
  // The two that are not everywhere.
  if (shell !== 'bash' && !isThere(shell)) return;
  const file = join(await temporaryDirectory(), `completion.${shell}`);
  await writeFile(file, stdout);
  const complete = (...words: readonly string[]) =>
    execFileSync(shell, ['-c', ASK[shell] ?? '', file, 'stele', ...words])
      .toString()
      .split('\n')
      .map((line) => line.split('\t')[0]);
  expect(complete('wr')).toContain('write');
  expect(complete('write', '--op')).toContain('--op-id');
  expect(complete('completion', '')).toEqual(expect.arrayContaining(['bash', 'zsh', 'fish']));
});
