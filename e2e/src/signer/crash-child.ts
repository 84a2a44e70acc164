/**
 * A signer process that kills itself with SIGKILL after a given number of steps. A step is counted before and after
 * each external action: a SQL statement, a commit, a signature, or a call to the node or Tessera.
 * Requests and responses use the IPC channel to the parent.
 */
import { appendFileSync } from 'node:fs';
import type { DatabaseConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { ChainClient } from '@quorum-operator/signer-sidecar/adapters/geth/chain.ts';
import { Nodes } from '@quorum-operator/signer-sidecar/adapters/geth/forward/nodes.ts';
import { PrivateRoute } from '@quorum-operator/signer-sidecar/adapters/geth/forward/private-route.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import type { Queries, Store, Transaction } from '@quorum-operator/signer-sidecar/adapters/store/store.ts';
import { TesseraClient } from '@quorum-operator/signer-sidecar/adapters/tessera/client.ts';
import type { Identity } from '@quorum-operator/signer-sidecar/base/identity.ts';
import { Scopes } from '@quorum-operator/signer-sidecar/base/scopes.ts';
import { Signer } from '@quorum-operator/signer-sidecar/server/signer/signer.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import { pino } from 'pino';

export interface CrashConfig {
  seed: number;
  /** Steps until the SIGKILL. If absent, the process keeps running. */
  steps?: number;
  database: Extract<DatabaseConfig, { kind: 'postgres' }>;
  node: string;
  tessera: { name: string; url: string; tls: { caFile: string; certFile: string; keyFile: string } };
  chainId: number;
  /** File to which each signed digest is appended, one per line. */
  signed: string;
}

export interface CrashRequest {
  key: string;
  transaction: object;
}

export type CrashResponse = { ready: true } | { key: string; hash: string } | { key: string; error: string };

const config = JSON.parse(process.argv[2]!) as CrashConfig;
let left = config.steps ?? Number.POSITIVE_INFINITY;

function step(): void {
  left -= 1;
  if (left <= 0) process.kill(process.pid, 'SIGKILL');
}

async function between<T>(work: () => Promise<T>): Promise<T> {
  step();
  const result = await work();
  step();
  return result;
}

const stepping = (queries: Queries): Queries => ({
  query: (sql, parameters) => between(() => queries.query(sql, parameters)),
});

class CrashingStore implements Store {
  readonly kind = 'postgres';
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  query<Row extends object>(sql: string, parameters?: unknown[]): Promise<Row[]> {
    return between(() => this.#store.query<Row>(sql, parameters));
  }

  /** The last step inside the transaction comes just before COMMIT. */
  transaction<T>(work: (queries: Transaction) => Promise<T>): Promise<T> {
    return between(() =>
      this.#store.transaction((queries) =>
        between(() => work({ ...stepping(queries), apart: stepping(queries.apart) })),
      ),
    );
  }

  ready = () => this.#store.ready();
  lastError = () => this.#store.lastError();
  whenReady = () => this.#store.whenReady();
  close = () => this.#store.close();
}

const log = pino({ level: 'silent' });
const hsm = new MemoryHsm(config.seed);
hsm.before = async (digest) => {
  appendFileSync(config.signed, `0x${Buffer.from(digest).toString('hex')}\n`);
  step();
};
const signed = hsm.sign.bind(hsm);
hsm.sign = async (keyId, digest) => {
  const signature = await signed(keyId, digest);
  step();
  return signature;
};
const store = new CrashingStore(new PostgresStore(config.database, log));
const files = { cert: '', key: '', organizationCa: '', operatorCa: '' };
const nodes = new Nodes({ own: { http: config.node, ws: '' }, tls: () => files, log });
const route = new PrivateRoute(nodes, new TesseraClient(config.tessera));
const chain: ChainClient = {
  call: (method, params) => between(() => nodes.call(method, params)),
  batch: (calls) => between(() => nodes.batch(calls)),
};
const signer = new Signer({
  config: { accounts: [hsm.account] } as never,
  chainConfig: { chainId: config.chainId, genesisSha256: 'a', configHash: 'b' },
  node: 'crashing',
  organization: 'alpha',
  hsm,
  store,
  chain,
  privates: {
    available: () => true,
    store: (payload, from) => between(() => route.store(payload, from)),
    holds: (stored, payload) => between(() => route.holds(stored, payload)),
    send: (raw, send) => between(() => route.send(raw, send)),
  },
  log,
  repair: { intervalMs: 300, graceSeconds: 0.5, resendSeconds: 3, giveUpSeconds: 60 },
});
signer.start();

const identity: Identity = { kind: 'token', issuer: 'i', subject: 's', scopes: new Scopes([]), expiresAt: 1e15 };
const respond = (message: CrashResponse) => process.send?.(message);

process.on('message', ({ key, transaction }: CrashRequest) => {
  signer.handle('eth_sendTransaction', [transaction], { identity, rules: [], idempotencyKey: key }).then(
    (hash) => respond({ key, hash: hash as string }),
    (error: Error) => respond({ key, error: error.message }),
  );
});
process.on('disconnect', () => process.exit(0));

const waiting = setInterval(() => {
  if (!signer.status().databaseReady) return;
  clearInterval(waiting);
  respond({ ready: true });
}, 20);
