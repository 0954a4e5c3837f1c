import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { type ServiceWorld, startServiceWorld } from '../../support/service-world.ts';

let world: ServiceWorld;
beforeAll(async () => {
  world = await startServiceWorld();
});
afterAll(() => world.close());
beforeEach(() => {
  world.member.decisions.clear();
  world.member.reads.length = 0;
});

const GOOD = '{"register":"good","value":1}';

describe('a write with a field that stands for one that it lacks', () => {
  test.each<[string, string, string]>([
    ['opid', '{"register":"n","value":1,"opid":"o"}', 'opId'],
    ['op_id', '{"register":"n","value":1,"op_id":"o"}', 'opId'],
    ['OpID', '{"register":"n","value":1,"OpID":"o"}', 'opId'],
    ['opIdd', '{"register":"n","value":1,"opIdd":"o"}', 'opId'],
    ['oId', '{"register":"n","value":1,"oId":"o"}', 'opId'],
    ['poId', '{"register":"n","value":1,"poId":"o"}', 'opId'],
    ['operationId', '{"register":"n","value":1,"operationId":"o"}', 'opId'],
    ['idempotency-key', '{"register":"n","value":1,"idempotency-key":"o"}', 'opId'],
    ['Register', '{"Register":"n","value":1}', 'register'],
    ['regsiter', '{"regsiter":"n","value":1}', 'register'],
    ['registers', '{"registers":["n"]}', 'register'],
    ['name', '{"name":"n","value":1}', 'register'],
    ['key', '{"key":"n","value":1}', 'register'],
    ['Value', '{"register":"n","Value":1}', 'value'],
    ['values', '{"register":"n","values":1}', 'value'],
    ['data', '{"register":"n","data":"x"}', 'value'],
    ['Base64', '{"register":"n","Base64":"eA=="}', 'base64'],
    ['base_64', '{"register":"n","base_64":"eA=="}', 'base64'],
    ['opId ', '{"register":"n","value":1,"opId ":"o"}', 'opId'],
    ['OPID', '{"register":"n","value":1,"opId":"o","OPID":"p"}', 'opId'],
  ])('%j is refused by its name, alone and in a batch, and nothing is written', async (field, entry, likely) => {
    const alone = await world.request('register.write', entry);
    expect(alone).toMatchObject({ outcome: 'refused', code: '400' });
    expect(alone.error).toContain(`unknown field, ${JSON.stringify(field)}.`);
    expect(alone.error).toContain(`Did you mean "${likely}"?`);
    expect(world.member.decisions.size).toBe(0);
    const { body } = await world.request('register.write', `[${entry},${GOOD}]`);
    expect(body).toMatchObject([{ outcome: 'refused', code: 400, error: alone.error }, { outcome: 'won' }]);
    expect([...world.member.decisions.keys()]).toEqual(['good']);
  });

  test.each([
    '{"register":"n","value":1,"ttl":60}',
    '{"register":"n","value":1,"ttl":60,"ttl":61}',
    '{"register":"n","value":1,"outcome":"won"}',
    '{"register":"n","value":1,"":1}',
    '{"register":"n","value":1,"__proto__":{"opId":"o"}}',
    '{"register":"n","value":1,"constructor":1}',
    '{"register":"n","value":1,"id":7,"pid":8,"requestId":"r"}',
    '{"register":"n","value":1,"name":"Ann","values":[2],"data":3,"bytes":4}',
    `{"register":"n","value":1,"${'x'.repeat(50_000)}":1}`,
  ])('is none of these, whose other fields are ignored: %.80s', async (entry) => {
    expect(await world.request('register.write', entry)).toMatchObject({ outcome: 'won' });
    const { body } = await world.request('register.write', `[${entry},${GOOD}]`);
    expect(body).toMatchObject([{ value: 1 }, { outcome: 'won' }]);
    expect([...world.member.decisions.keys()]).toEqual(['n', 'good']);
  });

  test.each<[string, string]>([
    ['register', '{"register":"a","register":"b","value":1}'],
    ['value', '{"register":"a","value":1,"value":1}'],
    ['opId', '{"register":"a","value":1,"opId":"o","op\\u0049d":"p"}'],
    ['base64', '{"register":"a","base64":"","base64":""}'],
  ])('%j twice is refused by its name', async (field, entry) => {
    for (const body of [entry, ` [ ${entry} , ${GOOD} ] `]) {
      const { text } = await world.request('register.write', body);
      expect(text).toContain(
        `The entry has the field ${JSON.stringify(JSON.stringify(field)).slice(1, -1)} more than once`,
      );
    }
    expect([...world.member.decisions.keys()]).toEqual(['good']);
  });

  test('with the same key twice inside its value is taken, for that is the value', async () => {
    const answer = await world.request('register.write', '{"register":"n","value":{"a":1,"a":2,"register":3}}');
    expect(answer.text).toContain('"value":{"a":1,"a":2,"register":3},');
  });
});

describe('a read', () => {
  test.each([
    '{"register":"n","value":1}',
    '{"register":"n","base64":"eA==","opId":"o"}',
    '{"register":"n","consistent":true}',
  ])('ignores fields that it does not need: %s', async (entry) => {
    expect(await world.request('register.read', entry)).toMatchObject({ outcome: 'empty' });
    expect(world.member.reads).toEqual(['n']);
  });

  test.each([
    ['{"Register":"n"}', /unknown field, "Register". Did you mean "register"/],
    ['{"register":"n","register":"m"}', /"register" more than once/],
    ['{}', /needs a name/],
    ['{"register":null}', /needs a name/],
  ])('is refused by its name: %s', async (entry, sentence) => {
    const alone = await world.request('register.read', entry);
    expect(alone).toMatchObject({ outcome: 'refused', code: '400', error: expect.stringMatching(sentence) });
    const { body } = await world.request('register.read', `[${entry},{"register":"good"}]`);
    expect(body).toMatchObject([{ outcome: 'refused', code: 400, error: alone.error }, { outcome: 'empty' }]);
    expect(world.member.reads).toEqual(['good']);
  });
});

test('a body that begins with a byte order mark is refused with its name', async () => {
  expect(await world.request('register.write', `\ufeff${GOOD}`)).toMatchObject({
    code: '400',
    error: expect.stringMatching(/byte order mark \(U\+FEFF\)/),
  });
});

describe('a field that is null, as many languages write one that is left out', () => {
  test.each([
    ['{"register":"n","value":"x","base64":null}', '"x"'],
    ['{"register":"n","value":null,"base64":"eA=="}', 'x'],
    ['{"register":"n","value":null}', 'null'],
  ])('%s writes %s', async (entry, text) => {
    const { body } = await world.request('register.write', entry);
    expect(body).toMatchObject({ outcome: 'won' });
    expect((await world.request('register.read.n')).text).toBe(text);
    const held = text === 'x' ? { base64: 'eA==' } : { value: JSON.parse(text) };
    expect(body).toMatchObject(held);
  });

  test('is no value where there is nothing else', async () => {
    const { body } = await world.request('register.write', '{"register":"n","value":null,"base64":null}');
    expect(body).toMatchObject({ outcome: 'refused', code: 400 });
    expect(world.member.decisions.size).toBe(0);
  });
});
