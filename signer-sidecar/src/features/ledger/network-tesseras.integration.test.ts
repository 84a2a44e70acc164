import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TesseraState } from '@quorum-operator/common/contracts/tessera-states.ts';
import { afterAll, expect, test, vi } from 'vitest';
import { silent } from '../../../test/ledger/ledger-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { NetworkTesseras } from './network-tesseras.ts';
import { queryReport } from './queries.ts';
import { LedgerStore } from './store.ts';

const folder = mkdtempSync(join(tmpdir(), 'tesseras-'));
const file = join(folder, 'tessera-states.json');
const database = new EmbeddedStore('memory://', silent);
const logged: string[] = [];

afterAll(async () => {
  vi.useRealTimers();
  rmSync(folder, { recursive: true });
  await database.close();
});

const state = (name: string, up?: boolean): TesseraState => ({ name, organization: name, url: `https://${name}/`, up });

function gateway(): NetworkTesseras {
  return new NetworkTesseras({
    file,
    ownUrl: 'https://alpha/',
    context: { consortium: 'demo', organization: 'alpha', node: 'alpha-member', memberOf: () => undefined },
    output: { write: async (lines) => void logged.push(...lines) },
    database,
    store: new LedgerStore(database),
    log: silent,
  });
}

/** Returns whether the `nodes` report shows each Tessera as active. */
async function report(by: NetworkTesseras, states: TesseraState[]): Promise<Record<string, unknown>> {
  writeFileSync(file, JSON.stringify(states));
  vi.setSystemTime(Date.now() + 1_000);
  await by.poll();
  const { rows } = await queryReport(database, 'alpha', 'nodes', { limit: 10 });
  expect(rows.every(({ kind }) => kind === 'transaction manager')).toBe(true);
  return Object.fromEntries(rows.map(({ member, active }) => [member, active]));
}

test("reports the network's Tesseras through changes, a restart of the gateway and a removal", async () => {
  await database.whenReady();
  const first = gateway();
  const initial = [state('alpha', true), state('bravo', true), state('delta', false), state('echo')];
  expect(await report(first, initial)).toEqual({ bravo: true, delta: false });
  await report(first, initial);
  expect(logged.map((line) => JSON.parse(line))).toMatchObject([
    { event: 'tessera_up', subject: 'https://bravo/', member: 'bravo', organizationOf: 'bravo' },
    { event: 'tessera_down', subject: 'https://delta/' },
  ]);
  expect(await report(first, [state('bravo'), state('delta', true)])).toEqual({ bravo: true, delta: true });
  const second = gateway();
  expect(await report(second, [state('delta', true)])).toEqual({ bravo: false, delta: true });
  expect(await report(second, [])).toEqual({ bravo: false, delta: false });
});
