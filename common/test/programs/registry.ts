import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll } from '../until.ts';
import { freePort } from './free-port.ts';
import { run } from './process.ts';
import { ensureSystemPrograms } from './system-programs.ts';
import type { Log } from './tools.ts';

/** Debian's docker-registry on loopback, with TLS from its own CA and one user. */
export interface TestRegistry {
  /** `127.0.0.1:PORT`. */
  readonly host: string;
  readonly username: string;
  readonly password: string;
  readonly caFile: string;
  readonly configFile: string;
  readonly storage: string;
  /** The login as a Docker config.json, which is also the content of a `kubernetes.io/dockerconfigjson` Secret. */
  readonly authFile: string;
  /** Environment variables that make podman and Helm trust the CA and log in. */
  readonly env: Readonly<Record<string, string>>;
  /** Command that serves the same storage on the same address, for example in another network namespace. */
  readonly command: readonly [string, ...string[]];
  stop(): Promise<void>;
}

export async function startRegistry(log: Log = () => {}): Promise<TestRegistry> {
  const programs = await ensureSystemPrograms(['docker-registry', 'htpasswd'], log);
  const folder = await mkdtemp(join(tmpdir(), 'registry-'));
  const write = async (name: string, content: string): Promise<string> => {
    await writeFile(join(folder, name), content, { mode: 0o600 });
    return join(folder, name);
  };
  const port = await freePort();
  const host = `127.0.0.1:${port}`;
  const [username, password] = ['releaser', randomBytes(16).toString('hex')];
  const { caFile, ...tls } = await writeCertificates(folder);
  const users = await run(programs.htpasswd, ['-n', '-i', '-B', username], { input: password });
  const storage = join(folder, 'storage');
  const config = {
    version: '0.1',
    log: { level: 'error', accesslog: { disabled: true } },
    storage: { filesystem: { rootdirectory: storage } },
    auth: { htpasswd: { realm: 'test', path: await write('htpasswd', users.stdout) } },
    http: { addr: host, tls },
  };
  const configFile = await write('config.yaml', JSON.stringify(config));
  const auths = { [host]: { auth: Buffer.from(`${username}:${password}`).toString('base64') } };
  const authFile = await write('config.json', JSON.stringify({ auths }));

  const command = [programs['docker-registry'], 'serve', configFile] as const;
  // Empty environment: the registry reads every REGISTRY_* variable as configuration, including REGISTRY_AUTH_FILE.
  const child = spawn(command[0], command.slice(1), { stdio: 'ignore', env: {} });
  const exited = once(child, 'exit');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
    await rm(folder, { recursive: true, force: true });
  };
  await poll(() => listens(port), { timeoutMs: 60_000, what: `docker-registry on ${host}` }).catch(async (error) => {
    await stop();
    throw error;
  });
  const env = {
    REGISTRY_AUTH_FILE: authFile,
    SSL_CERT_DIR: join(folder, 'trust'),
    QUORUM_OPERATOR_IMAGE_ENGINE: 'podman',
  };
  return { host, username, password, caFile, configFile, storage, authFile, env, command, stop };
}

/** Writes the CA alone into the directory `trust`, for use as SSL_CERT_DIR. */
async function writeCertificates(folder: string): Promise<{ caFile: string; certificate: string; key: string }> {
  const request = 'req -x509 -nodes -days 2 -newkey ec -pkeyopt ec_paramgen_curve:P-256';
  const issue = (args: string) => run('openssl', `${request} ${args}`.split(' '), { cwd: folder });
  await mkdir(join(folder, 'trust'));
  await issue('-subj /CN=test-ca -keyout ca.key -out trust/ca.crt');
  const extensions = '-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE';
  await issue(`-subj /CN=registry -keyout tls.key -out tls.crt -CA trust/ca.crt -CAkey ca.key ${extensions}`);
  return { caFile: join(folder, 'trust/ca.crt'), certificate: join(folder, 'tls.crt'), key: join(folder, 'tls.key') };
}

async function listens(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  socket.destroy();
  return true;
}
