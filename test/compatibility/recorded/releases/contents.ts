import type { RegisterClient } from '../../../../src/index.ts';

/** The operation id and the value of each register, by its name. A value has one character for each byte. */
export type Contents = Record<string, string>;

/** What a release has stored, in `expected.json`. */
export interface Expected {
  readonly commit: string;
  /** When the keys of the middleware were stored. */
  readonly atMs: number;
  readonly registers: Contents;
  /** The responses that the services have sent, by their scopes. */
  readonly responses: Record<string, string>;
}

/** The stream of decisions, in `stream.json`. */
export interface RecordedStream {
  readonly config: object;
  readonly messages: readonly { subject: string; headers: Record<string, string>; base64: string }[];
}

export const show = ({ winner, bytes }: { winner: string; bytes: Uint8Array }) =>
  `${winner} ${Buffer.from(bytes).toString('latin1')}`;

/** Reads all decided registers. */
export async function contentsOf(registers: RegisterClient): Promise<Contents> {
  const contents: Contents = {};
  for await (const { name } of registers.list('>')) {
    const found = await registers.find(name);
    if (found !== undefined) contents[name] = show(found);
  }
  return contents;
}
