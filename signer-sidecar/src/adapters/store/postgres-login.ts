/** The files are reread for each connection. TLS is always verify-full. */
import { readFileSync } from 'node:fs';
import { createSecureContext, type SecureContext } from 'node:tls';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type pg from 'pg';
import { readPasswordFile } from '../../base/password-file.ts';
import { writerName } from './fence.ts';
import { NEWEST_MIGRATION } from './migrate.ts';

export type PostgresConfig = Extract<DatabaseConfig, { kind: 'postgres' }>;

export class PostgresLogin {
  readonly #config: Omit<PostgresConfig, 'kind'>;
  #tls: { files: string; context: SecureContext } | undefined;
  #accepted: string | undefined;
  #refused: string | undefined;

  constructor(config: Omit<PostgresConfig, 'kind'>) {
    this.#config = config;
  }

  /**
   * Options for one connection. They contain no server settings, because PgBouncer refuses those as startup parameters.
   * @throws Error when a file cannot be read
   */
  options(): pg.ClientConfig & { password?: string } {
    const { host, port, database, user, passwordFile } = this.#config;
    return {
      host,
      port,
      database,
      user,
      ...(passwordFile === undefined ? {} : { password: this.#password(passwordFile) }),
      ssl: { host, secureContext: this.#secureContext(), rejectUnauthorized: true },
      application_name: writerName(NEWEST_MIGRATION),
      keepAlive: true,
      keepAliveInitialDelayMillis: 10_000,
    };
  }

  record(password: string | undefined, outcome: 'accepted' | 'refused'): void {
    if (outcome === 'accepted') this.#accepted = password;
    else this.#refused = password;
  }

  /** The Secret and the server never change at the same moment. While the server refuses the new password, the previous one is used. */
  #password(file: string): string {
    let problem = 'is empty';
    try {
      const password = readPasswordFile(file);
      if (password !== '') return password === this.#refused ? (this.#accepted ?? password) : password;
    } catch (error) {
      problem = `cannot be read (${(error as NodeJS.ErrnoException).code})`;
    }
    if (this.#accepted !== undefined && this.#accepted !== this.#refused) return this.#accepted;
    throw new Error(`the database password file ${file} ${problem}. Check the Secret and key in passwordSecretRef`);
  }

  /** Kept while the files are unchanged: parsing a cloud provider's bundle of a hundred CAs blocks the event loop. */
  #secureContext(): SecureContext {
    const { caFile, certFile, keyFile } = this.#config;
    const [ca, cert, key] = [caFile, certFile, keyFile].map((file) => file && readFileSync(file, 'utf8'));
    // Node.js would trust the public CAs instead.
    if (!ca) throw new Error(`the database CA file ${caFile} is empty. Check the ConfigMap in caConfigMapRef`);
    const files = [ca, cert, key].join('\0');
    if (this.#tls?.files !== files) {
      // A bundle that was joined from several files can have a byte order mark before each certificate.
      const context = createSecureContext({ ca: ca.replaceAll('\uFEFF', ''), cert, key, minVersion: 'TLSv1.2' });
      this.#tls = { files, context };
    }
    return this.#tls.context;
  }
}
