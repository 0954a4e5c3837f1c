import { NAME_BYTES_MAX } from './names.ts';

const TOKEN = /^(?:\*|[A-Za-z0-9_=/-]+)$/;

/** Describes the problem with a pattern. Returns undefined for a valid one. */
export function problemWithPattern(pattern: unknown): string | undefined {
  const rule =
    'use the name of a register, with * for any one token and > at the end for all further ones, such as "orders.>".';
  if (typeof pattern !== 'string' || pattern === '') return `The pattern is empty: ${rule}`;
  if (pattern.length > NAME_BYTES_MAX) return `The pattern is longer than ${NAME_BYTES_MAX} characters: ${rule}`;
  const tokens = pattern.split('.');
  if (tokens.at(-1) === '>') tokens.pop();
  if (!tokens.every((token) => TOKEN.test(token))) return `The pattern is ill-formed: ${rule}`;
  if (pattern.startsWith('_')) return `Names that start with _ are reserved and never decided: ${rule}`;
  return undefined;
}

/** Returns the tokens before the first wildcard of a valid pattern, as a name. Undefined if there are none. */
export function literalIn(pattern: string): string | undefined {
  const [literal = ''] = pattern.split(/\.?[*>]/, 1);
  return literal === '' ? undefined : literal;
}

/** Returns a function that matches names with a valid pattern, as NATS matches subjects. */
export function matcherOf(pattern: string): (name: string) => boolean {
  const tokens = pattern.split('.').map((token) => (token === '*' ? '[^.]+' : token === '>' ? '.+' : token));
  const matching = new RegExp(`^${tokens.join('\\.')}$`);
  return (name) => matching.test(name);
}
