import { Gauge, type Registry } from 'prom-client';
import { Repeater } from '../../base/repeater.ts';
import { entryBytes } from './entry-rows.ts';
import type { StatementContext } from './holdings.ts';
import { readHealth, type ScanHealth } from './rows.ts';
import { type Holding, isSameHolding } from './scan.ts';

const GAUGES = {
  unrecorded: [
    'quorum_signer_recent_unrecorded_debits',
    'Debits found in the last day that the signer has no record of, unless acknowledged.',
  ],
  unexplained: [
    'quorum_signer_recent_unexplained_debits',
    'Times in the last day that the balance fell without a transfer, unless acknowledged.',
  ],
  lagSeconds: ['quorum_signer_statement_lag_seconds', 'Seconds since the statement last reached the newest block.'],
} as const;

/** All gateways report the shared database's values. A gateway that cannot read them reports none. */
export function exportHealth(
  { store, accounts, policies }: StatementContext,
  maxBytes: number,
  registry: Registry,
): Repeater {
  const gauges = Object.entries(GAUGES).map(([field, [name, help]]) => ({
    field: field as keyof typeof GAUGES,
    gauge: new Gauge({ name, help, labelNames: ['account', 'token'], registers: [registry] }),
  }));
  const help = "Size of the statements' entries, divided by their limit.";
  const size = new Gauge({ name: 'quorum_signer_statement_size_ratio', help, registers: [registry] });
  const repeater = new Repeater();
  const missingSince = new Map<string, number>();
  repeater.start(async () => {
    const addresses = accounts.known().map(({ address }) => address);
    const listed = policies?.engine.snapshot()?.statementTokens ?? [];
    const wanted = addresses.flatMap((address) => listed.map((token) => ({ address, token })));
    const read = await readHealth(store, addresses).catch(() => undefined);
    size.set((await entryBytes(store).catch(() => 0)) / maxBytes);
    const scans = read === undefined ? [] : [...read, ...notStarted(wanted, read, missingSince, performance.now())];
    for (const { field, gauge } of gauges) {
      gauge.reset();
      for (const scan of scans) gauge.set({ account: scan.address, token: scan.token || 'native' }, scan[field]);
    }
  }, 10_000);
  return repeater;
}

/**
 * Reports each listed token that has no scan, such as a mistyped one, as lagging since it was first missed.
 * @param since is updated, in milliseconds like `now`
 */
export function notStarted(
  wanted: readonly Holding[],
  scans: readonly Holding[],
  since: Map<string, number>,
  now: number,
): ScanHealth[] {
  const earlier = new Map(since);
  since.clear();
  return wanted
    .filter((holding) => !scans.some((scan) => isSameHolding(scan, holding)))
    .map(({ address, token }) => {
      const first = earlier.get(address + token) ?? now;
      since.set(address + token, first);
      return { address, token, lagSeconds: Math.round((now - first) / 1_000), unrecorded: 0, unexplained: 0 };
    });
}
