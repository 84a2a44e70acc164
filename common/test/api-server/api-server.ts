import { type ChildProcess, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { openSync } from 'node:fs';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../programs/free-port.ts';
import { findProgram } from '../programs/process.ts';
import { ensureSystemPrograms } from '../programs/system-programs.ts';
import { ensurePrograms, type Log } from '../programs/tools.ts';
import { poll } from '../until.ts';
import { auditArguments, auditPolicy } from './audit.ts';
import { createCa } from './certificates.ts';
import { etcdArguments, removeDirectory, temporaryMemoryDirectory } from './etcd.ts';
import { kubeconfig } from './kubeconfig.ts';
import { Rest } from './rest.ts';

export interface ApiServerOptions {
  /** Used in the temporary directory's name and as the kubeconfig context. Default `api`. */
  name?: string;
  /** Also record get, list and watch in the audit log. Default true. */
  auditReads?: boolean;
  /** Admission plugins to enable besides the default ones. */
  admissionPlugins?: readonly string[];
  /** Feature gates to turn on. */
  featureGates?: readonly string[];
  log?: Log;
}

/**
 * A real API server and etcd, without controllers, scheduler or kubelet. Deleted namespaces stay `Terminating`, owned
 * objects are not garbage-collected, and tests must create a Pod's ServiceAccount themselves.
 */
export interface ApiServer {
  url: string;
  /** Path of a kubeconfig with one cluster-admin context. */
  kubeconfig: string;
  /** Path of the audit log, with one JSON line per request. See audit.ts. */
  auditLog: string;
  stop(): Promise<void>;
}

/** Starts an API server on free ports of 127.0.0.1, which takes about 4 s. It exits with the parent process. */
export async function startApiServer(options: ApiServerOptions = {}): Promise<ApiServer> {
  const log = options.log ?? (() => {});
  const { etcd } = await ensureSystemPrograms(['etcd'], log);
  const programs = { ...(await ensurePrograms(['kube-apiserver'], log)), etcd };
  // Retry, because another process can take a free port before it is bound.
  for (let attempt = 1; ; attempt++) {
    const instance = new Instance(options);
    try {
      return await instance.start(programs);
    } catch (error) {
      const portTaken = /address already in use/.test(String(error));
      await instance.stop();
      if (!portTaken || attempt === 3) throw error;
    }
  }
}

class Instance {
  readonly #name: string;
  readonly #auditReads: boolean;
  readonly #admissionPlugins: readonly string[];
  readonly #featureGates: readonly string[];
  readonly #directories: string[] = [];
  readonly #children: ChildProcess[] = [];

  constructor(options: ApiServerOptions) {
    this.#name = options.name ?? 'api';
    this.#auditReads = options.auditReads ?? true;
    this.#admissionPlugins = options.admissionPlugins ?? [];
    this.#featureGates = options.featureGates ?? [];
  }

  async start(programs: { 'kube-apiserver': string; etcd: string }): Promise<ApiServer> {
    const directory = await this.#keep(mkdtemp(join(tmpdir(), `quorum-operator-${this.#name}-`)));
    const data = await this.#keep(temporaryMemoryDirectory(`quorum-operator-${this.#name}-`));
    const [etcdPort, port] = await Promise.all([freePort(), freePort()]);
    const url = `https://127.0.0.1:${port}`;
    const files = await writeFiles(directory, { name: this.#name, url, auditReads: this.#auditReads });

    const etcd = new Rest({ server: `http://127.0.0.1:${etcdPort}` });
    await this.#spawn(programs.etcd, etcdArguments(data, etcdPort), join(directory, 'etcd.log'), async () => {
      return (await etcd.request('GET', '/health', { timeoutMs: 1000 })).status === 200;
    });

    const rest = new Rest({ server: url, ca: files.ca, user: files.admin });
    const args = apiServerArguments(directory, { port, etcdPort });
    args.push(...this.#admissionPlugins.map((plugin) => `--enable-admission-plugins=${plugin}`));
    args.push(...this.#featureGates.map((gate) => `--feature-gates=${gate}=true`));
    await this.#spawn(programs['kube-apiserver'], args, join(directory, 'kube-apiserver.log'), async () => {
      return (await rest.request('GET', '/readyz', { timeoutMs: 2000 })).status === 200;
    });
    rest.close();
    return { url, kubeconfig: files.kubeconfig, auditLog: files.auditLog, stop: () => this.stop() };
  }

  /** Uses SIGKILL, because the data is discarded anyway. */
  async stop(): Promise<void> {
    await Promise.all(
      this.#children.map(async (child) => {
        if (child.exitCode !== null || child.signalCode !== null) return;
        const gone = new Promise((resolve) => child.once('exit', resolve));
        child.kill('SIGKILL');
        await gone;
      }),
    );
    await Promise.all(this.#directories.map(removeDirectory));
  }

  async #keep(created: Promise<string>): Promise<string> {
    const directory = await created;
    this.#directories.push(directory);
    return directory;
  }

  async #spawn(program: string, args: string[], logFile: string, ready: () => Promise<boolean>): Promise<void> {
    const log = openSync(logFile, 'a');
    const [command, ...all] = [...(await dieWithParent()), program, ...args];
    const child = spawn(command!, all, { stdio: ['ignore', log, log] });
    this.#children.push(child);
    let failure: Error | undefined;
    child.on('error', (error) => {
      failure = error;
    });
    await poll(
      async () => {
        if (failure || child.exitCode !== null) return true;
        return ready();
      },
      { timeoutMs: 60_000, everyMs: 50, what: `${program} to be ready; its log is ${logFile}` },
    );
    if (!failure && child.exitCode === null) return;
    const tail = (await readFile(logFile, 'utf8')).trim().split('\n').slice(-8).join('\n');
    throw failure ?? new Error(`${program} ended with code ${child.exitCode}:\n${tail}`);
  }
}

