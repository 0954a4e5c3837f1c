import type { NatsConnection } from 'nats';
import { subjectsOf } from '../../common/contract/subjects.ts';
import { ask } from '../../common/nats-libraries/guarded-callbacks.ts';
import { STATUS_PATIENCE_MS } from '../admin/cluster/answers.ts';
import { askForStatus } from '../admin/cluster/gather.ts';
import type { ServiceFlags } from '../options.ts';

/*
 * Groups exist only in the subject mappings of NATS (docs/SCALE.md), which no client can read. But they show in one
 * way: reads are answered under a prefix on which no member runs.
 */

/** Registers that nobody writes. There are several, so that one reaches a group that is up. */
const PROBES = Array.from({ length: 8 }, (_, index) => `stele-probe-${index}`);

/**
 * Finds out whether NATS distributes the requests of a prefix over groups.
 * @returns the other prefixes on which members run, which include the groups that are up. Empty if there are no groups,
 * or if this user is not permitted to find out.
 */
export async function groupsBehind(
  connection: NatsConnection,
  { prefix, inboxPrefix }: Pick<ServiceFlags, 'prefix' | 'inboxPrefix'>,
): Promise<string[]> {
  const statuses = await askForStatus(connection, { inboxPrefix }).catch(() => []);
  const prefixes = [...new Set(statuses.map((status) => status.prefix))].sort();
  if (prefixes.length === 0 || prefixes.includes(prefix)) return [];
  return (await answersReads(connection, subjectsOf(prefix).readOf)) ? prefixes : [];
}

/** Returns whether a prefix, such as `stele.0`, is that of one group: NATS then maps any other last token too. */
export async function isGroup(connection: NatsConnection, prefix: string): Promise<boolean> {
  const [, shared] = /^(.+)\.\d+$/.exec(prefix) ?? [];
  return shared !== undefined && (await answersReads(connection, (name) => `${shared}.stele-probe.read.${name}`));
}

async function answersReads(connection: NatsConnection, subjectOf: (name: string) => string): Promise<boolean> {
  const options = { timeout: STATUS_PATIENCE_MS };
  const reads = PROBES.map((name) => ask(connection, () => connection.request(subjectOf(name), undefined, options)));
  return await Promise.any(reads).then(
    () => true,
    () => false,
  );
}
