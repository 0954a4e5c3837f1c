import { RefusedError } from '../../../common/contract/errors.ts';
import { isOlderServer } from '../../../common/contract/server-version.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { distinct } from './answers.ts';

/*
 * An older member leaves out facts that the tools rely on, such as an overwrite that failed. So a tool that changes or
 * certifies something refuses it. Tools that only show or copy go on, because an upgrade begins with them.
 */

const RELEASE_MIN = '0.10.0';
const WAY_OUT = `Back up with \`stele backup\`, stop all that are older, and then start them on this release. See docs/UPGRADES.md.`;

/** A member, an observer or a learner, and the version of stele that it reports. */
interface Running {
  readonly member: MemberId;
  readonly version?: string;
}

/** Names those that run an unsupported release, and the way out. Returns undefined if there is none. */
export function problemWithReleases(answers: readonly Running[]): string | undefined {
  const old = answers.filter(({ version }) => version !== undefined && isOlderServer(version, RELEASE_MIN));
  if (old.length === 0) return undefined;
  const named = distinct(old.map(({ member, version }) => `${member} runs stele ${version}`));
  return `${named.join(', ')}, but the oldest supported release is ${RELEASE_MIN}. ${WAY_OUT}`;
}

/**
 * Checks the releases of those that answered.
 * @param meaning the consequence of a refusal, as a sentence.
 * @throws RefusedError if one is not supported.
 */
export function requireSupported(answers: readonly Running[], meaning: string): void {
  const problem = problemWithReleases(answers);
  if (problem !== undefined) throw new RefusedError(409, `${meaning} ${problem}`);
}
