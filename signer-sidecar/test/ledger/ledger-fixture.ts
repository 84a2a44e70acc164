import { pino } from 'pino';
import { Registry } from 'prom-client';
import type { ChainClient } from '../../src/adapters/geth/chain.ts';
import { Upstream } from '../../src/adapters/geth/upstream.ts';
import type { Store } from '../../src/adapters/store/store.ts';
import { Members } from '../../src/features/ledger/members.ts';
import { LedgerMetrics } from '../../src/features/ledger/metrics.ts';
import { Observer } from '../../src/features/ledger/observer.ts';
import type { ObserverOptions } from '../../src/features/ledger/observer-parts.ts';
import { LedgerStore } from '../../src/features/ledger/store.ts';
import { TestChain } from '../gateway/gateway-fixture.ts';

export const silent = pino({ level: 'silent' });

/** anvil that mines on demand and accepts any account as sender. */
export class ManualChain {
  readonly anvil: TestChain;
  readonly client: Upstream;

  private constructor(anvil: TestChain) {
    this.anvil = anvil;
    this.client = new Upstream(anvil.url, { connections: 4 });
  }

  static async start(): Promise<ManualChain> {
    const chain = new ManualChain(await TestChain.start('istanbul', ['--auto-impersonate']));
    await chain.anvil.rpc('evm_setIntervalMining', [0]);
    return chain;
  }

  static account(index: number): string {
    return `0x${(index + 0xa000).toString(16).padStart(40, '0')}`;
  }

  /** @param to null creates a contract from `data` */
  async send(from: string, to: string | null, data = '0x'): Promise<string> {
    const transaction = { from, data, gas: '0x100000', gasPrice: '0x0', ...(to === null ? {} : { to }) };
    return (await this.anvil.rpc('eth_sendTransaction', [transaction])) as string;
  }

  async mine(blocks = 1): Promise<void> {
    await this.anvil.rpc('anvil_mine', [`0x${blocks.toString(16)}`, '0x1']);
  }

  async head(): Promise<number> {
    return Number(await this.anvil.rpc('eth_blockNumber'));
  }

  async stop(): Promise<void> {
    await this.client.close();
    await this.anvil.stop();
  }
}

/** Creation code of a one-byte contract. */
export const CREATE = '0x600160005360016000f3';
/** Creation code that reverts. */
export const REVERT = '0x60006000fd';

export interface TestObserver {
  observer: Observer;
  registry: Registry;
  lines: Record<string, unknown>[];
  texts: string[];
  /** Steps the observer until it has no work left. */
  settle(): Promise<void>;
  metric(name: string, labels?: Record<string, string>): Promise<number | undefined>;
}

export function observe(
  chain: ChainClient,
  store: Store,
  options: Partial<ObserverOptions> & {
    holder?: string;
    chainKey?: string;
    now?: () => number;
    members?: Members;
  } = {},
): TestObserver {
  const registry = new Registry();
  const texts: string[] = [];
  const lines: Record<string, unknown>[] = [];
  const { holder = 'node-0/1', chainKey = 'chain', now, members = new Members(undefined, silent), ...rest } = options;
  const observer = new Observer({
    chain,
    store: new LedgerStore(store),
    output: {
      write: async (written) => {
        texts.push(...written);
        lines.push(...written.map((line) => JSON.parse(line)));
      },
    },
    metrics: new LedgerMetrics(registry, members),
    members,
    heads: { next: (milliseconds) => new Promise((resolve) => setTimeout(resolve, Math.min(milliseconds, 50))) },
    consortium: 'demo',
    organization: 'alpha',
    node: holder.split('/')[0]!,
    holder,
    chainKey,
    log: silent,
    options: { retryMs: 50, pollMs: 50, ...rest },
    ...(now === undefined ? {} : { now }),
  });
  return {
    observer,
    registry,
    lines,
    texts,
    settle: async () => {
      while (await observer.step());
    },
    metric: (name, labels = {}) => metricOf(registry, name, labels),
  };
}

/** Sums the series of a metric that have these labels. Returns undefined if there are none. */
export async function metricOf(
  registry: Registry,
  name: string,
  labels: Record<string, string>,
): Promise<number | undefined> {
  const found = (await registry.getMetricsAsJSON()).find((metric) => metric.name === name);
  const values = (found?.values ?? []).filter(({ labels: has }) =>
    Object.entries(labels).every(([label, value]) => (has as Record<string, unknown>)[label] === value),
  );
  return values.length === 0 ? undefined : values.reduce((sum, { value }) => sum + value, 0);
}
