import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { stripTypeScriptTypes } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { TEST_IMAGES } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { parse } from 'yaml';
import { REPOSITORY } from '../../demo/install.ts';
import { sumSamples } from '../../monitoring/sum-samples.ts';
import { profilingFlags } from '../profiling.ts';
import { type BenchCluster, OPERATOR_NAMESPACE } from './bench-cluster.ts';

export interface OperatorProcess {
  readonly pid: number;
  /** @throws Error with the tail of the log if the process has exited, so that callers stop waiting for it. */
  assertRunning(): void;
  /** Sends SIGTERM, and SIGKILL after 15 s. */
  stop(): Promise<void>;
}

export interface BundledOperator extends OperatorProcess {
  /** Scrapes once. The returned function sums the samples with `labels`, such as `controller="quorumnode"`. */
  metrics(): Promise<(name: string, labels?: string) => number>;
}

export interface Bundle {
  readonly program: string;
  remove(): Promise<void>;
}

export async function bundleOperator(): Promise<Bundle> {
  const folder = await mkdtemp(join(tmpdir(), 'quorum-operator-bench-'));
  await run(process.execPath, [join(REPOSITORY, 'scripts/bundle.mjs'), '--out', folder, 'operator']);
  return {
    program: join(folder, 'operator', 'main.mjs'),
    remove: () => rm(folder, { recursive: true, force: true }),
  };
}

/** Starts the bundled operator with a ServiceAccount's token, as a pod would. Resolves once its caches are filled. */
export async function startBundledOperator(cluster: BenchCluster, bundle: Bundle): Promise<BundledOperator> {
  const folder = join(bundle.program, '..');
  const url = new URL(cluster.server.url);
  await writeServiceAccount(cluster, folder);
  const [health, metrics] = [await freePort(), await freePort()];
  const child = start(
    'the operator',
    process.execPath,
    [...profilingFlags(), '--import', await preload(folder), bundle.program],
    {
      ...TEST_IMAGES,
      ...(await imageEnvironment()),
      PATH: process.env.PATH,
      OPERATOR_NAMESPACE,
      KUBERNETES_SERVICE_HOST: url.hostname,
      KUBERNETES_SERVICE_PORT: url.port,
      BENCH_SERVICE_ACCOUNT: folder,
      LOG_LEVEL: 'warn',
      LEADER_ELECTION: 'false', // as in the baseline
      HEALTH_PORT: String(health),
      METRICS_PORT: String(metrics),
    },
    join(folder, 'operator.log'),
  );
  const ready = async () => (await fetch(`http://127.0.0.1:${health}/readyz`)).ok;
  await untilRunning(child, ready, 'the operator to fill its caches');
  return {
    ...child,
    async metrics() {
      // Use a new connection each time, because the server may close an idle one just as it is reused.
      const reply = await fetch(`http://127.0.0.1:${metrics}/metrics`, { headers: { connection: 'close' } });
      return sumSamples(await reply.text());
    },
  };
}

/** Converts `service-account.ts` to JavaScript. Otherwise Node's type stripper would stay in the operator's memory. */
async function preload(folder: string): Promise<string> {
  const file = join(folder, 'service-account.mjs');
  await writeFile(file, stripTypeScriptTypes(await readFile(join(import.meta.dirname, 'service-account.ts'), 'utf8')));
  return file;
}

/** The benchmark uses the production settings from the Dockerfile. */
async function imageEnvironment(): Promise<Record<string, string>> {
  const stages = (await readFile(join(REPOSITORY, 'Dockerfile'), 'utf8')).split(/^FROM /m);
  const own = ['node-runtime', 'operator'].map((name) =>
    stages.find((stage) => stage.split('\n')[0]!.endsWith(` AS ${name}`)),
  );
  const lines = own.flatMap((stage) => stage?.match(/^ENV .*$/gm) ?? []);
  const pairs = lines.flatMap((line) => [...line.matchAll(/(\w+)=("[^"]*"|\S+)/g)]);
  return Object.fromEntries(pairs.map(([, name, value]) => [name!, value!.replaceAll('"', '')]));
}

export async function startBaseline(
  cluster: BenchCluster,
  program: string,
  template: unknown,
): Promise<OperatorProcess> {
  const folder = join(cluster.server.kubeconfig, '..');
  const file = join(folder, 'template.json');
  await writeFile(file, JSON.stringify(template), { mode: 0o600 });
  const log = join(folder, 'baseline.log');
  const child = start(
    'the baseline',
    program,
    ['-template', file],
    { PATH: process.env.PATH, KUBECONFIG: cluster.server.kubeconfig },
    log,
  );
  const started = async () => (await readFile(log, 'utf8')).includes('Starting workers');
  await untilRunning(child, started, 'the baseline to start');
  return child;
}

async function writeServiceAccount({ server }: BenchCluster, folder: string): Promise<void> {
  const api = new ApiClient(server.kubeconfig);
  const name = 'quorum-operator';
  const metadata = { name, namespace: OPERATOR_NAMESPACE };
  await api.apply({ apiVersion: 'v1', kind: 'ServiceAccount', metadata });
  await api.apply({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', ...metadata }],
  });
  const path = `/api/v1/namespaces/${OPERATOR_NAMESPACE}/serviceaccounts/${name}/token`;
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: { expirationSeconds: 7200 } };
  const reply = await api.request('POST', path, { body });
  api.close();
  const token = JSON.parse(reply.text).status?.token;
  if (typeof token !== 'string') throw new Error(`the ServiceAccount gets no token: ${reply.status} ${reply.text}`);
  const kubeconfig = parse(await readFile(server.kubeconfig, 'utf8'));
  const ca = Buffer.from(kubeconfig.clusters[0].cluster['certificate-authority-data'], 'base64');
  await writeFile(join(folder, 'ca.crt'), ca);
  await writeFile(join(folder, 'token'), token, { mode: 0o600 });
}

function start(
  name: string,
  program: string,
  args: string[],
  env: NodeJS.ProcessEnv,
  logFile: string,
): OperatorProcess {
  const log = openSync(logFile, 'w');
  const child = spawn(program, args, { env, stdio: ['ignore', log, log] });
  closeSync(log);
  const ended = once(child, 'exit');
  const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
  return {
    pid: child.pid!,
    assertRunning() {
      if (!hasEnded()) return;
      const tail = readFileSync(logFile, 'utf8').trim().split('\n').slice(-5).join('\n');
      throw new Error(`${name} ended (${child.signalCode ?? `code ${child.exitCode}`}): ${tail}`);
    },
    async stop() {
      if (hasEnded()) return;
      child.kill('SIGTERM');
      const forced = setTimeout(() => child.kill('SIGKILL'), 15_000);
      await ended;
      clearTimeout(forced);
    },
  };
}

async function untilRunning(operator: OperatorProcess, isRunning: () => Promise<boolean>, what: string): Promise<void> {
  let failure: unknown;
  const hasFailed = () => {
    try {
      operator.assertRunning();
      return false;
    } catch (error) {
      failure = error;
      return true;
    }
  };
  try {
    await poll(async () => hasFailed() || (await isRunning()), { timeoutMs: 90_000, everyMs: 50, what });
    if (failure !== undefined) throw failure;
  } catch (error) {
    await operator.stop();
    throw error;
  }
}
