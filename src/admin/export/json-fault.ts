import { type ParseError, parse, printParseErrorCode } from 'jsonc-parser';
import { nameOfCharacter } from '../../contract/characters.ts';

type Code = ReturnType<typeof printParseErrorCode>;

/** What JSON requires at the place of each error of the parser. */
const RULES: Partial<Record<Code, string>> = {
  PropertyNameExpected: 'the name of a field in double quotes belongs there',
  ColonExpected: 'a colon belongs there',
  CommaExpected: 'a comma or the closing bracket belongs there',
  CloseBraceExpected: 'a comma or } belongs there',
  CloseBracketExpected: 'a comma or ] belongs there',
  EndOfFileExpected: 'write each register on its own line',
};

/** Forms of other languages that JSON does not have, and what to do. */
const HABITS: readonly (readonly [RegExp, string])[] = [
  [/^(?:\/\/|\/\*|#|--)/, 'JSON has no comments, so delete it'],
  [/^(?:```|~~~)/, 'it is the fence of a code block, so delete that line'],
  [/^[+-]?(?:nan|inf|infinity)\b/i, 'JSON has no such number, so write null, or a text in double quotes'],
  [/^(?:none|nil|undefined)\b/i, 'JSON has no such value, so write null'],
  [/^(?:true|false|null)\b/i, 'write it in lower case'],
  [/^['`´‘’“”„«»]/, 'JSON needs plain double quotes'],
  [/^[+\-.\d]/, 'JSON needs a number without a plus or zeros before it, and with digits around its point'],
  [/^[\s\p{Cf}]/u, 'JSON needs a plain space'],
];

const IN_STRING: readonly Code[] = [
  'InvalidCharacter',
  'InvalidEscapeCharacter',
  'InvalidUnicode',
  'UnexpectedEndOfString',
];
/** Matches the valid beginning of a string (RFC 8259 §7). The parser reports only where the string starts. */
const VALID_STRING = /^"[ !#-[\]-\uffff]*(?:\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})[ !#-[\]-\uffff]*)*/;
/** The longest word that a message shows. */
const SHOWN_LENGTH_MAX = 32;

const CUT_OFF = 'it ends in the middle. A register needs a line of its own: use `jq -c .`.';

/** Describes the place where a line stops being JSON, and what to write there. */
export function faultInJson(line: string): string {
  const text = line.replace(/\r$/, '');
  const errors: ParseError[] = [];
  try {
    parse(text, errors, { disallowComments: true });
  } catch {
    // The line is nested deeper than the stack. The errors before that place are known.
  }
  const [first] = errors;
  if (first === undefined) return 'it is not JSON, and nested too deep to say where.';
  // After an unknown word, the next error says what was expected in its place.
  const code = errors.map(({ error }) => printParseErrorCode(error)).find((one) => one !== 'InvalidSymbol');
  const isInString = IN_STRING.includes(printParseErrorCode(first.error));
  return isInString ? faultInString(text, first.offset) : faultAt(text, first.offset, code);
}

function faultInString(text: string, start: number): string {
  const at = start + (VALID_STRING.exec(text.slice(start))?.[0].length ?? 0);
  const character = text[at];
  if (character === undefined) return CUT_OFF;
  if (character === '\\') return sentence(text, at, 'a lone backslash', 'write two for one');
  return sentence(text, at, nameOfCharacter(character), `write ${JSON.stringify(character).slice(1, -1)} for it`);
}

function faultAt(text: string, offset: number, code: Code = 'EndOfFileExpected'): string {
  const found = text[offset];
  if (found === undefined) return CUT_OFF;
  const before = text.slice(0, offset).trimEnd();
  if (before.endsWith(',') && (found === '}' || found === ']'))
    return sentence(text, before.length - 1, `a comma before ${found}`, 'delete it');
  if (code === 'EndOfFileExpected' && found === ',') return sentence(text, offset, 'a comma at its end', 'delete it');
  if (code === 'EndOfFileExpected' && text[offset - 1] === '\r')
    return sentence(text, offset - 1, 'a CR alone', 'end each line with LF or CRLF');
  // The parser splits a word such as 007 into several numbers.
  const [wordBefore = ''] = /[\w+.-]+$/.exec(text.slice(Math.max(0, offset - SHOWN_LENGTH_MAX), offset)) ?? [];
  const at = /[\w+.-]/.test(found) ? offset - wordBefore.length : offset;
  const rule = before === '' ? 'each line is a register, such as {"register":"orders.17","value":1}' : RULES[code];
  return unexpected(text, at, rule ?? 'a value belongs there');
}

function unexpected(text: string, at: number, rule: string): string {
  const rest = text.slice(at, at + 2 * SHOWN_LENGTH_MAX);
  const [, advice = rule] = HABITS.find(([pattern]) => pattern.test(rest)) ?? [];
  const [character = ''] = rest;
  const [word = nameOfCharacter(character)] = /^[\w+.-]+/.exec(rest) ?? [];
  return sentence(text, at, word.length > SHOWN_LENGTH_MAX ? `${word.slice(0, SHOWN_LENGTH_MAX)}…` : word, advice);
}

function sentence(text: string, at: number, what: string, advice: string): string {
  return `it has ${what} (character ${Array.from(text.slice(0, at)).length + 1}): ${advice}.`;
}
