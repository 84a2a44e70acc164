/** Real Keycloak in development mode, on loopback with HTTPS. Maven downloads it once into the cache. */
import { spawn } from 'node:child_process';
import { hash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { callProvider, type ProviderCall, type ProviderTls } from './rotation.ts';

const VERSION = '26.4.7';
const SHA256 = 'dd9834c023460be856f731423d86228c23b5d002194a2064642bec0cc6573eaa';

export interface Keycloak {
  /** `127.0.0.1:<port>`. */
  readonly host: string;
  /** `path` is relative to `/admin/realms`. */
  admin(path: string, call?: ProviderCall): ReturnType<typeof callProvider>;
  token(realm: string, form: Record<string, string>): Promise<string>;
  stop(): Promise<void>;
}

async function archive(): Promise<string> {
  const folder = join(cacheDirectory(), 'keycloak');
  const file = join(folder, `keycloak-quarkus-dist-${VERSION}.zip`);
  if (!existsSync(file)) {
    const artifact = `-Dartifact=org.keycloak:keycloak-quarkus-dist:${VERSION}:zip`;
    await run('mvn', ['-q', '-B', 'dependency:copy', artifact, `-DoutputDirectory=${folder}`], { cwd: tmpdir() });
  }
  if (hash('sha256', await readFile(file)) !== SHA256) throw new Error(`${file} has another checksum; delete it`);
  return file;
}

export async function startKeycloak(tls: ProviderTls): Promise<Keycloak> {
  const zip = await archive();
  const folder = await mkdtemp(join(tmpdir(), 'quorum-keycloak-'));
  await run('jar', ['xf', zip], { cwd: folder });
  await Promise.all([writeFile(join(folder, 'tls.crt'), tls.cert), writeFile(join(folder, 'tls.key'), tls.key)]);
  const port = await freePort();
  const administrator = { username: 'admin', password: randomUUID() };
  const flags = [
    '--http-host=127.0.0.1',
    `--http-port=${await freePort()}`,
    `--https-port=${port}`,
    `--https-certificate-file=${join(folder, 'tls.crt')}`,
    `--https-certificate-key-file=${join(folder, 'tls.key')}`,
  ];
  const env = {
    ...process.env,
    KC_BOOTSTRAP_ADMIN_USERNAME: administrator.username,
    KC_BOOTSTRAP_ADMIN_PASSWORD: administrator.password,
    JAVA_OPTS_APPEND: '-XX:TieredStopAtLevel=1',
  };
  // Use a separate process group, because the script first runs a JVM as its child.
  const child = spawn('sh', [join(folder, `keycloak-${VERSION}/bin/kc.sh`), 'start-dev', ...flags], {
    env,
    detached: true,
  });
  const exited = once(child, 'exit');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk));
  const runs = () => child.exitCode === null && child.signalCode === null;
  const stop = async () => {
    if (runs()) process.kill(-child.pid!, 'SIGKILL');
    await exited;
    await rm(folder, { recursive: true, force: true });
  };

  const host = `127.0.0.1:${port}`;
  const token: Keycloak['token'] = async (realm, form) => {
    const url = `https://${host}/realms/${realm}/protocol/openid-connect/token`;
    return (await callProvider(url, tls, { body: new URLSearchParams(form) })).access_token;
  };
  const login = () => token('master', { grant_type: 'password', client_id: 'admin-cli', ...administrator });
  try {
    await until(async () => !runs() || output.includes('Listening on'), 'Keycloak listens', 600_000);
    await login();
  } catch (cause) {
    await stop();
    throw new Error(`Keycloak did not start:\n${output}`, { cause });
  }
  const admin: Keycloak['admin'] = async (path, call) =>
    callProvider(`https://${host}/admin/realms${path}`, tls, { ...call, token: await login() });
  return { host, admin, token, stop };
}
