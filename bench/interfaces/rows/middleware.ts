import { ROUTE_IN_FLIGHT } from '../../service/contenders.ts';
import { connectRoute, type Framework, type Route, type RouteOptions } from '../../service/load/route.ts';
import { textOf } from '../registers.ts';
import { oncePerRig, targetOf } from '../rig.ts';
import { concurrently, type Row, type Side, type Turn } from '../row.ts';

/* First requests to a service in a process of its own. The input is a text in the request, which the response repeats. */

const SMALL_BYTES = 100;
const WARM_SHARE = 0.75;

function posting(route: Route, bytes: number): Turn {
  const note = textOf('', bytes);
  return concurrently(ROUTE_IN_FLIGHT, () => route.post(crypto.randomUUID(), note));
}

function requests(system: 'stele' | 'jetStream', options: Pick<RouteOptions, 'framework' | 'keep'>): Side {
  const start = oncePerRig(async (rig) => {
    const target = targetOf(rig, rig[system]);
    const route = await connectRoute({ ...target, ...options, system: `${target.system}-route` });
    rig.site.undo.add(() => route.close());
    // Node takes some seconds to compile a service.
    await posting(route, SMALL_BYTES)(rig.setup.warmSeconds * WARM_SHARE);
    return route;
  });
  return async (rig, bytes) => posting(await start(rig), bytes);
}

function behind(framework: Framework, options: Pick<RouteOptions, 'keep'> = {}): Row {
  return {
    input: [SMALL_BYTES, 'bytes'],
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
