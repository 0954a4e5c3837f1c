// A service that gives out names, and brings its own registers along: it embeds a member, over the connection that it has anyway.
import { connect, type NatsConnection } from 'nats';
import { createRegisters } from 'stele';
import { createNode, initStore, StoreExistsError } from 'stele/node';
import { claim } from 'stele/recipes';

const PREFIX = 'signup-register'; // A cluster of its own, beside the one that `npm start` runs.

/** With the life of a NestJS provider: `onModuleInit` and `onApplicationShutdown` would call these two. */
class SignupService {
  #stop = async () => {};

  async start(nats: NatsConnection, dataDir: string): Promise<void> {
    await initStore({ dataDir, member: 'n1', members: ['n1'] }).catch((error) => {
      if (!StoreExistsError.is(error)) throw error;
    });
    const node = await createNode({ nats, dataDir, prefix: PREFIX });
    const registers = createRegisters(nats, { prefix: PREFIX });
    const service = await nats.services.add({ name: 'signup', version: '1.0.0', description: 'Gives out user names' });
    service.addEndpoint('signup', {
      subject: 'signup.*',
      handler: async (error, request) => {
        if (error) return;
        const [, name] = request.subject.split('.');
        await claim(registers, `users.${name}`, request.string()).then(
          (answer) => request.respond(JSON.stringify(answer)),
          (failure) => request.respondError(500, String(failure.message)),
        );
      },
    });
    this.#stop = async () => {
      await service.stop();
      await node.drain();
    };
  }

  stop = () => this.#stop();
}

const servers = process.env.STELE_NATS ?? 'nats://127.0.0.1:4222';
const nats = await connect({ servers, maxReconnectAttempts: -1, ignoreAuthErrorAbort: true, timeout: 5_000 });
const signup = new SignupService();
await signup.start(nats, process.env.STELE_DATA ?? '.stele/signup');

console.log('$SRV.PING is answered by');
for await (const { name, version, id } of await nats.services.client().ping())
  console.log(`  ${name} ${version}  ${id}`);
for (const account of ['account-1', 'account-2']) {
  const answer = await nats.request('signup.ada', account, { timeout: 10_000 });
  console.log(`signup.ada for ${account}: ${answer.string()}`);
}
process.once('SIGINT', async () => {
  await signup.stop();
  await nats.close();
});
console.log('Ctrl-C ends it. Until then: nats request signup.bob account-3');
