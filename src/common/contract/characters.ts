/* Helpers for refusing a name: they point out the wrong character, and suggest an encoding in allowed ones. */

/**
 * Control, format, surrogate, private, unassigned and combining characters, and every kind of space: none of them is
 * visible by itself.
 */
const INVISIBLE = /[\p{C}\p{M}\p{Z}]/u;

/**
 * Describes the first character of a text that is not allowed, such as `":" (character 5)`.
 * @param allowed tests one character.
 * @returns undefined if all are allowed.
 */
export function firstNotAllowed(text: string, allowed: RegExp): string | undefined {
  let position = 0;
  for (const character of text) {
    position += 1;
    if (!allowed.test(character)) return `${nameOfCharacter(character)} (character ${position})`;
  }
  return undefined;
}

/** Encodes a text in `A-Z a-z 0-9 _ -` in the two usual ways, as examples. Returns undefined if neither fits. */
export function encodingsOf(text: string, lengthMax: number): string | undefined {
  // A lone surrogate has no bytes in UTF-8, so it would be encoded as another text.
  if (text === '' || text.length > lengthMax || !text.isWellFormed()) return undefined;
  const bytes = new TextEncoder().encode(text);
  const base64url = bytes.toBase64({ alphabet: 'base64url', omitPadding: true });
  const fitting = Object.entries({ base64url, hex: bytes.toHex() })
    .filter(([, encoded]) => encoded.length <= lengthMax)
    .map(([way, encoded]) => `${way} (${encoded})`);
  return fitting.length === 0 ? undefined : fitting.join(' or ');
}

/**
 * Converts a sentence to printable ASCII. Any other character becomes its code point, unless that already follows it.
 */
export function inAscii(sentence: string): string {
  const named = sentence.replace(/"[^\x20-\x7e]", (?=U\+)/gu, '').replaceAll('…', '...');
  return named.replace(/[^\x20-\x7e]/gu, codePointOf);
}

function codePointOf(character: string): string {
  return `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}

/** Describes a character, with its code point if it looks like others. */
export function nameOfCharacter(character: string): string {
  const codePoint = codePointOf(character);
  if (character === ' ') return `a space, ${codePoint}`;
  if (INVISIBLE.test(character)) return codePoint;
  return character < '\x7f' ? `"${character}"` : `"${character}", ${codePoint}`;
}