/** Command prefix that makes Linux kill the server with its parent, so that a killed test run leaves none behind. */
export async function dieWithParent(): Promise<string[]> {
  const setpriv = process.platform === 'linux' ? await findProgram('setpriv') : undefined;
  return setpriv ? [setpriv, '--pdeathsig', 'KILL', '--'] : [];
}

async function writeFiles(directory: string, options: { name: string; url: string; auditReads: boolean }) {
  const ca = createCa('quorum-operator test');
  const server = ca.issue({
    subject: { commonName: 'kube-apiserver' },
    usage: 'server',
    dns: ['localhost', 'kubernetes', 'kubernetes.default', 'kubernetes.default.svc'],
    ips: ['127.0.0.1'],
  });
  const admin = ca.issue({
    subject: { commonName: 'admin', organizations: ['system:masters'] },
    usage: 'client',
  });
  const serviceAccounts = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const write = (name: string, text: string) => writeFile(join(directory, name), text, { mode: 0o600 });
  await Promise.all([
    write('ca.crt', ca.certificate),
    write('server.crt', server.certificate),
    write('server.key', server.key),
    write('service-accounts.key', serviceAccounts.privateKey.export({ type: 'sec1', format: 'pem' }) as string),
    write('audit-policy.yaml', auditPolicy({ reads: options.auditReads ? 'all' : 'none' })),
    write('audit.log', ''),
    write('kubeconfig', kubeconfig({ name: options.name, server: options.url, ca: ca.certificate, user: admin })),
  ]);
  return {
    ca: ca.certificate,
    admin,
    kubeconfig: join(directory, 'kubeconfig'),
    auditLog: join(directory, 'audit.log'),
  };
}

function apiServerArguments(directory: string, ports: { port: number; etcdPort: number }): string[] {
  const file = (name: string) => join(directory, name);
  return [
    `--etcd-servers=http://127.0.0.1:${ports.etcdPort}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${ports.port}`,
    `--client-ca-file=${file('ca.crt')}`,
    `--tls-cert-file=${file('server.crt')}`,
    `--tls-private-key-file=${file('server.key')}`,
    '--service-account-issuer=https://kubernetes.default.svc.cluster.local',
    `--service-account-key-file=${file('service-accounts.key')}`,
    `--service-account-signing-key-file=${file('service-accounts.key')}`,
    '--service-cluster-ip-range=10.96.0.0/16',
    '--endpoint-reconciler-type=none', // A loopback address is not a valid endpoint.
    '--authorization-mode=RBAC',
    '--allow-privileged=true',
    '--profiling=false',
    ...auditArguments(file('audit-policy.yaml'), file('audit.log')),
  ];
}
