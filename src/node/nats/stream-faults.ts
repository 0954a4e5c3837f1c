import type { Subjects } from '../../common/contract/subjects.ts';
import type { Sighting, StreamFault } from '../../common/stream-ports.ts';

/* The sentences with which a member reports trouble with the stream of decisions. */

export function sentenceOfFault(fault: StreamFault, stream: string, subjects: Subjects): string {
  switch (fault.type) {
    case 'lost':
      return `The stream ${stream} has lost messages. The registers keep all decisions, and this member publishes the missing ones again, with later sequences. Check the disks of the NATS servers.`;
    case 'blocked':
      return `The stream ${stream} is damaged: it has lost decisions, such as that of ${fault.names[0]}, but rejects them as duplicates, so its readers miss them. The registers keep them. Check with \`stele stream verify\` that the members have every decision in the stream. Only then delete it, and run \`stele stream create\`.`;
    case 'ignored':
      return `The stream ${stream} does not store the decisions that this member publishes on ${subjects.decidedOf('>')}, so the member keeps repeating them. JetStream gives no reason, so read the logs of the NATS servers: after a failed write, as on a full disk, a server stores nothing until it restarts. Otherwise check that NATS permits the subject. If a mapping redirects it, as for groups, delete the stream: groups cannot have one.`;
  }
}

export function sentenceOfFailedDelete(stream: string, why: string): string {
  return `JetStream could not delete a retired decision from the stream ${stream} (${why}). Overwriting one needs room for a copy of its block. After a failed write the stream may store nothing more: free some space on the disk of that NATS server, and restart it. The registers keep all decisions.`;
}

export function sentenceOfRefusal(stream: string, why: string): string {
  return `The stream ${stream} rejects decisions (${why}), so its readers miss them. The registers keep them, and the members retry. Check the limits of the stream and of its account, and the disks of the NATS servers.`;
}

/** Describes a stream that stores a member's decisions, but is not the one that the member's requests reach. */
export function sentenceOfStreamElsewhere(stream: string, domain: string | undefined): string {
  const advice =
    domain === undefined
      ? 'Give its JetStream a domain, and start the members with that --jetstream-domain.'
      : `Start the members with --jetstream-domain ${domain}, or delete that stream if it is a second one.`;
  return `A stream ${stream} across a leaf node stores the decisions of this member, which cannot ask it for missing ones, so its readers may miss some. ${advice}`;
}

export function sentenceOfStreamOutOfReach(stream: string, member: string, { domain }: Sighting): string {
  const where = domain ? ` in the JetStream domain ${domain}` : '';
  return `${member} has seen the stream ${stream}${where}, but cannot reach it now, so it may still have the values. Check the NATS servers with JetStream, and the links to them. See docs/RETIRE.md#erasure.`;
}
