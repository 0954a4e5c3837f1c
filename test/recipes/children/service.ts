import { connect } from 'nats';
import { createRegisters } from '../../../src/index.ts';
import { FRAMEWORKS, listen, type Service } from '../frameworks.ts';

/* Serves in every framework, each with a scope of its own, and prints the URLs. With `hang`, no handler ends. */

const [servers = '', mode] = process.argv.slice(2);
const registers = createRegisters(await connect({ servers }), { timeoutMs: 60_000 });
const urls: string[] = [];
for (const [index, [name, build]] of Object.entries(FRAMEWORKS).entries()) {
  const handle: Service['handle'] = async (_, { attempt }) => {
    console.log(`${name} runs attempt ${attempt}`);
    if (mode === 'hang') await new Promise(() => undefined);
    return { body: `receipt ${crypto.randomUUID()}` };
  };
  const options = { scope: `pay-${index}`, leaseMs: mode === 'hang' ? 1_000 : 60_000, leaseMsMax: 600_000 };
  urls.push((await listen(await build({ registers, options, handle }))).url);
}
console.log(JSON.stringify(urls));
