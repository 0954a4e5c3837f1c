import { rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import type { Cluster } from '../../support/cluster.ts';
import { editedSource } from '../../support/edited-source.ts';
import { settleWrite } from '../../support/raw.ts';
import { compile } from './release.ts';
import { rollUpgrade } from './rolling.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const FILE = 'node/nats/peer-codec.ts';
/** A next release. In version 7 a fast accept ends with one more number, which its own readers do not know yet. */
const NEXT = [
  {
    file: FILE,
    from: '[WIRE_VERSION, { message, request, reply }]',
    to: '[WIRE_VERSION, { message, request, reply }], [7, { message: message7, request, reply }]',
  },
  {
    file: FILE,
    from: 'interface Encoding {',
    to: `const message7 = { read: message.read, put: (out, value) => {
      message.put(out, value);
      if (value.type === 'fast-accept') out.number(17);
    } };
    interface Encoding {`,
  },
];

/** The first bytes of the fast accepts that members send while a register is written. */
async function fastAcceptsOf({ connection }: Cluster, name: string): Promise<Set<number | undefined>> {
  const first = new Set<number | undefined>();
  const heard = connection.subscribe('_register.@.cluster.open.*', { callback: (_, { data }) => first.add(data[0]) });
  await settleWrite(connection, name, 'v', name);
  heard.unsubscribe();
  return first;
}

test('members speak the next version of their messages once all of them know it, and serve all the while', async () => {
  const folder = editedSource('version 7', NEXT);
  try {
    await compile(folder);
    const problems = await rollUpgrade({
      from: { name: 'this', folder: ROOT },
      to: { name: 'next', folder },
      perSecond: 50,
      isWithReturn: false,
      report: () => undefined,
      atMixture: async (cluster) => expect(await fastAcceptsOf(cluster, 'mixed')).toEqual(new Set([0xd6])),
      // Each learns it from the next heartbeat of the last one.
      atEnd: async (cluster) => {
        let tries = 0;
        const fastAccepts = () => {
          tries += 1;
          return fastAcceptsOf(cluster, `next.${tries}`);
        };
        await expect.poll(fastAccepts).toEqual(new Set([0xd7]));
      },
    });
    expect(problems).toEqual([]);
  } finally {
    await rm(folder, { recursive: true });
  }
});
