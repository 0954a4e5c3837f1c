import { InvalidArgumentError, type Option } from 'commander';
import { nameOfCharacter } from '../common/contract/characters.ts';

const SWITCHES = [
  'JSON',
  'DEBUG',
  'OBSERVER',
  'LEARNER',
  'TLS_FIRST',
  'VALUES',
  'WATCH',
  'YES',
  'DRY_RUN',
  'NO_RETIRE',
  'SALVAGE',
  'ACCEPT_LOSS',
  'EXPECT_DOWN',
].map((name) => `STELE_${name}`);
/** Without these, `stele retire` retires a whole name. So an empty one stays, and is an error. */
const MARKS = ['STELE_BEFORE', 'STELE_KEEP'];
const NO = ['0', 'false', 'no', 'off'];
/**
 * Matches a quoted value. Programs that read variables from a file, such as `docker run --env-file`, may keep the
 * quotes.
 */
const QUOTED = /^(["'])(.*)\1$/s;

/**
 * Deletes variables that only look like a setting: empty ones, as compose files and shells leave them, and switches
 * set to no. The parser takes any existing switch for a yes.
 */
export function tidyEnvironment(environment: NodeJS.ProcessEnv): void {
  for (const [name, value = ''] of Object.entries(environment)) {
    const isOff = SWITCHES.includes(name) && NO.includes(value.trim().replace(QUOTED, '$2').toLowerCase());
    if (isOff || (name.startsWith('STELE_') && value === '' && !MARKS.includes(name))) delete environment[name];
  }
}

/**
 * Deletes the addresses and credentials of NATS servers, because this process starts its own, and the address for
 * HTTP, which only one of several members could use.
 */
export function forgetNats(environment: NodeJS.ProcessEnv): void {
  for (const name of Object.keys(environment)) {
    if (/^STELE_(NATS($|_)|CREDS$|NKEY$|TLS_|JETSTREAM_DOMAIN$|HTTP$)/.test(name)) delete environment[name];
  }
}

/** Describes what a file or an `echo` may have left around a secret, as the rest of a sentence about it. */
export function strayAround(value = ''): string | undefined {
  if (QUOTED.test(value)) return 'has quotes around it, which count as part of it';
  const { 0: blank, index } = /^\s|\s$/.exec(value) ?? { 0: undefined, index: 0 };
  return blank && `${index === 0 ? 'begins' : 'ends'} with ${nameOfCharacter(blank)}, which counts as part of it`;
}

/** Sets the environment variable of an option. Its value must not have quotes around it. */
export function withVariable(option: Option, variable: string): Option {
  const { parseArg: parse, required, optional, variadic } = option;
  option.env(variable);
  // A switch has no value.
  if (!required && !optional) return option;
  return option.argParser((text: string, previous: unknown) => {
    if (text === process.env[variable] && QUOTED.test(text)) {
      throw new InvalidArgumentError(
        'It has quotes around it, which count as part of the value. Remove them: docker run --env-file, for example, keeps them.',
      );
    }
    if (parse !== undefined) return parse(text, previous);
    return variadic ? [...((previous as readonly string[] | undefined) ?? []), text] : text;
  });
}
