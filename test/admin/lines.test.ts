import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { beforeAll, describe, expect, test } from 'vitest';
import { formatLine, readLines } from '../../src/admin/export/lines.ts';
import { LINE_BYTES_MAX, parseLine } from '../../src/admin/export/parse-line.ts';
import { byteLines } from '../../src/admin/files/byte-lines.ts';
import { temporaryDirectory } from '../support/host.ts';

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
  `${'['.repeat(9_999)}${']'.repeat(9_999)}`,
])('a value is taken as it is written, as the service takes it (%#)', async (value) => {
  expect(await read(`{"register":"a","value": ${value} }`)).toEqual([['a', value]]);
});

describe('a refusal names the line, the character, and what to do:', () => {
  test.each([
    ['{"register":"a","value":NaN}', 'it has NaN (character 25): JSON has no such number'],
    ['{"register":"a","value":-Infinity}', 'it has -Infinity (character 25): JSON has no such number'],
    ['{"register":"a","value":None}', 'it has None (character 25): JSON has no such value, so write null'],
    ['{"register":"a","value":True}', 'it has True (character 25): write it in lower case'],
    ['{"register":"a","value":007}', 'it has 007 (character 25): JSON needs a number without'],
    ['{"register":"a","value":.5}', 'it has .5 (character 25): JSON needs a number without'],
    ['{"register":"é𝄞","value":x}', 'it has x (character 26): a value belongs there'],
    ['{"register":"a","value":1},', 'it has a comma at its end (character 27): delete it'],
    ['{"register":"a","value":1,}', 'it has a comma before } (character 26): delete it'],
    ['{"register":"a","value":[1,]}', 'it has a comma before ] (character 27): delete it'],
    [
      '{"register":"a","value":1} {"register":"b","value":1}',
      'it has "{" (character 28): write each register on its own line',
    ],
    ['// the old orders', 'it has "/" (character 1): JSON has no comments'],
    ['# the old orders', 'it has "#" (character 1): JSON has no comments'],
    ['{"register":"a","value":1} // old', 'it has "/" (character 28): JSON has no comments'],
    ['```json', 'it has "`" (character 1): it is the fence of a code block'],
    ["{'register':'a','value':1}", 'it has "\'" (character 2): JSON needs plain double quotes'],
    ['{“register”:"a","value":1}', 'it has "“", U+201C (character 2): JSON needs plain double quotes'],
    ['{register:"a","value":1}', 'it has register (character 2): the name of a field in double quotes belongs there'],
    ['{"register" "a"}', 'it has """ (character 13): a colon belongs there'],
    ['{"register":"a";"value":1}', 'it has ";" (character 16): a comma or the closing bracket belongs there'],
    ['{"register":"a",\u00a0"value":1}', 'it has U+00A0 (character 17): JSON needs a plain space'],
    ['{"register":"a","value":"a\tb"}', 'it has U+0009 (character 27): write \\t for it'],
    ['{"register":"a","value":"C:\\dir"}', 'it has a lone backslash (character 28): write two for one'],
    ['{"register":"a","value":{', 'it ends in the middle. A register needs a line of its own'],
    ['{"register":"a","value":"x', 'it ends in the middle. A register needs a line of its own'],
    ['[', "it begins a list. `jq -c '.[]'`"],
    [
      '{"register":"a","value":1}\r{"register":"b","value":1}',
      'it has a CR alone (character 27): end each line with LF',
    ],
    ['[{"register":"a","value":1}]', 'it begins a list. `jq -c'],
    ['orders.17;alice', 'it has orders.17 (character 1): each line is a register'],
    ['{"register":"a","value":1,"value":2}', 'it has the field "value" more than once'],
    ['{"Register":"a","value":1}', 'it has an unknown field, "Register". Did you mean "register"?'],
    ['{"register":"a","value":1,"opid":"x"}', 'it has an unknown field, "opid". Did you mean "opId"?'],
    ['{"register":"a","value":1,"op_id":"x"}', 'it has an unknown field, "op_id". Did you mean "opId"?'],
    ['{"register":"a","Value":1}', 'it has an unknown field, "Value". Did you mean "value"?'],
    ['{"value":1}', 'it needs a field "register"'],
    ['7', 'it needs a field "register"'],
    ['{"register":"a","base64":1234}', 'its "base64" is not a string'],
    [`{"register":"a","value":${'['.repeat(99_999)}`, 'it is not JSON, and nested too deep'],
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

  test('bytes of another encoding', async () => {
    expect(await refusalOf(Buffer.from(`${GOOD}{"register":"a","value":"Zoë"}\n`, 'latin1'))).toContain(
      `Line 2 of ${file} is not a register: it has the byte 0xEB (byte 28), which is not UTF-8.`,
    );
  });

  test.each([
    ['UTF-16', Buffer.from(`\ufeff${GOOD}`, 'utf16le')],
    ['UTF-16', Buffer.from(GOOD, 'utf16le')],
    ['UTF-16', Buffer.from(`\ufeff${GOOD}`, 'utf16le').swap16()],
    ['compressed', Buffer.from('H4sIAAAAAAAAA6tWKkpNzywuSS1SslLKL0pJLdIzNFeqBQBCvyLkGAAAAA==', 'base64')],
    ['a backup', Buffer.from('stele backup 1\n\0\0')],
  ])('a file that is %s', async (kind, content) => {
    expect(await refusalOf(content)).toMatch(new RegExp(`^${file} is (in )?${kind}.* Nothing was written\\.$`));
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
