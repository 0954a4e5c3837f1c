import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Decided, RegisterClient, WatchGap } from '../../client/index.ts';
import { BadInputError, UnavailableError } from '../../common/contract/errors.ts';
import { problemWithName } from '../../common/contract/names.ts';
import { problemWithPattern } from '../../common/contract/patterns.ts';
import { after } from '../../common/timing/timers.ts';
import { action, EXIT } from '../failure.ts';
import { END_OF_OUTPUT, exitCodeOfSignal, listenForShutdown } from '../interruption.ts';
import { addServiceFlags, checkedName, domainOption, type ServiceFlags, wholeNumber } from '../options.ts';
import { jsonLine, onReaderGone, printLine, say, showValue } from '../output.ts';

const MORE = `
Each line has the register, the value and the ballot of a decision. A value that is not printable
text appears as base64:…, and one with line breaks or tabs as text:"…".

With a name, the command waits until that register is decided, prints the decision and ends. With a
pattern (* or >), it prints each decision from now on. It misses decisions made while it has no
connection to NATS, and reports the gap, with --json as a line of type "gap". To see them, read the
registers. It also reports a gap after a restart of the home or a change of members, even if it
missed nothing.

With --from, it reads the stream that \`stele stream create\` makes, and misses none: first the
earlier decisions, each once, then the new ones. --json adds the "sequence" of each, from which
--from can continue later. With a name, it prints the stream's decision of that register.

Examples:
  stele watch                        # every decision
  stele watch 'orders.>'             # those of orders.17, orders.eu.18, …
  stele watch 'orders.*' --json      # one JSON object a line
  stele watch leader.epoch-9         # wait for this decision
  stele watch approvals.17 --timeout 600000 && deploy
  stele watch --from start           # all earlier decisions, then the new ones

Exit codes:
  0    the decision of the given name, or --count decisions, were printed. Without a name or a
       count: it was ended by a signal or --timeout, or its output was closed
  2    bad usage or input
  3    a name or a count was still awaited at --timeout, or when the output was closed; or NATS
       cannot be reached, rejected this user, does not permit it to watch, or has no stream of
       decisions
  6    the given name is retired; with --from, it waits instead
  129  SIGHUP while a name or a count was awaited; 130: SIGINT; 143: SIGTERM`;

interface WatchFlags extends ServiceFlags {
  readonly count?: number;
  readonly timeout?: number;
  readonly from?: 'start' | 'now' | number;
}

/** The longest time of a timer, which is 24 days. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

export function addWatchCommand(program: Command): void {
  // STELE_TIMEOUT is set for single operations, and must not end a watch.
  const timeout = new Option('--timeout <ms>', 'stop after this time, in milliseconds (default: never)')
    .env('STELE_WATCH_TIMEOUT')
    .argParser(wholeNumber(1, TIMEOUT_MS_MAX));
  const command = program
    .command('watch')
    .description('Print decisions as they happen')
    .argument(
      '[pattern]',
      'a name, with * for one token and > for all further ones',
      checkedName(problemWithPattern),
      '>',
    )
    .option('--count <n>', 'stop after this many decisions', wholeNumber(1, Number.MAX_SAFE_INTEGER))
    .option(
      '--from <place>',
      'begin with the first decision (start), the next one (now), or a sequence in the stream',
      place,
    )
    .addOption(timeout)
    .addOption(domainOption())
    .option('--json', 'print each decision as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, watch));
  addServiceFlags(command);
}

function place(text: string): 'start' | 'now' | number {
  if (text === 'start' || text === 'now') return text;
  if (!/^\d/.test(text)) throw new InvalidArgumentError('It must be start, now, or a sequence in the stream.');
  return wholeNumber(1, Number.MAX_SAFE_INTEGER)(text);
}

async function watch(pattern: string, { timeout, ...flags }: WatchFlags): Promise<number> {
  const isName = problemWithName(pattern) === undefined;
  const awaited = flags.count ?? (isName ? 1 : undefined);
  if (isName && awaited !== 1) {
    throw new BadInputError(
      `${pattern} is one register, which has one decision, so --count cannot be reached. For those below it, use '${pattern}.>'.`,
    );
  }
  const { signal, request } = listenForShutdown();
  onReaderGone(() => request(END_OF_OUTPUT));
  const { withRegisters } = await import('../connect/connection.ts');
  return await withRegisters(flags, async (registers, connection) => {
    void tellOfConnection(connection.status());
    if (timeout !== undefined)
      after(
        timeout,
        () => request(`--timeout, after ${timeout} ms`),
        () => undefined,
      );
    const items = itemsOf(registers, pattern, flags, signal);
    if (!isName) await connection.flush();
    say(`stele: ${isName ? 'waiting for' : 'watching'} ${pattern}; Ctrl-C ends it.`);
    const printed = await printAll(items, awaited, flags);
    if (awaited === undefined || printed === awaited) return EXIT.ok;
    const who = String(signal.reason);
    const before = isName ? `the decision of ${pattern}` : `decision ${printed + 1} of ${awaited}`;
    const code = exitCodeOfSignal(who);
    if (code === undefined) throw new UnavailableError(`Stopped by ${who}, before ${before}. Waiting again is safe.`);
    say(`stele: stopped by ${who}, before ${before}.`);
    return code;
  });
}

type Items = AsyncIterable<Decided | WatchGap>;

/** Returns the decisions to print. They end when `signal` is aborted. */
function itemsOf(registers: RegisterClient, pattern: string, { from }: WatchFlags, signal: AbortSignal): Items {
  if (from === undefined && problemWithName(pattern) === undefined) return decisionOf(registers, pattern, signal);
  const items = from === undefined ? registers.watch(pattern, {}) : registers.decisions({ pattern, from });
  signal.addEventListener('abort', () => items.stop());
  if (signal.aborted) items.stop();
  return items;
}

async function* decisionOf(registers: RegisterClient, name: string, signal: AbortSignal): Items {
  try {
    yield await registers.waitFor(name, { signal });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** Prints items up to a number of decisions, and returns how many decisions there were. */
async function printAll(items: Items, count: number | undefined, flags: WatchFlags): Promise<number> {
  let printed = 0;
  for await (const item of items) {
    if ('bytes' in item) {
      await printDecision(item, flags);
      printed += 1;
      if (printed === count) break;
    } else {
      await printGap(item, flags);
    }
  }
  return printed;
}

async function printDecision(decided: Decided & { sequence?: number }, { json }: WatchFlags): Promise<void> {
  const { name, bytes, ballot, winner, sequence } = decided;
  // `stele import` takes the operation id from opId. An undefined sequence is left out.
  if (json) await printLine(jsonLine({ register: name, ballot, opId: winner, winner, sequence }, bytes));
  else await printLine(`${name}  ${showValue(bytes)}  ${ballot}`);
}

async function printGap({ type, fromMs, toMs }: WatchGap, { json }: WatchFlags): Promise<void> {
  const [from, to] = [fromMs, toMs].map((ms) => new Date(ms).toISOString());
  say(`stele: decisions made from ${from} to ${to} may be missing here. Read the registers to see them.`);
  if (json) await printLine(JSON.stringify({ type, from, to }));
}

async function tellOfConnection(status: AsyncIterable<{ readonly type: string; readonly data: unknown }>) {
  for await (const { type, data } of status) {
    if (type === 'disconnect') say('stele: lost the connection to NATS. Reconnecting…');
    if (type === 'reconnect') say('stele: connected to NATS again.');
    if (type === 'error') say(`stele: NATS reports an error: ${String(data)}.`);
  }
}
