import type { Accepted } from '../../protocol/register.ts';
import { putAscii } from '../ascii.ts';
import type { PulledRegister } from './journal.ts';

/*
 * A tool can pull the digest of a page instead of its registers, by sending the header below with any value. The answer
 * has the digest in the same header, and no registers.
 */

export const DIGEST_HEADER = 'Register-Digest';

/** The lengths of a name and an operation id (1 byte each), and of a value (4 bytes). */
const LENGTHS_BYTES = 6;

/** Returns the SHA-256 of some bytes, in hexadecimal. */
export async function sha256(bytes: Uint8Array): Promise<string> {
  return new Uint8Array(await crypto.subtle.digest('SHA-256', bytes as Uint8Array<ArrayBuffer>)).toHex();
}

/**
 * Digests the names, operation ids and values of registers, in their order. It leaves out ballots and the flag
 * "decided", which can differ between members that agree.
 */
export function digestOf(registers: readonly PulledRegister[]): Promise<string> {
  const held = registers
    .filter((register): register is { accepted: Accepted } & PulledRegister => register.accepted !== null)
    .map(({ name, accepted: { proposal } }) => ({ name, opId: proposal.opId, value: proposal.value }));
  const bytes = new Uint8Array(
    held.reduce((sum, { name, opId, value }) => sum + LENGTHS_BYTES + name.length + opId.length + value.length, 0),
  );
  const view = new DataView(bytes.buffer);
  let at = 0;
  for (const { name, opId, value } of held) {
    view.setUint8(at, name.length);
    view.setUint8(at + 1, opId.length);
    view.setUint32(at + 2, value.length);
    at = putAscii(bytes, putAscii(bytes, at + LENGTHS_BYTES, name), opId);
    bytes.set(value, at);
    at += value.length;
  }
  return sha256(bytes);
}
