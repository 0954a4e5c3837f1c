import { arch, availableParallelism, freemem, release, totalmem, type } from 'node:os';
import type { NatsConnection } from 'nats';
import { SteleError } from '../../common/contract/errors.ts';
import { VERSION } from '../../common/version.ts';
import { factsOf } from '../../store/verify.ts';
import { answersOf } from '../admin/cluster/answers.ts';
import { askForStatus } from '../admin/cluster/gather.ts';
import { connectClient } from '../connect/connection.ts';
import { explained, sentenceOf } from '../failure.ts';
import type { ServiceFlags } from '../options.ts';
import { reportOf } from '../status/report.ts';
import { harmlessCopyOf } from './facts.ts';
import { lastLines } from './log-lines.ts';
import { knownPhrasesOf } from './phrases.ts';

export interface ReportFlags extends ServiceFlags {
  readonly data?: string;
  readonly log?: string;
}

export type Part = 'nats' | 'members' | 'status' | 'store' | 'log';

/**
 * Collects diagnostics: no values, names of registers or secrets. If a part is not available, the result has the
 * harmless words of the reason.
 * @param onMissing receives the whole reason.
 */
export async function collect(flags: ReportFlags, onMissing: (part: Part, why: string) => void): Promise<object> {
  const { data, log, prefix } = flags;
  const found = (part: Part, look: () => Promise<object>) =>
    look().catch((failure: unknown) => {
      const error = explained(failure);
      onMissing(part, sentenceOf(error));
      const { code, runbook } = error instanceof SteleError ? error : {};
      return { [part]: { problem: knownPhrasesOf(sentenceOf(error)), code, runbook } };
    });
  const ofMembers = async (connection: NatsConnection) => {
    const members = harmlessCopyOf(await askForStatus(connection, flags));
    return { ...(await found('status', async () => ({ status: reportOf(answersOf(members, prefix)) }))), members };
  };
  const ofCluster = async () => {
    const connection = await connectClient(flags, 'stele report');
    const { version, max_payload: maxPayload, jetstream = false } = connection.info ?? {};
    const members = await found('members', () => ofMembers(connection)).finally(() => connection.close());
    return { nats: { version, maxPayload, jetstream }, ...members };
  };
  return {
    made: new Date().toISOString(),
    stele: VERSION,
    node: process.version,
    system: `${type()} ${release()} ${arch()}`,
    processors: availableParallelism(),
    memory: { bytes: totalmem(), freeBytes: freemem() },
    ...(await found('nats', ofCluster)),
    ...(data === undefined ? {} : await found('store', async () => ({ store: harmlessCopyOf(await factsOf(data)) }))),
    ...(log === undefined ? {} : await found('log', async () => ({ log: await lastLines(log) }))),
  };
}
