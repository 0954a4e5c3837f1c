import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { need } from './programs.ts';

/** Makes certificates in a directory, with openssl. */
export class Certificates {
  readonly #directory: string;
  /** The file of the authority's own certificate. */
  readonly authority: string;

  constructor(directory: string) {
    need('openssl');
    this.#directory = directory;
    this.authority = this.#path('authority.pem');
    this.#openssl(['req', '-x509', ...NEW_KEY, '-keyout', this.#path('authority.key'), '-out', this.authority]);
  }

  /** @param names such as `DNS:localhost,IP:127.0.0.1`. @param days how long it is valid; below 0 it has expired. */
  issue(name: string, names: string, days = 2): { readonly cert: string; readonly key: string } {
    const fileOf = (ending: string) => this.#path(`${name}.${ending}`);
    const [cert, key] = [fileOf('pem'), fileOf('key')];
    this.#openssl(['req', ...NEW_KEY, '-keyout', key, '-out', fileOf('csr')]);
    // Only `openssl ca` takes dates in the past in every release of OpenSSL. It needs a database.
    writeFileSync(fileOf('db'), '');
    const settings = [`database=${fileOf('db')}`, `serial=${fileOf('serial')}`, 'policy=any', 'x509_extensions=names'];
    const sections = ['[any]', 'commonName=optional', '[names]', `subjectAltName=${names}`];
    writeFileSync(fileOf('cnf'), ['[issuer]', ...settings, ...sections, ''].join('\n'));
    const issuer = [
      '-config',
      fileOf('cnf'),
      '-name',
      'issuer',
      '-cert',
      this.authority,
      '-keyfile',
      this.#path('authority.key'),
    ];
    const validity = ['-startdate', dateIn(Math.min(days, 0) - 1), '-enddate', dateIn(days)];
    const files = ['-in', fileOf('csr'), '-out', cert, '-outdir', this.#directory];
    this.#openssl(['ca', '-batch', '-notext', '-rand_serial', '-md', 'sha256', ...issuer, ...validity, ...files]);
    return { cert, key };
  }

  #path(file: string): string {
    return join(this.#directory, file);
  }

  #openssl(args: readonly string[]): void {
    execFileSync('openssl', args, { stdio: 'pipe' });
  }
}

/** Formats the time so many days from now, as OpenSSL takes it. */
function dateIn(days: number): string {
  return new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, '');
}

const NEW_KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-subj', '/CN=stele test'];
