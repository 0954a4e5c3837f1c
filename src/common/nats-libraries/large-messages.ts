/** Members that the types of `nats` 2 lack. */
interface WithParser {
  readonly protocol?: { readonly parser?: Partial<Parser> };
}

interface Parser {
  parse(chunk: Uint8Array): void;
  /** The head of the message that is arriving. */
  readonly ma?: { readonly size: number };
  /** Its payload so far, if that spans several chunks. `grow` makes room for more bytes, and changes none. */
  readonly msgBuf?: { readonly length: number; grow?(bytes: number): void };
}

/**
 * Makes the library reserve room for the whole of a message when its first part arrives. It would otherwise double its
 * buffer as the parts come, and so allocate three times the size of a large message.
 *
 * Each reconnect has a new parser, so this changes their class, for all connections of the process. Call it once, and
 * only in a process that stele owns.
 */
export function reserveWholeMessages(connection: object): void {
  const parser = (connection as WithParser).protocol?.parser;
  const parse = parser?.parse;
  if (parse === undefined) return;
  const prototype: Parser = Object.getPrototypeOf(parser);
  prototype.parse = function (this: Parser, chunk) {
    parse.call(this, chunk);
    const { ma: head, msgBuf: part } = this;
    if (head !== undefined && part !== undefined && part.length < head.size) part.grow?.(head.size - part.length);
  };
}
