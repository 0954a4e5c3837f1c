#!/usr/bin/env node
import { CommanderError } from 'commander';
import { tidyEnvironment } from './environment.ts';
import { EXIT } from './failure.ts';
import { onReaderGone, printLine } from './output.ts';
import { createProgram, problemWithBytes, withoutValues } from './program.ts';

tidyEnvironment(process.env);
const foreign = problemWithBytes(process.argv.slice(2), process.env);
// A list of processes must not show a password.
if (process.argv.some((argument) => argument.includes('@'))) process.title = 'stele';
onReaderGone(() => undefined);
// A message that nobody reads must not end a command with 1, which means lost or empty.
process.stderr.on('error', () => undefined);
const program = await createProgram(process.argv[2]);
try {
  if (foreign !== undefined) program.error(`error: ${foreign}`);
  if (process.argv.length <= 2) program.outputHelp();
  else await program.parseAsync();
} catch (error) {
  if (!(error instanceof CommanderError)) throw error;
  // The parser has printed its sentence. It throws for --help and --version too, with exit code 0.
  if (error.exitCode !== 0) {
    process.exitCode = EXIT.badInput;
    const usage = { outcome: 'refused', code: 400, error: withoutValues(error.message), reason: 'STELE_BAD_INPUT' };
    const flags = process.argv.slice(0, process.argv.includes('--') ? process.argv.indexOf('--') : undefined);
    const isJson = flags.includes('--json') || process.env.STELE_JSON !== undefined;
    if (isJson) await printLine(JSON.stringify(usage)).catch(() => undefined);
  }
}
// Open timers and connection attempts must not keep the process running.
process.exit();
