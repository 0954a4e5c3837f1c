import { BadInputError } from './errors.ts';
import { NAME_BYTES_MAX } from './names.ts';

/*
 * A token is its text in percent-encoding, with `=` for `%`, after one more `=`. That first sign gives the empty text a
 * token, and keeps every token from looking like a reserved name, or like a number, date or id that a mark retires.
 * Tokens are stored in names, so this form can never change.
 */

/** The characters that `encodeURIComponent` keeps, but a token may not have. */
const UNESCAPED = /[.!~*'()]/g;
const LONE_SURROGATE = /\p{Cs}/u;

/**
 * Turns any text into one token of a register's name. Different texts get different tokens, also `Ada` and `ada`.
 *
 * No mark of retirement takes such a token for a number or a time.
 * @param text `A-Z a-z 0-9 _ -` stay as they are, and every other byte of its UTF-8 takes three characters.
 * @throws BadInputError if the token would be longer than a name, or the text has half of a surrogate pair.
 * @example
 * await registers.write(`mail.${encodeToken('ada@example.com')}`, 17); // mail.=ada=40example=2Ecom
 */
export function encodeToken(text: string): string {
  if (typeof text !== 'string')
    throw new BadInputError(`The text for a token is of type ${typeof text}, not a string.`);
  if (LONE_SURROGATE.test(text)) {
    throw new BadInputError('The text for a token has half of a surrogate pair, which UTF-8 cannot encode.');
  }
  const token = text.length < NAME_BYTES_MAX ? tokenOf(text) : undefined;
  if (token !== undefined && token.length <= NAME_BYTES_MAX) return token;
  throw new BadInputError(
    `The text is too long for a token: encoded, it exceeds the ${NAME_BYTES_MAX} bytes of a name. Use a hash of it, such as its SHA-256 in hex.`,
  );
}

/**
 * Returns the text that `encodeToken` turned into a token.
 * @throws BadInputError for anything that `encodeToken` does not return.
 * @example
 * decodeToken('=ada=40example=2Ecom'); // ada@example.com
 */
export function decodeToken(token: string): string {
  try {
    const text = decodeURIComponent(token.slice(1).replaceAll('=', '%'));
    if (encodeToken(text) === token) return text;
  } catch {
    // It is no string, or its escapes are not UTF-8.
  }
  throw new BadInputError(
    'The token is not one that encodeToken returns. Pass one part of a name, without dots and with its leading "=".',
  );
}

function tokenOf(text: string): string {
  const escapeOf = (character: string) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
  return `=${encodeURIComponent(text).replace(UNESCAPED, escapeOf).replaceAll('%', '=')}`;
}
