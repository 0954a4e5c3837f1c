import { type Command, Option } from 'commander';
import { UnavailableError } from '../../common/contract/errors.ts';
import { type Address, parseAddress, problemWithAddress } from '../address.ts';
import { action, EXIT } from '../failure.ts';
import { END_OF_OUTPUT, listenForShutdown } from '../interruption.ts';
import { addServiceFlags, checked, type ServiceFlags } from '../options.ts';
import { onReaderGone, printLine, say } from '../output.ts';

const MORE = `
The command prints the address of a page that shows the members, which of them takes the writes, and
the messages between them about some registers. Playback is slowed down, and can go back in time.
The page cannot change anything; that of \`stele dev\` can.

Members report to the page only while it is open in a browser. This user needs permission to publish
on $SRV.STATS.register and _register.@.trace.watch, and to read, so that the page can list the first
registers that were written earlier. With permission for _register.*.pull it also shows the values
that a member has caught up on. Only the whole address shows names and values: the part behind the #
is a token, which is new at each start. The connection is not encrypted, so reach the page of
another machine through a tunnel, such as that of ssh -L.

The page shows at most 8 new registers per second from each member, in the true order but with
adjusted times. The server keeps 20,000 events, and serves 16 browsers. A member that stops reporting
is shown as silent, whether or not its process runs.

Examples:
  stele page
  stele page --nats nats://nats-1:4222 --http 127.0.0.1:8080

Exit codes:
  0  stopped on request
  2  bad usage or input: an address that cannot be used
  3  no member answered; or NATS cannot be reached or trusted, rejected this user, or does not
     permit the request; or the output was closed`;

interface PageFlags extends ServiceFlags {
  readonly http: string;
}

export function addPageCommand(program: Command): void {
  const address = new Option('--http <address>', 'the address of the page')
    .argParser(checked(problemWithAddress))
    .default('127.0.0.1:8224');
  const command = program
    .command('page')
    .description('Show a running cluster in the browser')
    .addOption(address)
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, page));
  addServiceFlags(command);
}

async function page(flags: PageFlags): Promise<number> {
  const { signal, requested, request } = listenForShutdown();
  onReaderGone(() => request(END_OF_OUTPUT));
  const { withConnection } = await import('../connect/connection.ts');
  const { lookAt } = await import('../admin/cluster/present.ts');
  const { servePage } = await import('../page/server.ts');
  return await withConnection(flags, async (connection) => {
    const { prefix, inboxPrefix } = flags;
    const { members } = await lookAt(connection, { prefix, inboxPrefix });
    if (signal.aborted) return EXIT.ok;
    const watched = { connection, prefix, inboxPrefix, members: members.map(({ member }) => member) };
    const server = await servePage(parseAddress(flags.http) as Address, watched);
    await printLine(server.url);
    say('stele: serving the page there; Ctrl-C ends it.');
    const who = await requested;
    await server.close();
    if (who === END_OF_OUTPUT)
      throw new UnavailableError('Stopped, because nobody reads the address on standard output.');
    return EXIT.ok;
  });
}
