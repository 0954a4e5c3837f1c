import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Command } from 'commander';
import type { Session } from './command-session.ts';

/** Only the types of these fields are compared: they depend on timing or on the release. Messages may change. */
const BY_TYPE = new Set([
  ...['error', 'problem', 'advice', 'version', 'sha256', 'lastAt', 'atMs', 'savingMs'],
  ...['commits', 'seen', 'heard', 'bytes', 'freedBytes', 'bytesBefore', 'bytesAfter'],
]);
/** Matches ids, times in milliseconds since 1970, and durations in a note. */
const VARYING = /[0-9a-f]{12,}|[\d.]+ m?s ago/g;

/** Lists the exit codes and fields that differ between the sessions of two releases. Fields may be added. */
export function outputBreaks(earlier: Session, later: Session): string[] {
  // A command that the earlier release lacks is a usage error there.
  const known = Object.keys(earlier).filter((line) => !/unknown command/.test(JSON.stringify(earlier[line])));
  return known.flatMap((line) => differences(earlier[line], later[line], `stele ${line}:`, ''));
}

function differences(old: unknown, now: unknown, path: string, field: string): string[] {
  // It is null for a moment after each change of members.
  if (field === 'behindMs') return kindOf(now === null ? 0 : now) === 'number' ? [] : [`${path} is ${kindOf(now)}`];
  if (kindOf(old) !== kindOf(now)) return [`${path} was ${kindOf(old)}, is ${kindOf(now)}`];
  if (typeof old !== 'object' || old === null) {
    const [before, after] = [old, now].map((value) => JSON.stringify(value).replaceAll(VARYING, '…'));
    return before === after || BY_TYPE.has(field) ? [] : [`${path} was ${before}, is ${after}`];
  }
  const keys = [...Object.keys(old), ...(Array.isArray(old) ? ['length'] : [])];
  return keys.flatMap((key) =>
    differences(Reflect.get(old, key), Reflect.get(Object(now), key), `${path}${field === '' ? ' ' : '.'}${key}`, key),
  );
}

function kindOf(value: unknown): string {
  return value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;
}

/** Loads the commands of a built checkout. */
export async function programOf(folder: string): Promise<Command> {
  return (await import(pathToFileURL(join(folder, 'dist/cli/program.js')).href)).createProgram();
}

/** Returns all commands below one, by the words that call them. */
function commandsOf({ commands }: Command, words = ''): [string, Command][] {
  return commands.flatMap((command) => {
    const called = `${words}${command.name()}`;
    return [[called, command], ...commandsOf(command, `${called} `)];
  });
}

/** Lists the commands with `--json` that printed no result in a session. */
export function unrunCommands(program: Command, session: Session): string[] {
  const succeeded = Object.entries(session).filter(
    ([, { code, lines }]) => code !== null && code <= 1 && lines.length > 0,
  );
  return commandsOf(program)
    .filter(([, { options }]) => options.some(({ long }) => long === '--json'))
    .map(([words]) => words)
    .filter((words) => !succeeded.some(([line]) => `${line} `.startsWith(`${words} `)));
}

/** Lists the commands, flags, choices and variables that a later program lacks, and the input that it newly demands. */
export function usageBreaks(earlier: Command, later: Command): string[] {
  const successors = new Map(commandsOf(later));
  return commandsOf(earlier).flatMap(([words, old]) => {
    const now = successors.get(words);
    if (now === undefined) return `stele ${words} is gone`;
    const gone = acceptedBy(old).filter((input) => !acceptedBy(now).includes(input));
    const added = demandedBy(now).filter((input) => !demandedBy(old).includes(input));
    return [
      ...gone.map((input) => `stele ${words} lacks ${input}`),
      ...added.map((input) => `stele ${words} demands ${input}`),
    ];
  });
}

function acceptedBy({ options, registeredArguments }: Command): string[] {
  return [
    ...registeredArguments.flatMap(({ variadic, argChoices = [] }, at) => [
      `argument ${at + 1}`,
      ...[...argChoices, ...(variadic ? ['…'] : [])].map((choice) => `argument ${at + 1} ${choice}`),
    ]),
    ...options.flatMap((option) => {
      const { long, short, envVar, argChoices = [] } = option;
      const value = option.isBoolean() || option.negate ? '' : ' <value>';
      const names = [long, short, envVar].flatMap((name) => (name === undefined ? [] : `${name}${value}`));
      return [...names, ...argChoices.map((choice) => `${long} ${choice}`)];
    }),
  ];
}

function demandedBy({ options, registeredArguments }: Command): string[] {
  return [
    ...registeredArguments.flatMap(({ required }, at) => (required ? `argument ${at + 1}` : [])),
    ...options.flatMap(({ mandatory, defaultValue, long = '' }) =>
      mandatory && defaultValue === undefined ? long : [],
    ),
  ];
}

/** Lists the `STELE_…` names in the sources of a checkout: variables without a flag, and the codes of errors. */
export async function namesIn(folder: string): Promise<string[]> {
  const files = (await readdir(join(folder, 'src'), { recursive: true })).filter((file) => file.endsWith('.ts'));
  const texts = await Promise.all(files.map((file) => readFile(join(folder, 'src', file), 'utf8')));
  // Only those that the code uses count, and not those in a comment or a help text.
  return [...new Set(texts.join().match(/(?<='|(?:env|environment)\.)STELE_[A-Z_]+/g))];
}
