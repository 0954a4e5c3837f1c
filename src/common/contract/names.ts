import { encodingsOf, firstNotAllowed } from './characters.ts';

/** The longest name of a register, in bytes (every legal character is one byte). */
export const NAME_BYTES_MAX = 255;
/** The longest operation id, in characters. */
export const OP_ID_LENGTH_MAX = 64;
/** The longest id of a member, in characters. */
const MEMBER_ID_LENGTH_MAX = 32;

const NAME = /^[A-Za-z0-9_=/-]+(\.[A-Za-z0-9_=/-]+)*$/;
const OP_ID = /^[\x20-\x7e]+$/;
const MEMBER_ID = /^[A-Za-z0-9_-]{1,32}$/;
/** The tokens that follow the prefix in a subject. */
const VERBS: ReadonlySet<string> = new Set(['write', 'read', 'decided', 'batch']);
const PREFIX = /^[A-Za-z0-9-][A-Za-z0-9_-]*(\.[A-Za-z0-9_-]+)*$/;

const IN_NAME = /[A-Za-z0-9_=/.-]/;
const IN_OP_ID = /[\x20-\x7e]/;
const IN_TOKEN = /[A-Za-z0-9_-]/;
const IN_PREFIX = /[A-Za-z0-9_.-]/;

/** Describes the problem with the name of a register, as a sentence. Returns undefined for a valid one. */
export function problemWithName(name: unknown): string | undefined {
  if (typeof name !== 'string') return 'A register needs a name: a string such as "orders.17".';
  // Every request runs this, so the usual case comes first.
  if (name.length <= NAME_BYTES_MAX && NAME.test(name) && !name.startsWith('_')) return undefined;
  if (name === '') return 'The name of the register is empty: give it 1 to 255 characters, such as "orders.17".';
  const bytes = new TextEncoder().encode(name).length;
  if (bytes > NAME_BYTES_MAX) {
    return `The name of the register is ${bytes} bytes long; the limit is ${NAME_BYTES_MAX}. Use a hash of it, such as its SHA-256 in hex.`;
  }
  const way = wayOut(name, NAME_BYTES_MAX);
  if (!NAME.test(name)) {
    return `The name of the register is ill-formed: ${faultIn(name)}. Use dot-separated tokens of A-Z a-z 0-9 _ = / -, none of them empty, such as "orders.17"; case matters.${way}`;
  }
  return `Names that start with _ are reserved for the system: choose another first character.${way}`;
}

/** Returns whether a valid name is the scope itself or below it: `orders` covers `orders` and `orders.17`. */
export function isWithin(scope: string, name: string): boolean {
  return name.startsWith(scope) && (name.length === scope.length || name[scope.length] === '.');
}

/** Describes the problem with an operation id. Returns undefined for a valid one. */
export function problemWithOpId(opId: unknown): string | undefined {
  if (typeof opId === 'string' && opId.length <= OP_ID_LENGTH_MAX && OP_ID.test(opId)) return undefined;
  return `The operation id is ill-formed: ${faultInOpId(opId)}. It is 1 to ${OP_ID_LENGTH_MAX} printable ASCII characters, or left out; case matters.${wayOut(opId, OP_ID_LENGTH_MAX)}`;
}

/**
 * Describes the problem with spaces around an operation id. Returns undefined if every form of request can carry it.
 */
export function problemWithBlanksAround(opId: string): string | undefined {
  if (opId === opId.trim()) return undefined;
  return `The operation id ${JSON.stringify(opId)} begins or ends with a space, which a header does not keep. Remove it.`;
}

/** Describes the problem with the id of a member. Returns undefined for a valid one. */
export function problemWithMemberId(member: unknown): string | undefined {
  if (typeof member === 'string' && MEMBER_ID.test(member)) return undefined;
  return `${JSON.stringify(member)} cannot be the id of a member${because(member, IN_TOKEN)}: use 1 to ${MEMBER_ID_LENGTH_MAX} of A-Z a-z 0-9 _ -, such as "n1"; case matters.`;
}

/** Describes the problem with a subject prefix. Returns undefined for a valid one. */
export function problemWithPrefix(prefix: unknown): string | undefined {
  if (typeof prefix === 'string' && prefix.length <= 64 && PREFIX.test(prefix)) return problemWithVerb(prefix);
  return `${JSON.stringify(prefix)} cannot be the subject prefix${because(prefix, IN_PREFIX)}: use tokens of A-Z a-z 0-9 _ - joined by dots, not starting with _, such as "register".`;
}

/** Describes the fault in a name: a character, or a dot in the wrong place. */
function faultIn(name: string): string {
  const character = firstNotAllowed(name, IN_NAME);
  if (character !== undefined) {
    const isWildcard = /^"[*>]"/.test(character);
    return `it has ${character}, which is ${isWildcard ? 'a NATS wildcard and ' : ''}not allowed`;
  }
  if (name.startsWith('.')) return 'it begins with a dot';
  if (name.endsWith('.')) return 'it ends with a dot';
  return `it has two dots in a row (character ${name.indexOf('..') + 1})`;
}

function faultInOpId(opId: unknown): string {
  if (typeof opId !== 'string') return `it is ${opId === null ? 'null' : `of type ${typeof opId}`}, not a string`;
  if (opId === '') return 'it is empty';
  if (opId.length > OP_ID_LENGTH_MAX) return `it has ${opId.length} characters`;
  const character = firstNotAllowed(opId, IN_OP_ID);
  return `it has ${character}`;
}

function because(text: unknown, allowed: RegExp): string {
  if (typeof text !== 'string' || text.length > NAME_BYTES_MAX) return '';
  const character = firstNotAllowed(text, allowed);
  return character === undefined ? '' : `, because it has ${character}`;
}

/** Suggests an encoding in allowed characters. */
function wayOut(text: unknown, lengthMax: number): string {
  const examples = typeof text === 'string' ? encodingsOf(text, lengthMax) : undefined;
  return examples === undefined ? '' : ` Encode it, for example as ${examples}.`;
}

/** Refuses a prefix with a verb: `register.write` as a prefix would have the subjects of registers under `register`. */
function problemWithVerb(prefix: string): string | undefined {
  const verb = prefix.split('.').find((token) => VERBS.has(token));
  if (verb === undefined) return undefined;
  return `${JSON.stringify(prefix)} cannot be the subject prefix: "${verb}" is an operation of the service, so its subjects would be confused with those of another prefix. Choose one without write, read, decided or batch, such as "register.eu".`;
}
