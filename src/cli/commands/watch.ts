import { type Command, InvalidArgumentError } from 'commander';
import type { Decided, Decisions, Registers, Watch, WatchGap } from '../../client/index.ts';
import { problemWithName } from '../../contract/names.ts';
import { problemWithPattern } from '../../contract/patterns.ts';
import { action, EXIT } from '../failure.ts';
import { listenForShutdown } from '../interruption.ts';
import { addServiceFlags, checked, domainOption, type ServiceFlags, wholeNumber } from '../options.ts';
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
--from can continue later.

Examples:
  stele watch                        # every decision
  stele watch 'orders.>'             # those of orders.17, orders.eu.18, …
  stele watch 'orders.*' --json      # one JSON object a line
  stele watch leader.epoch-9         # wait for this decision
  stele watch --from start           # all earlier decisions, then the new ones

Exit codes:
  0  ended: by Ctrl-C or SIGTERM, because its output was closed, after --count decisions, or after
     the decision of the given name
  2  bad usage or input
  3  NATS cannot be reached, rejected this user, does not permit it to watch, or has no stream of
     decisions
  6  the given name is retired`;

interface WatchFlags extends ServiceFlags {
  readonly count?: number;
  readonly from?: 'start' | 'now' | number;
}

export function addWatchCommand(program: Command): void {
  const command = program
    .command('watch')
    .description('Print decisions as they happen')
    .argument('[pattern]', 'a name, with * for one token and > for all further ones', checked(problemWithPattern), '>')
    .option('--count <n>', 'stop after this many decisions', wholeNumber(1, Number.MAX_SAFE_INTEGER))
    .option(
      '--from <place>',
      'begin with the first decision (start), the next one (now), or a sequence in the stream',
      place,
    )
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

async function watch(pattern: string, flags: WatchFlags): Promise<number> {
  const { signal, request } = listenForShutdown();
  onReaderGone(() => request('nobody reads its output'));
  const { withRegisters } = await import('../connect/connection.ts');
  return await withRegisters(flags, async (registers, connection) => {
    void tellOfConnection(connection.status());
    if (problemWithName(pattern) === undefined) {
      await printOne(registers, pattern, flags, signal);
    } else {
      const { from } = flags;
      const items = from === undefined ? registers.watch(pattern, {}) : registers.decisions({ pattern, from });
      signal.addEventListener('abort', () => items.stop());
      if (signal.aborted) items.stop();
      await connection.flush();
      say(`stele: watching ${pattern}; Ctrl-C ends it.`);
      await printAll(items, flags);
    }
    return EXIT.ok;
  });
}

async function printOne(registers: Registers, name: string, flags: WatchFlags, signal: AbortSignal): Promise<void> {
  say(`stele: waiting for ${name}; Ctrl-C ends it.`);
  try {
    await printDecision(await registers.waitFor(name, { signal }), flags);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

async function printAll(items: Watch | Decisions, flags: WatchFlags): Promise<void> {
  let printed = 0;
  for await (const item of items) {
    if ('type' in item && item.type === 'gap') {
      await printGap(item, flags);
    } else {
      await printDecision(item, flags);
      printed += 1;
      if (printed === flags.count) break;
    }
  }
}

async function printDecision(decided: Decided & { sequence?: number }, { json }: WatchFlags): Promise<void> {
  const { name, bytes, ballot, winner, sequence } = decided;
  // opId is the former name of winner. An undefined sequence is left out.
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
