import { bytesOfBase64 } from '../../../common/contract/json-bytes.ts';

/*
 * Recognizes the dumps of other stores. Many write their values in base64, in a field such as "value". Whoever only
 * renames the other fields would store that text for ever, so no message may suggest it.
 */

type Fields = Readonly<Record<string, unknown>>;

const SEE = 'docs/GUIDE.md#import-from-consul-or-etcd';
const OF_ETCD = `it comes from etcd, which writes keys and values in base64. Convert it with the jq line in ${SEE}.`;
const OF_CONSUL = `it comes from Consul, which writes values in base64. Convert it with the jq line in ${SEE}.`;
/** Matches the names that stores have for the field with the value. */
const VALUE_FIELD = /^(?:value|val|data)$/i;

/** Describes an entry of etcd or Consul, also after its key was renamed. Returns undefined for any other. */
export function problemWithOrigin(fields: Fields): string | undefined {
  const isNamed = 'register' in fields;
  if ('create_revision' in fields || (!isNamed && 'kvs' in fields)) return OF_ETCD;
  if (typeof (fields.flags ?? fields.Flags) !== 'number') return undefined;
  return !isNamed || encodedFieldIn(fields) !== undefined ? OF_CONSUL : undefined;
}

/** Describes an entry of an unknown form whose value may be in base64. Returns undefined if it cannot be. */
export function problemWithEncoding(fields: Fields): string | undefined {
  const field = encodedFieldIn(fields);
  if (field === undefined) return undefined;
  return `Its "${field}" may be base64: if so, call that field "base64", or the text itself is stored for ever.`;
}

function encodedFieldIn(fields: Fields): string | undefined {
  return Object.keys(fields).find((field) => {
    const text = fields[field];
    return VALUE_FIELD.test(field) && typeof text === 'string' && Boolean(bytesOfBase64(text)?.length);
  });
}
