import { createRequire } from 'node:module';
import { initTRPC } from '@trpc/server';
import { nodeHTTPRequestHandler } from '@trpc/server/adapters/node-http';
import type express from 'express';

// Frameworks that write a response through an adapter of their own, which watches the connection.

type Work = (input?: unknown) => Promise<string>;

const trpc = initTRPC.context<{ work: Work }>().create({ isDev: false });
const router = trpc.router({
  pay: trpc.procedure.input((input) => input).mutation(({ ctx, input }) => ctx.work(input)),
});

export function serveTrpc(req: express.Request, res: express.Response, work: Work): Promise<void> {
  return nodeHTTPRequestHandler({ router, req, res, path: 'pay', createContext: () => ({ work }) });
}

// Its types would add those of browsers to the whole project.
const { createSchema, createYoga } = createRequire(import.meta.url)('graphql-yoga');
const yoga = createYoga({
  graphqlEndpoint: '/pay',
  cors: false,
  // A random id would differ between the runs that are compared.
  requestId: false,
  schema: createSchema({
    typeDefs: 'type Query { none: String } type Mutation { pay: String }',
    resolvers: { Mutation: { pay: (_root: unknown, _args: unknown, { work }: { work: Work }) => work() } },
  }),
  // The bodies of the scenarios are no GraphQL.
  plugins: [{ onRequestParse: (parsing: Parsing) => parsing.setRequestParser(() => ({ query: 'mutation { pay }' })) }],
});
type Parsing = { setRequestParser(parse: () => { query: string }): void };

export async function serveYoga(request: express.Request, response: express.Response, work: Work): Promise<void> {
  await yoga(request, response, { work });
}
