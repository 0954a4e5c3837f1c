import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { LevelWithSilent } from 'pino';
import type { GivenSettings } from '../../common/settings.ts';
import { parseAddress, problemWithAddress } from '../address.ts';
import { action, EXIT, exitCodeOf, runbookIn, sentenceOf } from '../failure.ts';
import type { Running } from '../http.ts';
import { listenForShutdown } from '../interruption.ts';
import { addServiceFlags, checked, domainOption, groupOption, type ServiceFlags } from '../options.ts';
import { patiently } from '../patience.ts';

/** Matches a setting, such as `operationTimeoutMs=3000`. A fraction passes, so that its refusal names the setting. */
const SETTING = /^([A-Za-z]{1,40})=(\d{1,15}(?:\.\d{1,15})?)$/;

/**
 * Parses the settings in a flag or a variable, which may have several, separated by commas.
 * @param before those of earlier flags.
 */
export function settingsIn(text: string, before: GivenSettings = {}): GivenSettings {
  const settings = text.split(',').map((setting) => {
    const [, name, value] = SETTING.exec(setting.trim()) ?? [];
    if (name !== undefined) return [name, Number(value)];
    throw new InvalidArgumentError('It must be a name and a whole number, such as operationTimeoutMs=3000.');
  });
  return { ...before, ...Object.fromEntries(settings) };
}

const MORE = `
A directory without a store is refused (see stele init): a lost disk must not come back as an empty
one. A start that is refused leaves the store's files unchanged.

At the start, a member waits up to 20 seconds for the store, for files of credentials and for the
address for HTTP, and up to 60 seconds for a store that is open in another process, such as stele
verify. The log says what it waits for.

It keeps trying to reach NATS, even if NATS rejects its credentials, and logs the reason. Each try
reads the files of credentials and certificates again. On SIGTERM, SIGHUP or Ctrl-C it completes the
operations in progress and exits. On a second signal it exits at once, and nothing that was
acknowledged is lost.

With --http it serves /metrics for Prometheus, /livez (restart the process if it fails), /readyz
(whether it can answer clients) and /status. Anyone who can reach the address can read them. Nothing
can be changed there.

With --observer it follows the members and only answers reads: run it near the readers. It reads
decided registers from its own disk, and asks a member for the others. Clients need no change: NATS
sends a read to any observer or member, and over a leaf node or a gateway first to one on its own
side. Create the store with stele init --learner.

Examples:
  stele node --data /var/lib/stele --nats nats://nats-1:4222,nats://nats-2:4222,nats://nats-3:4222
  STELE_NATS_USER=n1 STELE_NATS_PASSWORD=secret stele node --data /var/lib/stele --nats tls://nats-1:4222
  stele node --data /var/lib/stele --nats tls://nats-1:4222 --creds /etc/stele/n1.creds --tls-ca /etc/stele/ca.pem
  stele node --data /var/lib/stele --http 127.0.0.1:8223
  stele node --data /var/lib/stele-observer --observer --nats nats://leaf-1:4222
  stele node --data /var/lib/stele --setting operationTimeoutMs=3000 --setting phaseTimeoutMs=800

Exit codes:
  0    stopped on request
  1    failed while running: a disk, or a connection to NATS that was closed for good. A restart may
       help
  2    bad usage or input, such as a file of credentials or certificates that cannot be read; or
       the store has served another prefix or group (see stele assign)
  3    NATS cannot serve this member: it has no headers, or it ended the member's service because a
       permission is missing. Fix NATS, then restart the member
  4    the store cannot be used: it is missing, open in another process, corrupt or of a later
       version, or the other members reject it (a lost disk, an old copy). A restart does not help
  5    SQLite's driver or the package that locks files is missing or does not load: the message
       explains how to get it
  129  a second SIGHUP; 130: a second SIGINT; 143: a second SIGTERM`;

