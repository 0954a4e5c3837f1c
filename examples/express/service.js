// A payment service on Express. Copy this folder, and run its test there, with nats-server on the PATH:
//   npm init -y
//   npm install ../stele/stele-*.tgz nats express jest
//   npx jest
const express = require('express');
const { connect } = require('nats');
const { createRegisters } = require('stele');
const { expressIdempotency, idempotentRunOf } = require('stele/recipes');

// By default the connection gives up after ten attempts, and every request then gets 503.
connect({ servers: process.env.NATS_URL, maxReconnectAttempts: -1, timeout: 5_000 }).then((nats) => {
  const idempotent = expressIdempotency(createRegisters(nats), {
    scope: 'payments',
    callerOf: (request) => request.get('X-User'), // take it from your login instead
    onUnavailable: (error) => console.error(error), // the cause of each 503
  });

  const app = express().use(express.json());
  app.post('/payments', idempotent, async (request, response) => {
    const { id } = idempotentRunOf(request);
    const charge = await fetch(`${process.env.BANK_URL}/${id}`, { method: 'POST' });
    response.status(201).json({ receipt: await charge.text(), amount: request.body.amount });
  });
  const server = app.listen(0, '127.0.0.1', () => console.log(server.address().port));
});
