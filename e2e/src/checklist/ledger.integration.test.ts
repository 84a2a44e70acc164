import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { SignerObservation } from '@quorum-operator/operator/controllers/checklist/observations.ts';
import { parseMetrics } from '@quorum-operator/operator/controllers/checklist/observe/metrics-text.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  OPERATOR_URI,
  post,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { ManualChain, observe, silent } from '@quorum-operator/signer-sidecar/test/ledger/ledger-fixture.ts';
import { afterAll, beforeAll, describe, test } from 'vitest';
import { node, observations, reading, waitForVerdict } from './observation-fixture.ts';

const signer: SignerObservation = {
  kind: 'HsmSigner',
  namespace: 'demo-alpha',
  name: 'alpha-signer',
  organization: 'alpha',
  declared: { metadata: { name: 'alpha-signer' }, spec: {} } as never,
  gateways: [],
};

let chain: ManualChain;

beforeAll(async () => {
  chain = await ManualChain.start();
}, 60_000);
afterAll(async () => {
  await chain?.stop();
});

describe('the ledger observer', () => {
  let store: EmbeddedStore;
  let observing: ReturnType<typeof observe>;
  const start = () => {
    observing = observe(chain.client, store, { holder: `alpha-member-0/${Date.now()}` });
    observing.observer.start();
  };

  beforeAll(async () => {
    store = new EmbeddedStore('memory://', silent);
    await store.whenReady();
    await chain.send(ManualChain.account(1), ManualChain.account(2));
    await chain.mine(2);
    start();
  }, 60_000);
  afterAll(async () => {
    await observing?.observer.stop();
    await store?.close();
  });

  test.each(['logs.accounts', 'logs.rates', 'logs.contracts', 'logs.consensus'])(
    '%s fails while no observer runs',
    async (id) => {
      const scrape = async () =>
        observations({
          nodes: [node({ metrics: reading(parseMetrics(await observing.registry.metrics())) })],
          signers: [signer],
        });
      await waitForVerdict(id, scrape, 'Pass', /query/);
      await observing.observer.stop();
      await waitForVerdict(id, scrape, 'Fail', /gateway.*observes/);
      start();
      // A new observer resumes where the previous one stopped, and counts only new blocks.
      await chain.send(ManualChain.account(1), ManualChain.account(2));
      await chain.mine();
      await waitForVerdict(id, scrape, 'Pass', /query/);
    },
    180_000,
  );
});

describe('a gateway without a signer', () => {
  let pki: TestPki;
  let gateway: RunningGateway;
  let geth: Server;
  let responds = true;

  beforeAll(async () => {
    pki = await TestPki.create();
    geth = gethProxy(chain.anvil.url, () => responds);
    geth.listen(0, '127.0.0.1');
    await once(geth, 'listening');
    const { port } = geth.address() as { port: number };
    gateway = await startGateway(testConfig(pki, { upstream: { http: `http://127.0.0.1:${port}` } }), silent);
    await chain.mine();
  }, 60_000);
  afterAll(async () => {
    await gateway?.stop();
    geth?.closeAllConnections();
    geth?.close();
    pki?.remove();
  });

  const scrape = async () => {
    const client = await pki.issue(pki.operator, OPERATOR_URI);
    const { text } = await post(gateway.ports.ops, pki, undefined, { method: 'GET', path: '/metrics', client });
    return observations({ nodes: [node({ metrics: reading(parseMetrics(text)) })] });
  };

  test.each([
    ['logs.nodes', /the nodes query returns a result/, /the nodes query returns no result/],
    ['logs.connections', /the connections query returns a result/, /the connections query returns no result/],
    ['client.metrics', /the metrics report a recent block/, /the metrics do not report the head of the chain/],
  ] as const)(
    '%s fails while geth does not respond',
    async (id, good, bad) => {
      await chain.mine();
      await waitForVerdict(id, scrape, 'Pass', good);
      responds = false;
      await waitForVerdict(id, scrape, 'Fail', bad);
      responds = true;
      await chain.mine();
      await waitForVerdict(id, scrape, 'Pass', good);
    },
    200_000,
  );
});

/** A proxy in front of anvil that adds the GoQuorum admin methods that anvil lacks. */
function gethProxy(url: string, responds: () => boolean): Server {
  return createServer(async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    if (!responds()) return void response.destroy();
    const payload = JSON.parse(Buffer.concat(chunks).toString());
    const own = { admin_peers: [], admin_nodeInfo: { enode: `enode://${'a'.repeat(128)}@127.0.0.1:30303` } };
    const reply = async (call: { id: unknown; method: string }) => {
      if (call.method in own) return { jsonrpc: '2.0', id: call.id, result: own[call.method as keyof typeof own] };
      const headers = { 'content-type': 'application/json' };
      return (await fetch(url, { method: 'POST', headers, body: JSON.stringify(call) })).json();
    };
    const result = Array.isArray(payload) ? await Promise.all(payload.map(reply)) : await reply(payload);
    response.setHeader('content-type', 'application/json').end(JSON.stringify(result));
  });
}
