import { ROUTE_IN_FLIGHT } from '../../service/contenders.ts';
import { connectRoute, type Framework, type RouteOptions } from '../../service/load/route.ts';
import { textOf } from '../registers.ts';
import { oncePerRig, targetOf } from '../rig.ts';
import { concurrently, type Row, type Side } from '../row.ts';

/* First requests to a service in a process of its own. The input is a text in the request, which the response repeats. */

function requests(system: 'stele' | 'jetStream', options: Pick<RouteOptions, 'framework' | 'keep'>): Side {
  const start = oncePerRig(async (rig) => {
    const target = targetOf(rig, rig[system]);
    const route = await connectRoute({ ...target, ...options, system: `${target.system}-route` });
    rig.site.undo.add(() => route.close());
    return route;
  });
  return async (rig, bytes) => {
    const route = await start(rig);
    const note = textOf('', bytes);
    return concurrently(ROUTE_IN_FLIGHT, () => route.post(crypto.randomUUID(), note));
  };
}

function behind(framework: Framework, options: Pick<RouteOptions, 'keep'> = {}): Row {
  return {
    input: [100, 'bytes'],
    turnFactor: 4,
    stele: requests('stele', { framework, ...options }),
    baseline: ['KV by hand', requests('jetStream', { framework })],
  };
}

export const MIDDLEWARE: Record<string, Row> = {
  fastify: behind('fastify'),
  'fastify-keep': behind('fastify', { keep: '24h' }),
  express: behind('express'),
  hono: behind('hono'),
  listener: behind('listener'),
  endpoint: behind('endpoint'),
};
