import { BadInputError, RefusedError } from '../index.ts';

/** Returns the result with 0 in place of each -0, which JSON cannot hold. */
export function withPlainZeros(result: unknown): unknown {
  try {
    return replaceZeros(result, new Set());
  } catch {
    return result; // A getter throws, or it is nested too deeply. The write refuses it, and says why.
  }
}

/** Copies only the objects that contain a -0. */
function replaceZeros(result: unknown, above: Set<unknown>): unknown {
  if (typeof result !== 'object' || result === null) return result === 0 ? 0 : result;
  if (above.has(result) || ArrayBuffer.isView(result)) return result;
  above.add(result);
  const changed = Object.entries(result).flatMap(([key, member]) => {
    const plain = replaceZeros(member, above);
    return Object.is(plain, member) ? [] : [[key, plain] as const];
  });
  above.delete(result);
  if (changed.length === 0) return result;
  const members = { ...result, ...Object.fromEntries(changed) };
  return Array.isArray(result)
    ? Object.assign([], members)
    : Object.setPrototypeOf(members, Object.getPrototypeOf(result));
}

/** Describes a result that was lost. */
export function sentenceOfLoss(reason: string): string {
  return `Its result could not be kept: ${reason}.`;
}

/** Returns why a result can never be written; undefined if a retry may succeed, or its register is the cause. */
export function whyNeverWritten(error: unknown): string | undefined {
  if (RefusedError.is(error) && error.status === 413) return 'it is larger than a register can be';
  if (!BadInputError.is(error)) return undefined;
  // The caller's function did run, so "nothing was sent" would mislead. The cause follows it only after a colon.
  return error.message
    .replace(/, so nothing was sent:/, ':')
    .replace(/[.,;:]? (?:so )?nothing was sent.*$/is, '')
    .slice(0, REASON_MAX);
}

/** The reason is stored, and a schema may find thousands of issues. */
const REASON_MAX = 1_000;