export function addNodeCommand(program: Command): void {
  const levels = new Option('--log-level <level>', 'the least severe messages to log');
  const formats = new Option(
    '--log-format <format>',
    'the format of the log (default: text in a terminal, otherwise json)',
  );
  const command = program
    .command('node')
    .description('Run a member')
    .requiredOption('--data <directory>', "the directory of the member's store")
    .option(
      '--http <address>',
      'the address for /metrics, /livez, /readyz and /status, such as 127.0.0.1:8223 (default: off)',
      checked(problemWithAddress),
    )
    .option('--setting <name=value>', 'change a setting of docs/SETTINGS.md; can be repeated', settingsIn)
    .option('--observer', 'only answer reads, without a vote; needs the store of a learner')
    .addOption(groupOption())
    .addOption(domainOption())
    .addOption(levels.choices(['debug', 'info', 'warn', 'error', 'silent']).default('info'))
    .addOption(formats.choices(['text', 'json']))
    .addHelpText('after', MORE)
    .action(action(EXIT.otherwise, runNode));
  addServiceFlags(command);
}

/** The time for the last answers of a drained member to reach NATS. */
const FLUSH_TIMEOUT_MS = 1_000;

interface NodeFlags extends ServiceFlags {
  readonly data: string;
  readonly http?: string;
  readonly setting?: GivenSettings;
  readonly observer?: true;
  readonly group?: string;
  readonly logLevel: LevelWithSilent;
  readonly logFormat?: 'text' | 'json';
}

/**
 * Runs a member until it is stopped, or fails.
 * @returns the exit code.
 */
async function runNode(flags: NodeFlags): Promise<number> {
  const { createNode } = await import('../../node/index.ts');
  const { reserveWholeMessages } = await import('../../common/nats-libraries/large-messages.ts');
  const { parseSettings } = await import('../../common/settings.ts');
  const { requireStore } = await import('../../store/open.ts');
  const { peekNames } = await import('../../store/peek-names.ts');
  const { parseAccess } = await import('../connect/access.ts');
  const { connectMember } = await import('../connect/connection.ts');
  const { createLog, logConnection, logEvents, logOpening, logOutage } = await import('../log.ts');
  const { logRules } = await import('../retirement/log-lines.ts');
  (await import('../heap.ts')).boundHeap();
  const { signal, requested } = listenForShutdown();
  const log = createLog(flags.logLevel, flags.logFormat);
  try {
    const access = await patiently(log, signal, () => parseAccess(flags));
    const settings = parseSettings(flags.setting);
    // This refuses a missing store now, not after connecting to NATS.
    await patiently(log, signal, () => requireStore(flags.data));
    const running: Running = { prefix: flags.prefix };
    const address = flags.http === undefined ? undefined : parseAddress(flags.http);
    if (address !== undefined) {
      running.names = await peekNames(flags.data);
      const { serveHttp } = await import('../http.ts');
      const url = await patiently(log, signal, () => serveHttp(address, running));
      log.info(`serves metrics and probes on ${url}`);
    }
    const endOutage = logOutage(log, access);
    const nats = await Promise.race([connectMember(access, 'stele member', signal), requested]);
    endOutage();
    if (typeof nats === 'string') return EXIT.ok;
    running.hasReachedNats = true;
    reserveWholeMessages(nats);
    const { data: dataDir, prefix, group, jetstreamDomain, observer = false } = flags;
    const member = await patiently(log, signal, () =>
      createNode({
        nats,
        dataDir,
        prefix,
        group,
        jetstreamDomain,
        settings,
        observer,
        onProgress: logOpening(log),
        onRule: logRules(log),
      }),
    );
    running.member = member;
    const { cluster, member: id, members, incarnation, state } = member.status();
    log.setBindings({ member: id });
    log.info({ cluster, members, incarnation, state }, `${id} of ${members.join(', ')}, incarnation ${incarnation}`);
    member.subscribe(logEvents(log));
    void logConnection(log, access, nats);
    void requested.then((who) => {
      log.info(`leaving: ${who}`);
      void member.drain();
    });
    await member.done;
    await Promise.race([nats.drain(), sleep(FLUSH_TIMEOUT_MS)]);
    return EXIT.ok;
  } catch (error) {
    if (signal.aborted && error === signal.reason) return EXIT.ok;
    log.fatal({ code: (error as { code?: unknown }).code, runbook: runbookIn(error) }, sentenceOf(error));
    return exitCodeOf(error, EXIT.otherwise);
  }
}
