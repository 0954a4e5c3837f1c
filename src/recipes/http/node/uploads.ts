import { bodyIsGone, boundaryIn } from '../bodies.ts';
import type { NodeRequest } from './request.ts';

/** The object in which body parsers leave their results. `file` and `files` are those of multer and express-fileupload. */
export interface Parsed {
  readonly body?: unknown;
  /** The bytes that the parser has read, where NestJS and others keep them. */
  readonly rawBody?: unknown;
  readonly file?: unknown;
  readonly files?: unknown;
  /** Whether the bytes of the form were seen, and had no file. */
  readonly isFileless?: boolean;
}

/**
 * Returns the fields and the files of a multipart body that a parser has read.
 * @throws BadInputError if the content of a file is not in memory.
 */
export function formIn({ body, file, files }: Parsed): [fields: unknown, uploads: unknown[]] {
  const uploads = [file ?? [], Object.values(files ?? {})].flat(2).map((upload) => {
    const { fieldname, originalname, name, mimetype, size, buffer, data = buffer } = Object(upload);
    if (data === undefined || data.length !== size) throw bodyIsGone();
    return [fieldname, originalname ?? name, mimetype, new Blob([data])];
  });
  const fields = ArrayBuffer.isView(body) || typeof body !== 'object' ? [] : Object.entries(body ?? {});
  if (!fields.some(([, value]) => [value].flat().some(isPart))) return [body, uploads];
  return [fields.map(([name, value]) => [name, [value].flat().map(contentOf)]), uploads];
}

/**
 * Returns whether a form shows no file, and nothing rules out that its parser has kept one. A parser that leaves `files`,
 * even an empty one, has listed all that it keeps.
 */
export function mayLackFile(parsed: Parsed, request: NodeRequest, raw: Uint8Array | undefined): boolean {
  const { body, file, files } = parsed;
  if (file !== undefined || files !== undefined || typeof body !== 'object' || ArrayBuffer.isView(body)) return false;
  if (parsed.isFileless || !hasRoomForFile(body, request.headers)) return false;
  return raw === undefined ? !(parsed === request && isAsMulterLeftIt(parsed)) : !isFileless(raw, request.headers);
}

/** Returns whether these bytes are a whole form, none of whose parts is a file. An empty file input is none. */
export function isFileless(bytes: Uint8Array, headers: NodeRequest['headers']): boolean {
  const boundary = boundaryIn(headers['content-type']?.toString());
  const [, ...parts] = `\r\n${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')}`.split(
    `\r\n--${boundary}`,
  );
  const isFile = (part: string) => {
    const [head = ''] = part.split('\r\n\r\n', 1);
    const isEmptyInput = head.includes('filename=""') && part === `${head}\r\n\r\n`;
    return /;\s*filename\*?=|application\/octet-stream/i.test(head) && !isEmptyInput;
  };
  return parts.at(-1)?.startsWith('--') === true && !parts.some(isFile);
}

/** multer makes a body without a prototype, and adds `file` or `files` for each file that it keeps. */
function isAsMulterLeftIt(parsed: Parsed): boolean {
  return Object.getPrototypeOf(Object(parsed.body)) === null && !('file' in parsed || 'files' in parsed);
}

/** Returns whether a form shows no file, though its request had room for a further part, or has no stated length. */
function hasRoomForFile(body: object | null, headers: NodeRequest['headers']): boolean {
  const boundary = boundaryIn(headers['content-type']?.toString());
  const frame = `--${boundary}\r\nContent-Disposition: form-data; name=""\r\n\r\n\r\n`.length;
  let rest = Number(headers['content-length'] ?? Number.POSITIVE_INFINITY) - `--${boundary}--`.length;
  for (const [name, value] of fieldsIn(body)) {
    if (isPart(value) || ArrayBuffer.isView(value) || value instanceof Blob) return false;
    rest -= frame + Buffer.byteLength(typeof value === 'string' ? name + value : name);
  }
  return rest > frame;
}

/** Yields each value with its name. multer nests names such as `to[city]` in objects without a prototype. */
function* fieldsIn(body: object | null, prefix = ''): Generator<[name: string, value: unknown]> {
  for (const [key, values] of Object.entries(body ?? {})) {
    const name = prefix === '' ? key : `${prefix}[${key}]`;
    for (const value of [values].flat()) {
      if (Object.getPrototypeOf(Object(value)) === null) yield* fieldsIn(value, name);
      else yield [name, value];
    }
  }
}

/** Recognizes a part of @fastify/multipart, which refers to its stream and to all other parts. */
function isPart(value: unknown): boolean {
  const { fields, fieldname } = Object(value);
  return [fields?.[fieldname]].flat().includes(value) && value !== undefined;
}

function contentOf(part: unknown): unknown {
  if (!isPart(part)) return part;
  const { type, value, filename, mimetype, _buf: content } = Object(part);
  if (type === 'field') return value;
  if (!content) throw bodyIsGone();
  return [filename, mimetype, new Blob([content])];
}
