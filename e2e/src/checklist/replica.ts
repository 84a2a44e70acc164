import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { postgresBinaries, type TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';

export class Replica {
  readonly #primary: TestPostgres;
  readonly #data: string;
  readonly #user: { uid?: number; gid?: number };
  #server: ChildProcess | undefined;

  private constructor(primary: TestPostgres) {
    this.#primary = primary;
    this.#data = join(primary.directory, 'replica');
    const id = (flag: string) => Number(execFileSync('id', [flag, 'postgres'], { encoding: 'utf8' }));
    // Postgres refuses to run as root.
    this.#user = process.getuid?.() === 0 ? { uid: id('-u'), gid: id('-g') } : {};
  }

  static async of(postgres: TestPostgres): Promise<Replica> {
    const replica = new Replica(postgres);
    const { host, port, user, caFile, certFile, keyFile } = postgres.config;
    const ssl = `sslmode=verify-full sslrootcert=${caFile} sslcert=${certFile} sslkey=${keyFile}`;
    const connection = `host=${host} port=${port} user=${user} ${ssl}`;
    const copy = ['-D', replica.#data, '-d', connection, '-R', '-X', 'stream', '-c', 'fast'];
    const backup = spawn(join(postgresBinaries()!, 'pg_basebackup'), copy, {
      ...replica.#user,
      cwd: postgres.directory,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    const [code] = await once(backup, 'exit');
    if (code !== 0) throw new Error(`pg_basebackup ended with ${code}`);
    await replica.start();
    return replica;
  }

  async start(): Promise<void> {
    const settings = [
      'listen_addresses=127.0.0.1',
      'unix_socket_directories=',
      `port=${await freePort()}`,
      'fsync=off',
    ];
    const hba = `hba_file=${join(this.#primary.directory, 'hba.conf')}`;
    const options = [...settings, hba, 'wal_retrieve_retry_interval=200ms'].flatMap((one) => ['-c', one]);
    this.#server = spawn(join(postgresBinaries()!, 'postgres'), ['-D', this.#data, ...options], {
      ...this.#user,
      cwd: this.#primary.directory,
      stdio: 'ignore',
    });
  }

  async stop(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    if (server === undefined || server.exitCode !== null) return;
    const ended = once(server, 'exit');
    server.kill('SIGQUIT');
    await ended;
  }
}
