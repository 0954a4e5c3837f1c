/** Fewer bytes are cheap to copy. */
const VIEWED_BYTES_MIN = 4_096;

/**
 * Returns received bytes in a form that may be kept. They are a view of everything that arrived with them, which a copy
 * frees. If they are many, and most of that, they stay where they are: each large buffer brings a full garbage
 * collection nearer. So nobody may write to the buffer afterwards.
 */
export function keptBytes(bytes: Uint8Array): Uint8Array {
  const { length } = bytes;
  const isMost = length >= VIEWED_BYTES_MIN && 2 * length > bytes.buffer.byteLength;
  return isMost ? new Uint8Array(bytes.buffer, bytes.byteOffset, length) : new Uint8Array(bytes);
}
