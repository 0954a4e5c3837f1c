import { PeerCodec } from '../../../../../src/node/nats/peer-codec.ts';
import { sleep } from '../clients/sleep.ts';
import { lose } from '../faults.ts';
import type { DiskCall } from '../hanging-disk.ts';
import type { MemberHost } from '../member-host.ts';
import type { Published } from '../nats/wire.ts';
import type { ServiceWorld } from '../service-world.ts';

/** The one fault of a quiet run. */
export interface SingleFault {
  readonly name: string;
  /** Sets the fault up, and calls `onStruck` once it has struck. `world.heal()` ends one that lasts. */
  readonly arm: (world: ServiceWorld, onStruck: () => void) => void;
  /** The bound for each operation, if the members first have to notice the fault by a timeout. */
  readonly endsWithinMs?: number;
  /** The member whose region has no majority while the fault lasts. */
  readonly isolates?: string;
  /** Whether only the watcher itself can notice it, which takes a pattern that covers a whole scope. */
  readonly isHiddenFromMembers?: boolean;
}

/** The bound after a fault that takes `DISK_SILENT_MS` or `peerSilentMs` to notice. */
const SLOW_MS = 8_000;
const LATE_MS = 2_000;
/** How long a link stays cut. It outlasts every bound. */
export const CUT_MS = 12_000;

const codec = new PeerCodec();

/** Returns the kind of a message, such as `fast-accept` or `reply: promised`. */
export function kindOf({ subject, bytes, headerBytes }: Published): string {
  if (subject.startsWith('register.')) return /write|read|decided/.exec(subject)?.[0] ?? subject;
  if (subject.startsWith('_register.@.queue.')) return 'check of queue groups';
  if (subject.startsWith('_INBOX.')) return 'answer to a client';
  if (!/^_register(\.[^.]+){4}$/.test(subject)) return 'request of a tool';
  const message = codec.decode(bytes.subarray(headerBytes));
  if (message.type === 'requests') return message.requests[0]?.type ?? 'requests';
  if (message.type === 'replies') return `reply: ${message.replies[0]?.type ?? 'declined'}`;
  return message.type === 'fast-accept' && message.fastAccept.writes.length === 0
    ? 'notice of chosen openings'
    : message.type;
}

/** Returns the faults that strike the next message of a kind, at one of its recipients or at all. */
export function messageFaults(kind: string): SingleFault[] {
  return Object.entries({ lost: [], late: [LATE_MS], twice: [0, 100] }).map(([fate, delaysMs]) => ({
    name: `${kind} is ${fate === 'twice' ? 'delivered twice' : fate}`,
    isHiddenFromMembers: kind === 'decided',
    arm: ({ nats, dice }, onStruck) => {
      // The first recipient of an announcement is not a watch.
      const hitsAll = dice.chance(0.5) || kind === 'decided';
      let victim: Published | undefined;
      nats.delaysOf = (message) => {
        if (victim !== undefined) return hitsAll && message === victim ? delaysMs : undefined;
        if (kindOf(message) !== kind) return undefined;
        victim = message;
        onStruck();
        return delaysMs;
      };
    },
  }));
}

/** Returns the faults in which a member's disk hangs: from one call on, or in that kind of call only. */
export function diskFaults(member: string, call: DiskCall): SingleFault[] {
  return [true, false].map((isWhole) => ({
    name: isWhole ? `the disk of ${member} hangs from ${call} on` : `each ${call} of ${member} hangs`,
    endsWithinMs: SLOW_MS,
    arm: (world, onStruck) => {
      let hasStruck = false;
      hostOf(world, member).disk.hangs = (made) => {
        if (made === call) onStruck();
        hasStruck ||= made === call;
        return isWhole ? hasStruck : made === call;
      };
    },
  }));
}

/** Returns the fault that resets the connection of a process while a write is on its way. */
export function reset(process: string): SingleFault {
  const drop = ({ nats }: ServiceWorld) => {
    for (const socket of nats.sockets) if (socket.process.name === process) nats.drop(socket);
  };
  return { name: `the connection of ${process} is reset`, arm: duringWrite(drop) };
}

/** Returns the fault in which a client gets nothing for a while and stays connected, as behind a leaf node. */
export function deafClient(client: string): SingleFault {
  const arm = duringWrite((world) => lose(world, LATE_MS, (_, to) => to === client));
  return { name: `${client} gets nothing for a while`, endsWithinMs: SLOW_MS, isHiddenFromMembers: true, arm };
}

/** Returns the fault in which the link between two members loses everything in one direction. */
export function oneWayLink(sender: string, recipient: string): SingleFault {
  const arm = duringWrite((world) => {
    const placeOf = (process: string) => world.regions?.of(process) ?? process;
    void lose(world, CUT_MS, (from, to) => placeOf(from) === placeOf(sender) && placeOf(to) === placeOf(recipient));
  });
  return { name: `nothing gets from ${sender} to ${recipient}`, endsWithinMs: SLOW_MS, arm };
}

export function crash(member: string): SingleFault {
  const arm = duringWrite((world) => hostOf(world, member).kill());
  return { name: `${member} crashes`, endsWithinMs: SLOW_MS, arm };
}

/** Returns the faults of the links from a member's region. What is sent meanwhile is lost. */
export function linkFaults(member: string): SingleFault[] {
  const cut = (links: number, durationMs: number) =>
    duringWrite(({ regions }) => {
      const mend = regions?.cut(member, links);
      void sleep(durationMs).then(() => mend?.('lose'));
    });
  return [
    { name: `a link of the region of ${member} is reset`, endsWithinMs: SLOW_MS, arm: cut(1, 1_000) },
    { name: `a link of the region of ${member} is cut`, endsWithinMs: SLOW_MS, arm: cut(1, CUT_MS) },
    { name: `the region of ${member} is cut off`, endsWithinMs: SLOW_MS, isolates: member, arm: cut(2, CUT_MS) },
  ];
}

/**
 * Returns a double fault: all members lose NATS for a second, so each takes its region's writes. They reconnect while
 * the link between the two acting leaders is still cut.
 */
export function reconnectBesideCut(): SingleFault {
  const arm = duringWrite(async (world) => {
    const { nats, regions, members } = world;
    const isMember = (process: string) => members.some(({ name }) => name === process);
    const isAway = (process: string) => regions?.of(process) !== regions?.of('n1');
    void lose(world, 3_000, (from, to) => isAway(from) && isAway(to) && regions?.of(from) !== regions?.of(to));
    await lose(world, 1_000, (from, to) => isMember(from) && isMember(to));
    for (const socket of nats.sockets) if (isMember(socket.process.name)) nats.drop(socket);
  });
  return { name: 'the members reconnect while a link is cut', endsWithinMs: SLOW_MS, arm };
}

/** Strikes when the next vote on a fast accept is on its way, so that the write is chosen and its fast proposer does not know it. */
function duringWrite(strike: (world: ServiceWorld) => void): SingleFault['arm'] {
  return (world, onStruck) => {
    const voted = new Promise<void>((resolve) => {
      world.nats.delaysOf = (message) => void (kindOf(message) === 'fast-accepted' && resolve());
    });
    void voted.then(() => {
      world.nats.delaysOf = undefined;
      strike(world);
      onStruck();
    });
  };
}

export function hostOf({ members }: ServiceWorld, member: string): MemberHost {
  const host = members.find(({ name }) => name === member);
  if (host === undefined) throw new Error(`There is no member ${member}.`);
  return host;
}
