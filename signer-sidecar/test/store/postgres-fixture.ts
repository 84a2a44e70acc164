/** Runs the distribution's Postgres server in a temporary folder, with TLS and client certificates. */

import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { pino } from 'pino';
import { PostgresStore } from '../../src/adapters/store/postgres.ts';
import { PostgresClient } from '../../src/adapters/store/postgres-client.ts';
import { PostgresLogin } from '../../src/adapters/store/postgres-login.ts';

const USER = 'signer';
const FILES = ['ca.crt', 'server.crt', 'server.key', 'client.crt', 'client.key', 'hba.conf'] as const;

type Config = Extract<DatabaseConfig, { kind: 'postgres' }>;

export interface PasswordLogin {
  readonly config: Config & { passwordFile: string };
  readonly password: string;
}

export function postgresBinaries(): string | undefined {
  const base = '/usr/lib/postgresql';
  if (!existsSync(base)) return undefined;
  const versions = readdirSync(base).sort((a, b) => Number(b) - Number(a));
  return versions.map((version) => join(base, version, 'bin')).find((folder) => existsSync(join(folder, 'initdb')));
}

/** Postgres refuses to run as root, so under root it runs as the package's `postgres` user. */
export function serverUser(): { uid?: number; gid?: number } {
  if (process.getuid?.() !== 0) return {};
  const id = (flag: string) => Number(execFileSync('id', [flag, 'postgres'], { encoding: 'utf8' }));
  return { uid: id('-u'), gid: id('-g') };
}

/** Creates the signer's schema, which a gateway with `testConfig` may not do in a Postgres. */
export async function migrateDatabase(config: Config): Promise<void> {
  const store = new PostgresStore(config, pino({ level: 'silent' }));
  await store.whenReady().finally(() => store.close());
}

export class TestPostgres {
  readonly directory: string;
  readonly config: Config & { certFile: string; keyFile: string };
  readonly #binaries: string;
  readonly #user = serverUser();
  #server: ChildProcess | undefined;
  #fsync = false;

  private constructor(binaries: string, directory: string, port: number) {
    this.#binaries = binaries;
    this.directory = directory;
    const file = (name: string) => join(directory, name);
    this.config = {
      kind: 'postgres',
      host: 'localhost',
      port,
      database: 'postgres',
      user: USER,
      caFile: file('ca.crt'),
      certFile: file('client.crt'),
      keyFile: file('client.key'),
    };
  }

  /** @param fsync whether a commit waits for the disk, as in production */
  static async start({ fsync = false, migrated = false } = {}): Promise<TestPostgres> {
    const binaries = postgresBinaries();
    if (binaries === undefined) throw new Error('no Postgres server of the distribution is installed');
    const postgres = new TestPostgres(binaries, mkdtempSync(join(tmpdir(), 'quorum-pg-')), await freePort());
    postgres.#fsync = fsync;
    await postgres.#create();
    await postgres.run();
    if (migrated) await migrateDatabase(postgres.config);
    return postgres;
  }

  get pid(): number | undefined {
    return this.#server?.pid;
  }

