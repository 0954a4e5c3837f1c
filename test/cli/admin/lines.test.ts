import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { beforeAll, describe, expect, test } from 'vitest';
import { formatLine, readImport, readLines } from '../../../src/cli/admin/export/lines.ts';
import { LINE_BYTES_MAX, parseLine } from '../../../src/cli/admin/export/parse-line.ts';
import { byteLines } from '../../../src/cli/admin/files/byte-lines.ts';
import { temporaryDirectory } from '../../support/host.ts';

let file: string;
beforeAll(async () => {
  file = join(await temporaryDirectory(), 'orders.jsonl');
});

const GOOD = '{"register":"orders.17","value":1}\n';

async function read(content: string | Uint8Array) {
  await writeFile(file, content);
  const found = [];
  for await (const line of readLines(file, 'Nothing was written.'))
    found.push([line.name, 'bytes' in line ? `${line.bytes}` : line.kind]);
  return found;
}
const refusalOf = (content: string | Uint8Array) => read(content).then(String, (error: Error) => error.message);

describe('a file as people save it reads like a clean one', () => {
  const clean = '{"register":"a","value":"José"}\n{"register":"b","value":2}\n';
  test.each([
    ['with the mark of Windows', `\ufeff${clean}`],
    ['put together of files with such marks', clean.replace('\n', '\n\ufeff')],
    ['with CRLF', clean.replaceAll('\n', '\r\n')],
    ['without its last line end', clean.trimEnd()],
    ['with empty lines and blanks', `\n  \r\n${clean.replaceAll('\n', ' \t\n\n')}`],
    ['with spaces between the fields', clean.replaceAll(':', ': ').replaceAll(',', ' , ')],
    ['with null for what is left out', clean.replaceAll('}', ',"base64":null,"opId":null}')],
    ['with fields of other commands', clean.replaceAll('}', ',"ballot":"0/n1/1","winner":"x"}')],
  ])('%s', async (_how, content) => {
    expect(await read(content)).toEqual([
      ['a', '"José"'],
      ['b', '2'],
    ]);
  });

  test('with U+2028, U+2029 and U+0085 in a text, which end no line', async () => {
    const text = 'a\u2028b\u2029c\u0085d';
    const line = formatLine({ name: 'a', bytes: Buffer.from(JSON.stringify(text)), opId: 'o' });
    expect(line).toContain(text);
    expect(await read(line + line)).toEqual(new Array(2).fill(['a', JSON.stringify(text)]));
  });
});

test.each([
  '1.10',
  '1e2',
  '-0',
  '12345678901234567890',
  '"Jos\\u00e9"',
  '{"b": [1.0], "b": 2}',
  'null',
  '"\ufeff\ufffd"',
  `${'['.repeat(9_999)}${']'.repeat(9_999)}`,
])('a value is taken as it is written, as the service takes it (%#)', async (value) => {
  expect(await read(`{"register":"a","value": ${value} }`)).toEqual([['a', value]]);
});

