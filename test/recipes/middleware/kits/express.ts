import { createRequire } from 'node:module';
import express5 from 'express';
import { connectParts } from './connect-parts.ts';
import { type Ending, innerOf, isMountedTwice, type Kit, named, stackOf } from './kit.ts';
import { answerError, type End, handle, NODE_ENDINGS } from './node.ts';

const require = createRequire(import.meta.url);

const endings: Record<string, Ending<End>> = {
  ...NODE_ENDINGS,
  json: { end: (response, receipt) => response.status(202).vary('Accept').cookie('a', '1').json({ receipt }) },
  sendStatus: { end: (response) => response.sendStatus(204) },
  redirect: { end: (response) => response.redirect(303, '/receipts/1') },
  sendFile: { returnsEarly: true, end: (response) => response.sendFile(import.meta.filename, { dotfiles: 'allow' }) },
  'a missing file': {
    returnsEarly: true,
    error: 404,
    end: (response) => response.sendFile('none', { root: import.meta.dirname }),
  },
  'a missing view': { error: 500, end: (response) => response.render('none.txt') },
  'next(error)': {
    error: 402,
    end: (_response, _, { next }) => next(Object.assign(new Error('poor'), { status: 402 })),
  },
};

function kitOf(express: typeof express5): Kit {
  const parts = connectParts(express);
  return {
    parts,
    endings,
    mounts: ['route', 'app', 'twice', 'two scopes', 'sub-app'],
    hasHttp2: false,
    build(copy) {
      const { scenario, path } = copy;
      const [before, after] = stackOf(parts, copy);
      const pass: express5.RequestHandler = (_request, _response, next) => next();
      const guard = (stele = copy.stele) => stele?.recipes.expressIdempotency(stele.registers, stele.options) ?? pass;
      const handler: express5.RequestHandler = (request, response, next) => {
        const handling = copy.track(handle(copy, named(endings, scenario.ending), request, response, next));
        if (scenario.usesCallbacks) return void handling.catch(next);
        return express === express5 ? handling : handling.catch(next);
      };
      const handlers = copy.mutex ? [copy.mutex, handler] : [handler];
      const app = express()
        .set('env', 'test')
        .engine('txt', () => undefined);
      if (scenario.mount === 'route') app.post(path, ...before.flat(), guard(), ...after.flat(), ...handlers);
      else app.use(pass, ...before.flat());
      if (scenario.mount === 'app') app.use(guard(), ...after.flat()).post(path, ...handlers);
      if (scenario.mount === 'sub-app') app.use(guard(), express().post(path, ...after.flat(), ...handlers));
      if (isMountedTwice(scenario)) {
        app.use(
          express.Router().use(guard()),
          express
            .Router()
            .use(...after.flat(), guard(innerOf(copy)))
            .post(path, ...handlers),
        );
      }
      const onError: express5.ErrorRequestHandler = (error, request, response, _next) =>
        answerError(error, request, response);
      return scenario.hasErrorHandler ? app.use(onError) : app;
    },
  };
}

export const express4Kit = kitOf(require('express4'));
export const express5Kit = kitOf(express5);
