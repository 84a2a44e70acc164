import { until } from '@quorum-operator/common/test/until.ts';
import { expect, onTestFinished, test } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  post,
  rpc,
  TestChain,
  TestPki,
  testConfig,
  testSigner,
} from '../../../test/gateway/gateway-fixture.ts';
import { metricOf, silent } from '../../../test/ledger/ledger-fixture.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { startGateway } from '../../programs/gateway.ts';

test('signs and logs a transaction while the ledger is at its size limit, and reports the missing blocks', async () => {
  const [chain, pki, issuer] = await Promise.all([TestChain.start('istanbul'), TestPki.create(), makeIssuer()]);
  const [hsm, store] = [new MemoryHsm(9), new EmbeddedStore('memory://', silent)];
  const config = testConfig(pki, {
    issuers: issuer.config,
    upstream: { http: chain.url, ws: chain.url.replace('http', 'ws') },
    ledger: { maxBytes: 1, startBlock: 1 },
    signer: testSigner(hsm.account),
  });
  const lines: string[] = [];
  const ledgerOutput = { write: async (written: readonly string[]) => void lines.push(...written) };
  const gateway = await startGateway(config, silent, { hsm, store, ledgerOutput });
  onTestFinished(async () => {
    await gateway.stop();
    await chain.stop();
    pki.remove();
  });
  const { registry } = gateway.metrics;
  await until(async () => (await metricOf(registry, 'quorum_ledger_paused', { scan: 'head' })) === 1);

  const token = await issuer.token('user', 'rpc://eth_* ledger:read');
  const fields = { from: hsm.account.address, to: `0x${'33'.repeat(20)}` };
  const { result: hash } = (await post(gateway.ports.door, pki, rpc('eth_sendTransaction', [fields]), { token })).body;
  expect(hash).toMatch(/^0x[0-9a-f]{64}$/);
  await until(async () => (await metricOf(registry, 'quorum_ledger_transactions_total', {})) === 1);
  expect(lines.filter((line) => line.includes(hash))).toHaveLength(1);

  const report = await post(gateway.ports.door, pki, undefined, { token, method: 'GET', path: '/v1/ledger/accounts' });
  expect(report.body).toMatchObject({
    rows: [],
    missing: [
      { from: 0, to: 0, pending: false },
      { from: 1, pending: true },
    ],
  });
});
