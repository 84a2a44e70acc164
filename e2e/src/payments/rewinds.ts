/** The ways in which a Treasury's database loses its last commits. Each takes a copy, and returns the step that goes back to it. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { nodeUri, post, type Reply } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { TestEndpoint } from '@quorum-operator/signer-sidecar/test/store/endpoint-fixture.ts';
import { postgresBinaries, type TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import type { Treasury } from './treasury.ts';

export type Rewind = () => Promise<void>;

export class Rewinds {
  readonly #treasury: Treasury;
  /** Stands in for the database's host name. */
  #endpoint!: TestEndpoint;
  #database = 'postgres';
  #loads = 0;
  readonly #former: TestPostgres[] = [];

  constructor(treasury: Treasury) {
    this.#treasury = treasury;
  }

  async start(): Promise<void> {
    this.#endpoint = await TestEndpoint.start(this.#treasury.postgres.config.port);
    await this.#recordIdentity();
    await this.#connect(this.#database);
  }

  async stop(): Promise<void> {
    this.#endpoint?.stop();
    for (const server of this.#former) await server.stop();
  }

  /** A standby that has stopped receiving. A snapshot of the volume, and point-in-time recovery, give the same server. */
  async standby(): Promise<Rewind> {
    const treasury = this.#treasury;
    const link = await TestEndpoint.start(treasury.postgres.config.port);
    const replica = await treasury.postgres.replica(link.port);
    link.stop();
    return async () => {
      await treasury.postgres.kill();
      await replica.sql('SELECT pg_promote()');
      this.#endpoint.target = replica.config.port;
      // The gateways' configuration names a former server's certificates, so its folder stays until the end.
      this.#former.push(treasury.postgres);
      treasury.postgres = replica;
    };
  }

  /** `pg_dump`, and `pg_restore` into the same database while the gateways run. */
  async pgDump(): Promise<Rewind> {
    const file = this.#treasury.pki.file('database.dump');
    await this.#tool('pg_dump', '--format=custom', `--file=${file}`);
    // The restore can deadlock with a request, and is then rolled back.
    const restore = () => this.#tool('pg_restore', '--clean', '--single-transaction', file);
    return async () => void (await until(() => restore().then(Boolean, ignoreDeadlock), 'pg_restore', 120_000));
  }

  /** A QuorumBackup's dump, loaded into an empty database. */
  async backup(): Promise<Rewind> {
    const dump = await this.dump();
    return async () => {
      const database = `restored_${++this.#loads}`;
      await this.#treasury.postgres.sql(`CREATE DATABASE ${database}`);
      await this.#connect(database);
      await this.load(dump);
    };
  }

  async dump(): Promise<string> {
    return (await until(() => this.#asBackup('GET', '/backup/database', ''))).text;
  }

  /** Loads a dump into the gateways' empty database. */
  async load(dump: string): Promise<void> {
    await until(async () => (await this.#treasury.status(0)).identity?.state === 'empty', undefined, 120_000);
    await until(() => this.#asBackup('PUT', '/database', dump));
    await this.#recordIdentity();
  }

  /** Records the database's id, as the operator does. */
  async #recordIdentity(): Promise<void> {
    const served = async () => {
      const { identity } = await this.#treasury.status(0);
      return identity?.state === 'serving' ? identity.id : undefined;
    };
    this.#treasury.expectDatabase({ id: await until(served) });
  }

  async #connect(database: string): Promise<void> {
    const treasury = this.#treasury;
    this.#database = database;
    const config: DatabaseConfig = { ...treasury.postgres.config, port: this.#endpoint.port, database };
    await treasury.switchDatabase(config);
  }

  async #asBackup(method: string, path: string, body: string): Promise<Reply | undefined> {
    const { pki, gateways } = this.#treasury;
    const client = await pki.issue(pki.organization, nodeUri('backup'));
    const reply = await post(gateways[0]!.ports.ops, pki, body, { method, path, client });
    if (reply.status >= 300 && reply.status !== 503) throw new Error(reply.text);
    return reply.status === 503 ? undefined : reply;
  }

  #tool(name: string, ...args: string[]): Promise<unknown> {
    const { port, user, caFile, certFile, keyFile } = this.#treasury.postgres.config;
    const server = `host=localhost port=${port} user=${user} dbname=${this.#database}`;
    const tls = `sslmode=verify-full sslrootcert=${caFile} sslcert=${certFile} sslkey=${keyFile}`;
    return promisify(execFile)(join(postgresBinaries()!, name), [`--dbname=${server} ${tls}`, ...args]);
  }
}

function ignoreDeadlock(error: Error): false {
  if (!error.message.includes('deadlock detected')) throw error;
  return false;
}
