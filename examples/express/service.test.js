const { spawn } = require('node:child_process');
const { once } = require('node:events');
const { createServer } = require('node:http');
const { startTestCluster } = require('stele/testing');

test('twenty requests to two processes charge once', async () => {
  const cluster = await startTestCluster();
  let charges = 0;
  const bank = createServer((_, response) => response.end(`no. ${++charges}`));
  await once(bank.listen(0, '127.0.0.1'), 'listening');
  const BANK_URL = `http://127.0.0.1:${bank.address().port}`;
  const env = { ...process.env, NATS_URL: cluster.url, BANK_URL };
  const stdio = ['ignore', 'pipe', 'inherit'];
  const copies = [1, 2].map(() => spawn(process.execPath, ['service.js'], { env, stdio }));
  try {
    const ports = await Promise.all(copies.map(({ stdout }) => once(stdout, 'data')));
    const pay = async (_, index) => {
      const response = await fetch(`http://127.0.0.1:${Number(ports[index % 2])}/payments`, {
        method: 'POST',
        headers: { 'Idempotency-Key': 'cart-17', 'X-User': 'ann', 'Content-Type': 'application/json' },
        body: '{"amount":20}',
      });
      return [409, 503].includes(response.status) ? pay(_, index) : response.json();
    };
    const answers = await Promise.all(Array.from({ length: 20 }, pay));
    expect(answers).toEqual(Array(20).fill({ receipt: 'no. 1', amount: 20 }));
    expect(charges).toBe(1);
  } finally {
    for (const copy of copies) copy.kill();
    bank.close();
    await cluster.stop();
  }
}, 120_000);
