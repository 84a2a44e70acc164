/** Runs the distribution's PgBouncer in front of a test server, with otherwise default settings. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { type PasswordLogin, serverUser, type TestPostgres } from './postgres-fixture.ts';

const PGBOUNCER = '/usr/sbin/pgbouncer';

export const hasPgBouncer = (): boolean => existsSync(PGBOUNCER);

export interface TestPgBouncer {
  readonly config: PasswordLogin['config'];
  stop(): Promise<void>;
}

/** @param settings entries for the `[pgbouncer]` section, such as `pool_mode` */
export async function startPgBouncer(
  postgres: TestPostgres,
  { config, password }: PasswordLogin,
  settings: Record<string, string | number>,
): Promise<TestPgBouncer> {
  const port = await freePort();
  const file = (name: string) => join(postgres.directory, name);
  const all = {
    listen_addr: '127.0.0.1',
    listen_port: port,
    unix_socket_dir: '',
    auth_type: 'scram-sha-256',
    auth_file: file(`users-${port}.txt`),
    client_tls_sslmode: 'require',
    client_tls_cert_file: file('server.crt'),
    client_tls_key_file: file('server.key'),
    client_tls_ca_file: file('ca.crt'),
    server_tls_sslmode: 'require',
    ...settings,
  };
  writeFileSync(all.auth_file, `"${config.user}" "${password.replaceAll('"', '""')}"\n`);
  const lines = Object.entries(all).map(([name, value]) => `${name} = ${value}\n`);
  const ini = file(`pgbouncer-${port}.ini`);
  writeFileSync(ini, `[databases]\n* = host=127.0.0.1 port=${config.port}\n[pgbouncer]\n${lines.join('')}`);
  const child: ChildProcess = spawn(PGBOUNCER, [ini], { ...serverUser(), stdio: ['ignore', 'ignore', 'pipe'] });
  const ended = once(child, 'exit');
  let log = '';
  await new Promise<void>((resolve, reject) => {
    child.stderr!.on('data', (chunk: Buffer) => {
      log = `${log}${chunk}`.slice(-4_000);
      if (log.includes('process up')) resolve();
    });
    ended.then(() => reject(new Error(`PgBouncer exited: ${log}`)), reject);
  });
  const stop = async () => {
    child.kill('SIGKILL');
    await ended;
  };
  return { config: { ...config, port }, stop };
}
