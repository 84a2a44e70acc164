import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { TesseraConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { freePort } from '@quorum-operator/common/test/programs/free-port.ts';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestPki } from '../../../test/gateway/gateway-fixture.ts';
import { metricOf, silent } from '../../../test/ledger/ledger-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { LedgerStore } from './store.ts';
import { TesseraWatcher } from './tessera-watcher.ts';

let pki: TestPki;
let store: EmbeddedStore;
let port: number;
let server: Server | undefined;

beforeAll(async () => {
  pki = await TestPki.create();
  store = new EmbeddedStore('memory://', silent);
  await store.whenReady();
  port = await freePort();
});
afterAll(async () => {
  server?.close();
  pki.remove();
  await store.close();
});

async function up(): Promise<void> {
  const { certFile, keyFile, organizationCaFile } = pki.tls;
  const [cert, key, ca] = [certFile, keyFile, organizationCaFile].map((file) => readFileSync(file, 'utf8'));
  const options = { cert, key, ca, requestCert: true, rejectUnauthorized: true };
  server = createServer(options, (request, response) =>
    response.writeHead(request.url === '/upcheck' ? 200 : 404).end(),
  );
  await new Promise<void>((resolve) => server!.listen(port, '127.0.0.1', resolve));
}

async function down(): Promise<void> {
  server!.closeAllConnections();
  await new Promise((resolve) => server!.close(resolve));
}

test('reports Tessera down after two failed polls and up again, once each, in the log and the database', async () => {
  const { certFile, keyFile, organizationCaFile: caFile } = pki.tls;
  const registry = new Registry();
  const lines: Record<string, unknown>[] = [];
  const watcher = new TesseraWatcher({
    config: {
      name: 'alpha-tessera',
      url: `https://localhost:${port}`,
      tls: { caFile, certFile, keyFile },
    } as TesseraConfig,
    context: { consortium: 'demo', organization: 'alpha', node: 'alpha-member', memberOf: () => undefined },
    output: { write: async (texts) => void lines.push(...texts.map((text) => JSON.parse(text))) },
    registry,
    store: new LedgerStore(store),
  });
  const gauge = () => metricOf(registry, 'quorum_node_tessera_up', {});
  expect(await gauge()).toBeUndefined();
  const events = () => lines.map(({ event }) => event);
  await up();
  await watcher.poll();
  await watcher.poll();
  expect(events()).toEqual(['tessera_up']);
  expect(lines[0]).toMatchObject({
    member: 'alpha-tessera',
    subject: `https://localhost:${port}`,
    node: 'alpha-member',
  });
  expect(await gauge()).toBe(1);
  await down();
  await watcher.poll();
  expect(events()).toEqual(['tessera_up']); // One failure may be a restart.
  await watcher.poll();
  await watcher.poll();
  expect(events()).toEqual(['tessera_up', 'tessera_down']);
  expect(await gauge()).toBe(0);
  await up();
  await watcher.poll();
  expect(events()).toEqual(['tessera_up', 'tessera_down', 'tessera_up']);
  const rows = await store.query<{ event: string }>('SELECT event FROM ledger_events ORDER BY time, id');
  expect(rows.map(({ event }) => event).sort()).toEqual(['tessera_down', 'tessera_up', 'tessera_up']);
});
