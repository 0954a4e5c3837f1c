import { getSystemErrorMap } from 'node:util';

const REASONS = new Map(getSystemErrorMap().values());

/**
 * Describes a system error, such as `no such file or directory`. Returns undefined for any other error. Unlike the
 * message of the error it has no path, which may be a misplaced secret.
 */
export function systemReason(error: unknown): string | undefined {
  return REASONS.get(String((error as { code?: unknown } | undefined)?.code));
}