  async #create(): Promise<void> {
    const now = new Date();
    const ca = await createCa({ commonName: 'organization', now, days: 1 });
    const issue = (commonName: string, usages: ('server' | 'client')[]) =>
      issueCertificate({ ca, now, days: 1, commonName, uris: [], dnsNames: ['localhost'], usages });
    const [server, client] = await Promise.all([issue('localhost', ['server']), issue(USER, ['client'])]);
    const data = join(this.directory, 'data');
    mkdirSync(data, { mode: 0o700 });
    const files: Record<(typeof FILES)[number], string> = {
      'ca.crt': ca.certificatePem,
      'server.crt': server.certificatePem,
      'server.key': server.keyPem,
      'client.crt': client.certificatePem,
      'client.key': client.keyPem,
      'hba.conf': [
        `hostssl managed ${USER} 127.0.0.1/32 cert`,
        'hostssl managed all 127.0.0.1/32 scram-sha-256',
        'hostssl all,replication all 127.0.0.1/32 cert clientcert=verify-full',
        'hostssl all all ::1/128 cert\n',
      ].join('\n'),
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.directory, name), text, { mode: 0o600 });
    this.#handOver();
    execFileSync(
      join(this.#binaries, 'initdb'),
      ['-D', data, '-U', USER, '-A', 'reject', '-N', '--no-locale', '-E', 'UTF8'],
      {
        ...this.#user,
        cwd: this.directory,
        stdio: 'ignore',
      },
    );
  }

  #handOver(): void {
    const { uid, gid } = this.#user;
    if (uid === undefined || gid === undefined) return;
    for (const name of ['', 'data', ...FILES]) chownSync(join(this.directory, name), uid, gid);
  }

  /** Runs SQL as the superuser, on a new connection. */
  async sql<Row extends object>(text: string, database = 'postgres'): Promise<Row[]> {
    const client = new PostgresClient(new PostgresLogin({ ...this.config, database }));
    await client.connect();
    return client.run<Row>({ text }).finally(() => client.end());
  }

  /** Creates the database `managed` and its owner, as on a managed server: no superuser, SCRAM, no client certificate. */
  async passwordLogin(user = 'signer.app@example.iam', password = ` p'a"s\\s:w/ö%rd#@ `): Promise<PasswordLogin> {
    await this.sql(`CREATE ROLE "${user}" LOGIN PASSWORD $$${password}$$`);
    await this.sql(`CREATE DATABASE managed OWNER "${user}"`);
    const passwordFile = join(this.directory, 'password');
    writeFileSync(passwordFile, `${password}\n`);
    const { certFile: _, keyFile: __, ...server } = this.config;
    return { config: { ...server, database: 'managed', user, passwordFile }, password };
  }

  /** Starts a streaming replica with the same certificates. It reaches this server at `port`. */
  async replica(port = this.config.port): Promise<TestPostgres> {
    const replica = new TestPostgres(this.#binaries, mkdtempSync(join(tmpdir(), 'quorum-pg-')), await freePort());
    const data = join(replica.directory, 'data');
    mkdirSync(data, { mode: 0o700 });
    for (const name of FILES) copyFileSync(join(this.directory, name), join(replica.directory, name));
    replica.#handOver();
    const { caFile, certFile, keyFile } = replica.config;
    const source = `host=127.0.0.1 port=${port} user=${USER} sslmode=verify-ca sslrootcert=${caFile} sslcert=${certFile} sslkey=${keyFile}`;
    const flags = [
      '-d',
      source,
      '-D',
      data,
      '--write-recovery-conf',
      '--checkpoint=fast',
      '--no-sync',
      '--no-manifest',
    ];
    await promisify(execFile)(join(this.#binaries, 'pg_basebackup'), flags, { ...this.#user, cwd: replica.directory });
    await replica.run();
    return replica;
  }

  /** Starts or restarts the server and waits until it accepts connections. */
  async run(): Promise<void> {
    const path = (name: string) => join(this.directory, name);
    const settings = {
      port: this.config.port,
      listen_addresses: '127.0.0.1',
      unix_socket_directories: '',
      ssl: 'on',
      ssl_ca_file: path('ca.crt'),
      ssl_cert_file: path('server.crt'),
      ssl_key_file: path('server.key'),
      hba_file: path('hba.conf'),
      fsync: this.#fsync ? 'on' : 'off',
      // A promotion waits for this interval.
      wal_retrieve_retry_interval: '100ms',
      // A long-running server recycles WAL files. A new one would zero-fill each file and stall commits meanwhile.
      wal_init_zero: 'off',
    };
    const options = Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
    const server = spawn(join(this.#binaries, 'postgres'), ['-D', path('data'), ...options], {
      ...this.#user,
      cwd: this.directory,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.#server = server;
    let log = '';
    await new Promise<void>((resolve, reject) => {
      server.stderr.on('data', (chunk: Buffer) => {
        log = `${log}${chunk}`.slice(-4_000);
        if (/ready to accept (read-only )?connections/.test(log)) resolve();
      });
      server.once('exit', () => reject(new Error(`Postgres ended: ${log}`)));
    });
  }

  /** Stops the server immediately, like a crash, and keeps its data. */
  async kill(): Promise<void> {
    const server = this.#server;
    if (server === undefined || server.exitCode !== null) return;
    const ended = once(server, 'exit');
    server.kill('SIGQUIT');
    await ended;
    this.#server = undefined;
  }

  async stop(): Promise<void> {
    await this.kill();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
