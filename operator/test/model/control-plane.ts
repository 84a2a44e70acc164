import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ApiClient } from '@quorum-operator/common/test/api-server/api-client.ts';
import { type ApiServer, dieWithParent, startApiServer } from '@quorum-operator/common/test/api-server/api-server.ts';
import { type AuditEntry, parseAuditLog } from '@quorum-operator/common/test/api-server/audit.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { TEST_IMAGES } from '../workload/operator-testing.ts';

const SYSTEM = 'quorum-system';
export const OPERATOR_USER = `system:serviceaccount:${SYSTEM}:quorum-operator`;
const CONTROLLERS = 'garbagecollector,namespace,serviceaccount,statefulset,pvc-protection,resourcequota';

/**
 * A real API server and kube-controller-manager, and the operator's process with the RBAC and admission policies of its
 * install.yaml. There is no scheduler, so pods stay Pending.
 */
export class ControlPlane {
  api!: ApiClient;
  /** Resolves with the time at which the current operator process became ready. */
  operatorReady: Promise<number> = Promise.resolve(0);
  /** Added to the environment of the next operator process. */
  operatorEnvironment: Record<string, string> = {};
  readonly #checkout: string;
  readonly #controllers: string;
  readonly #processes = new Map<string, ChildProcess>();
  readonly #writes: AuditEntry[] = [];
  #server: ApiServer | undefined;
  #metricsPort = 0;
  #auditLog = 0;
  #partialLine = '';

  /** @param checkout the repository whose operator runs */
  constructor(checkout: string, moreControllers: readonly string[] = []) {
    this.#controllers = [CONTROLLERS, ...moreControllers].join();
    this.#checkout = checkout;
  }

  async start(): Promise<void> {
    const programs = await ensurePrograms(['kube-controller-manager'], () => {});
    const server = await startApiServer({ name: 'model', auditReads: false });
    this.#server = server;
    this.#auditLog = openSync(server.auditLog, 'r');
    this.api = new ApiClient(server.kubeconfig);
    const manifests = parseAllDocuments(readFileSync(join(this.#checkout, 'install.yaml'), 'utf8'));
    for (const manifest of manifests.flatMap((document) => document.toJS() ?? [])) {
      const { status, text } = await this.api.create(manifest);
      if (status !== 201) throw new Error(text);
    }
    const path = `/api/v1/namespaces/${SYSTEM}/serviceaccounts/quorum-operator/token`;
    const reply = await this.api.request('POST', path, { body: { spec: { expirationSeconds: 86_400 } } });
    const config = parse(readFileSync(server.kubeconfig, 'utf8'));
    config.users[0].user = { token: JSON.parse(reply.text).status.token };
    writeFileSync(this.#file('operator.kubeconfig'), stringify(config), { mode: 0o600 });
    // The operator is ready once the CRDs are served. The garbage collector would find later ones only after 30 s.
    await this.restartOperator();
    await this.#spawn('controllers', [
      programs['kube-controller-manager'],
      `--kubeconfig=${server.kubeconfig}`,
      `--controllers=${this.#controllers}`,
      ...['--use-service-account-credentials', '--leader-elect=false', '--secure-port=0', '--kube-api-qps=500'],
    ]);
    const account = `/api/v1/namespaces/${SYSTEM}/serviceaccounts/default`;
    await poll(async () => (await this.api.request('GET', account)).status === 200, {
      timeoutMs: 120_000,
      what: 'kube-controller-manager',
    });
  }

  get kubeconfig(): string {
    return this.#server!.kubeconfig;
  }

  stopOperator(): Promise<void> {
    return this.#kill('operator');
  }

  /** Kills the operator wherever it is, and starts another. */
  restartOperator(): Promise<number> {
    this.operatorReady = this.operatorReady.then(async () => {
      await this.#kill('operator');
      const [health, metrics] = await Promise.all([freePort(), freePort()]);
      this.#metricsPort = metrics;
      const delays = process.env.QUORUM_DELAY_SEED ? ['--import', import.meta.resolve('./delayed-operator.ts')] : [];
      await this.#spawn('operator', [process.execPath, ...delays, join(this.#checkout, 'operator/src/main.ts')], {
        ...TEST_IMAGES,
        DEFAULT_POSTGRES_IMAGE: 'test.local/postgres:1',
        KUBECONFIG: this.#file('operator.kubeconfig'),
        OPERATOR_NAMESPACE: SYSTEM,
        LEADER_ELECTION: 'false',
        HEALTH_PORT: String(health),
        METRICS_PORT: String(metrics),
        ...this.operatorEnvironment,
      });
      await poll(async () => (await fetch(`http://127.0.0.1:${health}/readyz`)).ok, {
        timeoutMs: 120_000,
        what: 'the operator',
      });
      return Date.now();
    });
    return this.operatorReady;
  }

  /** All write requests so far, including failed ones. */
  writes(): readonly AuditEntry[] {
    const text = this.#partialLine + readFileSync(this.#auditLog, 'utf8');
    this.#partialLine = text.slice(text.lastIndexOf('\n') + 1);
    this.#writes.push(...parseAuditLog(text));
    return this.#writes;
  }

  async operatorMetrics(): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.#metricsPort}/metrics`)).text();
  }

  operatorLog(): string[] {
    return readFileSync(this.#file('operator.log'), 'utf8').split('\n');
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#processes.keys()].map((name) => this.#kill(name)));
    this.api?.close();
    await this.#server?.stop();
  }

  #file(name: string): string {
    return join(dirname(this.#server!.kubeconfig), name);
  }

  async #spawn(name: string, command: string[], env: Record<string, string> = {}): Promise<void> {
    const log = openSync(this.#file(`${name}.log`), 'a');
    const [program, ...args] = [...(await dieWithParent()), ...command];
    this.#processes.set(name, spawn(program!, args, { env: { ...process.env, ...env }, stdio: ['ignore', log, log] }));
  }

  async #kill(name: string): Promise<void> {
    const child = this.#processes.get(name);
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }
}
