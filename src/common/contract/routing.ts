import { isOlderServer } from './server-version.ts';

/* The warnings about the routing of NATS, which members log and `stele status` prints. */

/** The oldest nats-server on which all holds that docs/REGIONS.md assumes. */
const SERVER_VERSION_MIN = '2.10.28';

export const DUPLICATES_WARNING = `NATS gives some requests to two members. So only the member in charge takes writes, and under overload it answers unknown instead of refusing. Upgrade all NATS servers to ${SERVER_VERSION_MIN} or later, the hubs of leaf nodes too.`;

/** Returns whether a version of nats-server is too old for regions. */
export function isTooOldForRegions(version: string): boolean {
  return isOlderServer(version, SERVER_VERSION_MIN);
}

/** @param who the members that are connected to a server of this version. */
export function oldServerWarning(who: string, version: string): string {
  return `Regions need nats-server ${SERVER_VERSION_MIN} or later, but the server of ${who} has ${version}. Older ones can give a request to two members, or give a region's writes to a frozen member for as long as it is frozen.`;
}
