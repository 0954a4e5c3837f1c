import { execFile } from 'node:child_process';
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { isIP } from 'node:net';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import * as z from 'zod';
import { BadInputError } from '../../common/contract/errors.ts';
import type { Action, Answer, EarlierRegisters } from '../../common/formats/recording.ts';
import { TRACE_LIMITS } from '../../common/formats/trace.ts';
import { asError } from '../../common/thrown.ts';
import { type Address, listenAt } from '../address.ts';
import { systemReason } from '../admin/files/system-reason.ts';
import { Audience } from './audience.ts';
import { listEarlier } from './earlier.ts';
import { Recorder, type RecorderOptions } from './recorder.ts';

const ROOT = new URL('../../../', import.meta.url);
const PAGE = new URL('dist/page/index.html', ROOT);

/**
 * Reads the page, which is one HTML file. If stele runs from source and the page was not built, it is built now.
 * @throws BadInputError if there is none.
 */
async function readBuiltPage(): Promise<string> {
  try {
    return await readFile(PAGE, 'utf8').catch(async () => {
      await promisify(execFile)(process.execPath, ['--import', 'tsx', 'scripts/build-page.ts'], {
        cwd: fileURLToPath(ROOT),
      });
      return await readFile(PAGE, 'utf8');
    });
  } catch (cause) {
    throw new BadInputError('The page was not built, and nothing was started. Run "npm run build".', cause);
  }
}

const ACTION_BYTES_MAX = 8_192;

const ACTION: z.ZodType<Action> = z.object({
  type: z.enum(['write', 'read', 'kill', 'restart', 'pause', 'resume', 'cut', 'heal']),
  target: z.string().exactOptional(),
  register: z.string().exactOptional(),
  value: z.string().exactOptional(),
  opId: z.string().exactOptional(),
});

/**
 * Runs an action of a page on its cluster.
 * @param record adds an event that no member can report, with the time of day.
 * @returns the answer to a write or a read.
 * @throws SteleError with a sentence for the reader.
 */
export type Act = (action: Action, record: Recorder['add']) => Promise<Answer | undefined>;

export interface PageServer {
  /** The address, with the token behind the #. */
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Serves the page of a running cluster. The cluster is watched only while a browser is connected. Every user of this
 * machine can reach the port, so everything but the page itself, which has no data, needs a token.
 * @param act absent if the page may only watch.
 * @throws BadInputError if it cannot listen there, or if there is no page.
 */
export async function servePage(
  { host, port }: Address,
  watched: Omit<RecorderOptions, 'onEvents'>,
  act?: Act,
): Promise<PageServer> {
  const token = randomBytes(18).toString('base64url');
  const html = await readBuiltPage();
  const audience = new Audience((isAnybodyThere) => (isAnybodyThere ? recorder.start() : recorder.stop()));
  const recorder = new Recorder({ ...watched, onEvents: (events) => audience.tell(events) });
  const follow = (response: ServerResponse) => {
    if (!audience.admit(response)) {
      return refuse(response, 503, `${TRACE_LIMITS.pageClientsMax} pages are open already. Close one, and try again.`);
    }
    response.writeHead(200, { ...SAFE, 'content-type': 'text/event-stream' });
    const greeting = { header: recorder.header, mayAct: act !== undefined, eventsMax: TRACE_LIMITS.traceEventsMax };
    response.write(
      `event: greeting\ndata: ${JSON.stringify(greeting)}\n\ndata: ${JSON.stringify(recorder.events)}\n\n`,
    );
  };
  /** The list that all browsers share. Only one that failed is made again, and only while nobody would see its reads. */
  let listing: Promise<EarlierRegisters> | undefined;
  let hasFailed = false;
  const sendEarlier = async (response: ServerResponse) => {
    if (listing === undefined || (hasFailed && !recorder.isWatching)) {
      hasFailed = false;
      listing = listEarlier(watched);
    }
    const earlier = await listing;
    hasFailed = earlier.problem !== undefined;
    const body = JSON.stringify(earlier);
    response.writeHead(200, { ...SAFE, 'content-type': 'application/json' }).end(body);
  };
  const server = createServer((request, response) => {
    if (!isOurs(request, host))
      return refuse(response, 403, 'This page is not served under that name. Use the address that was printed.');
    const [path, query] = (request.url ?? '').split('?');
    const route = `${request.method} ${path}`;
    if (route === 'GET /') {
      return void response
        .writeHead(200, { ...SAFE, ...policyOf(html), 'content-type': 'text/html; charset=utf-8' })
        .end(html);
    }
    // A browser cannot give an EventSource a header.
    const given = request.headers.authorization?.replace(/^Bearer /, '') ?? new URLSearchParams(query).get('token');
    if (!isSame(given ?? '', token)) return refuse(response, 403, NO_TOKEN);
    switch (route) {
      case 'GET /events':
        return follow(response);
      case 'GET /earlier':
        return void sendEarlier(response);
      case 'POST /act':
        return void answerAction(request, response, act, recorder);
      default:
        return refuse(response, 404, 'There is nothing here. The page is at /.');
    }
  });
  const origin = await listenAt(server, { host, port }).catch((error: unknown) => {
    throw new BadInputError(
      `Cannot listen on ${host}:${port}: ${systemReason(error) ?? String(error)}. Nothing was started. Choose another address with --http.`,
    );
  });
  const close = async () => {
    audience.dismiss();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  };
  return { url: `${origin}/#${token}`, close };
}

const NO_TOKEN = 'Open the whole address that stele printed, with the part behind the #. It is new at each start.';

const SAFE = {
  'cache-control': 'no-store',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
};

/** Returns the policy of the page, which has the hashes of its script and style. */
function policyOf(html: string): Record<string, string> {
  const [, policy = "default-src 'none'"] = /http-equiv="Content-Security-Policy" content="([^"]+)"/.exec(html) ?? [];
  return { 'content-security-policy': `${policy}; frame-ancestors 'none'` };
}

/**
 * Returns whether a request used our own address. Another site can point its own host name here, but not an IP
 * address.
 */
function isOurs({ headers }: IncomingMessage, host: string): boolean {
  const name = (headers.host ?? '').replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
  return isIP(name) !== 0 || name === 'localhost' || name === host;
}

async function answerAction(
  request: IncomingMessage,
  response: ServerResponse,
  act: Act | undefined,
  recorder: Recorder,
): Promise<void> {
  const { origin, host } = request.headers;
  if (act === undefined || (origin !== undefined && origin !== `http://${host}`)) {
    return refuse(response, 403, 'Nothing was done: only the page of "stele dev" itself may act on its cluster.');
  }
  try {
    const answer = await act(ACTION.parse(JSON.parse(await bodyOf(request))), (event) => recorder.add(event));
    response.writeHead(200, { ...SAFE, 'content-type': 'application/json' }).end(JSON.stringify({ answer }));
  } catch (error) {
    refuse(response, 400, asError(error).message);
  }
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > ACTION_BYTES_MAX) throw new BadInputError('The request is too large for an action. Nothing was done.');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

function isSame(given: string, expected: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(expected)];
  return a.length === b.length && timingSafeEqual(a, b);
}

function refuse(response: ServerResponse, status: number, sentence: string): void {
  response.writeHead(status, { ...SAFE, 'content-type': 'text/plain; charset=utf-8' }).end(`${sentence}\n`);
}
