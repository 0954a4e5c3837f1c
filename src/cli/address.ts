import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';

/** An address to listen on. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Parses `127.0.0.1:8223`, `[::1]:8223` or `localhost:8223`. Returns undefined for any other text. */
export function parseAddress(text: string): Address | undefined {
  const [, bracketed, plain, port] = /^(?:\[([0-9a-f:.]+)\]|([^\s:[\]/]+)):(\d{1,5})$/i.exec(text) ?? [];
  const host = bracketed ?? plain;
  return host === undefined || Number(port) > 65_535 ? undefined : { host, port: Number(port) };
}

export function problemWithAddress(text: string): string | undefined {
  if (parseAddress(text) !== undefined) return undefined;
  return 'It must be an address and a port, such as 127.0.0.1:8223 or [::1]:8223.';
}

/** Makes a server listen, and returns its URL with the port that it got. */
export async function listenAt(server: Server, { host, port }: Address): Promise<string> {
  await once(server.listen(port, host), 'listening');
  const { address, family, port: actual } = server.address() as AddressInfo;
  return `http://${family === 'IPv6' ? `[${address}]` : address}:${actual}`;
}
