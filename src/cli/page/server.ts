import { execFile } from 'node:child_process';
import { timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { isIP } from 'node:net';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import * as z from 'zod';
import { systemReason } from '../../admin/files/system-reason.ts';
import { BadInputError } from '../../contract/errors.ts';
import { asError } from '../../contract/thrown.ts';
import type { Action, EarlierRegisters } from '../../formats/recording.ts';
import { TRACE_LIMITS } from '../../formats/trace.ts';
import { type Address, listenAt } from '../http.ts';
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
  type: z.enum(['write', 'kill', 'restart', 'pause', 'resume', 'cut', 'heal']),
  label: z.string(),
  target: z.string().exactOptional(),
  register: z.string().exactOptional(),
  value: z.string().exactOptional(),
});

/** The actions of a page on its cluster. */
export interface ClusterActions {
  /** The token that is required for actions. */
  readonly token: string;
  /**
   * Runs an action.
   * @throws SteleError with a sentence for the reader.
   */
  act(action: Action): Promise<void>;
}

export interface PageServer {
  readonly url: string;
  readonly recorder: Recorder;
  close(): Promise<void>;
}

/**
 * Serves the page of a running cluster. The cluster is watched only while a browser is connected.
 * @param stage absent if the page may only watch.
 * @throws BadInputError if it cannot listen there, or if there is no page.
 */
export async function servePage(
  { host, port }: Address,
  watched: Omit<RecorderOptions, 'onEvents'>,
  stage?: ClusterActions,
): Promise<PageServer> {
  const html = await readBuiltPage();
  const audience = new Audience((isAnybodyThere) => (isAnybodyThere ? recorder.start() : recorder.stop()));
  const recorder = new Recorder({ ...watched, onEvents: (events) => audience.tell(events) });
  const follow = (response: ServerResponse) => {
    if (!audience.admit(response)) {
      return refuse(response, 503, `${TRACE_LIMITS.pageClientsMax} pages are open already. Close one, and try again.`);
    }
    response.writeHead(200, { ...SAFE, 'content-type': 'text/event-stream' });
    const greeting = { header: recorder.header, mayAct: stage !== undefined, eventsMax: TRACE_LIMITS.traceEventsMax };
    response.write(
      `event: greeting\ndata: ${JSON.stringify(greeting)}\n\ndata: ${JSON.stringify(recorder.events)}\n\n`,
    );
  };
  /** The list under way, which all browsers share. */
  let listing: Promise<EarlierRegisters> | undefined;
  const sendEarlier = async (response: ServerResponse) => {
    listing ??= listEarlier(watched).finally(() => {
      listing = undefined;
    });
    const body = JSON.stringify(await listing);
    response.writeHead(200, { ...SAFE, 'content-type': 'application/json' }).end(body);
  };
  const server = createServer((request, response) => {
    if (!isOurs(request, host))
      return refuse(response, 403, 'This page is not served under that name. Use the address that was printed.');
    switch (`${request.method} ${request.url?.replace(/\?.*$/s, '')}`) {
      case 'GET /':
        return void response
          .writeHead(200, { ...SAFE, ...policyOf(html), 'content-type': 'text/html; charset=utf-8' })
          .end(html);
      case 'GET /events':
        return follow(response);
      case 'GET /earlier':
        return void sendEarlier(response);
      case 'POST /act':
        return void act(request, response, stage);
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
  return { url: stage === undefined ? `${origin}/` : `${origin}/#${stage.token}`, recorder, close };
}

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

async function act(
  request: IncomingMessage,
  response: ServerResponse,
  stage: ClusterActions | undefined,
): Promise<void> {
  const { origin, host, authorization = '' } = request.headers;
  if (stage === undefined || (origin !== undefined && origin !== `http://${host}`)) {
    return refuse(response, 403, 'Nothing was done: only the page of "stele dev" itself may act on its cluster.');
  }
  if (!isSame(authorization, `Bearer ${stage.token}`)) {
    return refuse(
      response,
      403,
      'Nothing was done: open the whole address that "stele dev" printed, with the part behind the #.',
    );
  }
  try {
    await stage.act(ACTION.parse(JSON.parse(await bodyOf(request))));
    response.writeHead(204, SAFE).end();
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
