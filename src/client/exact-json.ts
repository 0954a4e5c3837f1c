import { parseJsonBytes } from '../common/contract/json-bytes.ts';

/**
 * Parses JSON, unless JavaScript would change the value: a number that a double cannot hold (12345678901234567890,
 * 1e400), or a key that occurs twice in an object.
 */
export function parseExactly(bytes: Uint8Array): { readonly value: unknown } | undefined {
  const json = parseJsonBytes(bytes);
  if (json === undefined) return undefined;
  return isAsWritten(json.text, json.value) || isExact(json.text, json.value) ? json : undefined;
}

function isAsWritten(text: string, value: unknown): boolean {
  try {
    return JSON.stringify(value) === text.trimEnd();
  } catch {
    return false; // It is nested too deeply for `JSON.stringify`.
  }
}

const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*|:/g;

function isExact(text: string, value: unknown): boolean {
  let members = 0;
  for (const [token] of text.matchAll(TOKENS)) {
    if (token === ':') members += 1;
    else if (!token.startsWith('"') && !isExactNumber(token)) return false;
  }
  return members === countMembers(value);
}

/** Returns whether a number survives the conversion to a double and back. */
function isExactNumber(text: string): boolean {
  const number = Number(text);
  return Number.isFinite(number) && normalForm(text) === normalForm(String(number));
}

const NUMBER = /^-?(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;

/** Returns the digits of a number without zeros at either end, and its power of ten. */
function normalForm(text: string): string {
  const [, whole = '', fraction = '', exponent = '0'] = NUMBER.exec(text) ?? [];
  const digits = (whole + fraction).replace(/^0+/, '');
  const significant = digits.replace(/0+$/, '');
  if (significant === '') return '0';
  const power = Number(exponent) - fraction.length + digits.length - significant.length;
  return `${text.startsWith('-') ? '-' : ''}${significant}e${power}`;
}

/** Counts the members of all objects in a value. */
function countMembers(value: unknown): number {
  let members = 0;
  const left: unknown[] = [value];
  while (left.length > 0) {
    const next = left.pop();
    if (typeof next !== 'object' || next === null) continue;
    const parts = Object.values(next);
    if (!Array.isArray(next)) members += parts.length;
    for (const part of parts) left.push(part);
  }
  return members;
}