describe('a refusal names the line, the cause, and what to do:', () => {
  test.each([
    ['{"register":"a","value":NaN}', 'it is not JSON (Unexpected "N")'],
    ['{"register":"a","value":\u001b}', 'it is not JSON (Unexpected U+001B)'],
    ['{"register":"a","value":007}', 'at position 25)'],
    ['{"register":"a","value":1,}', 'at position 26)'],
    ['{"register":"a","value":1} {"register":"b","value":1}', 'at position 27)'],
    ['{"register":"a","value":1}\r{"register":"b","value":1}', 'at position 27)'],
    ['{"register":"a","value":1} // old', 'at position 27)'],
    ['{"register":"a","value":"x', 'it is not JSON (Unterminated string'],
    ['[', "it begins a list. `jq -c '.[]'`"],
    ['[{"register":"a","value":1}]', 'it begins a list. `jq -c'],
    ['orders.17;alice', 'Each line is one register, such as'],
    ['{"register":"a","value":1,"value":2}', 'it has the field "value" more than once'],
    ['{"Register":"a","value":1}', 'it has an unknown field, "Register". Did you mean "register"?'],
    ['{"register":"a","value":1,"opid":"x"}', 'it has an unknown field, "opid". Did you mean "opId"?'],
    ['{"register":"a","value":1,"op_id":"x"}', 'it has an unknown field, "op_id". Did you mean "opId"?'],
    ['{"register":"a","Value":1}', 'it has an unknown field, "Value". Did you mean "value"?'],
    ['{"value":1}', 'it needs a field "register"'],
    ['7', 'it needs a field "register"'],
    ['{"register":"a","base64":1234}', 'its "base64" is not a string'],
    [`{"register":"a","value":${'['.repeat(99_999)}`, 'it is not JSON ('],
    ['{"register":"a:b","value":1}', 'ill-formed: it has ":" (character 2)'],
    ['{"register":"a"}', 'it needs a field "value" with any JSON, or "base64"'],
    ['{"register":"a","value":1,"base64":"eA=="}', 'it has both "value" and "base64"'],
    ['{"register":"a","base64":"_-8="}', 'its "base64" is not base64, because it has "_" (character 1)'],
  ])('case %#', async (line, why) => {
    const refusal = await refusalOf(`${GOOD}\n${line}\n${GOOD}`);
    expect(refusal).toContain(`Line 3 of ${file} is not a register: `);
    expect(refusal).toContain(why);
    expect(refusal).toMatch(/\. Nothing was written\.$/);
  });

  test('a line that is longer than any register', () => {
    expect(parseLine(Buffer.alloc(LINE_BYTES_MAX + 1, 'x'))).toContain('longer than 100000000 bytes');
  });

  test.each([
    '{"register":"a","value":hunter2}',
    '{"register":"a","value":["hunter2",x,"hunter2"],"opId":"longer than an excerpt"}',
    '{"register":"a","value":"hunter2\\q"}',
    '{"register":"a","value":"hunter2"\r,,}',
    '{"register":"a","value":"hunter2',
    'hunter2',
  ])('but no part of the value in %s', async (line) => {
    const refusal = await refusalOf(line);
    expect(refusal).toContain('it is not JSON (');
    expect(refusal.replace(file, '')).not.toMatch(/hun|ter2/);
  });

  test.each([
    ['Latin-1', 2, Buffer.from(`${GOOD}{"register":"a","value":"Zoë"}\n`, 'latin1')],
    ['UTF-16LE with a mark', 1, Buffer.from(`\ufeff${GOOD}`, 'utf16le')],
    ['UTF-16LE', 1, Buffer.from(GOOD, 'utf16le')],
    ['UTF-16BE with a mark', 1, Buffer.from(`\ufeff${GOOD}`, 'utf16le').swap16()],
    ['UTF-16BE', 1, Buffer.from(GOOD, 'utf16le').swap16()],
    ['gzip', 1, gzipSync(GOOD)],
  ])('a file in %s', async (_, line, content) => {
    expect(await refusalOf(content)).toBe(
      `Line ${line} of ${file} is not a register: it is not text in UTF-8. Unpack a compressed file, and convert UTF-16 or Latin-1 with iconv -f <encoding> -t UTF-8. Nothing was written.`,
    );
  });

  test('a line in UTF-16 that is also too long', async () => {
    await writeFile(file, `{"register":"a","value":"${'a'.repeat(2_200_000)}"}`, 'utf16le');
    await expect(readImport(file, '', 1_048_576).next()).rejects.toThrow('it is not text in UTF-8.');
  });

  test('a backup', async () => {
    expect(await refusalOf('stele backup 2\n')).toContain('it begins a backup. Use "stele restore" for that.');
  });
});

describe('lines of bytes', () => {
  const linesOf = async (chunks: readonly string[], bytesMax = 5) => {
    const lines = [];
    for await (const line of byteLines(Readable.from(chunks.map((chunk) => Buffer.from(chunk))), bytesMax))
      lines.push(line.toString());
    return lines;
  };

  test('are the same however they arrive', async () => {
    const text = 'ab\n\ncdefg\nh\r\n\ni';
    const lines = ['ab', '', 'cdefg', 'h\r', '', 'i'];
    for (let size = 1; size <= text.length; size += 1) {
      const chunks = Array.from({ length: Math.ceil(text.length / size) }, (_, at) =>
        text.slice(at * size, (at + 1) * size),
      );
      expect(await linesOf(chunks)).toEqual(lines);
    }
  });

  test('that are too long come cut, as soon as that is known', async () => {
    expect(await linesOf(['abcdefgh', 'ijk', 'l\nm\n'])).toEqual(['abcdef', 'm']);
    const endless = async function* () {
      for (;;) yield Buffer.alloc(4, 'x');
    };
    for await (const line of byteLines(endless(), 5)) {
      expect(line.toString()).toBe('xxxxxx');
      break;
    }
  });
});
