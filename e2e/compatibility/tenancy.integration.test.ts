/** An upgraded pod reads the files that the earlier operator has mounted. */
import { writeFileSync } from 'node:fs';
import type { Ca } from '@quorum-operator/common/formats/x509.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  makeIssuer,
  post,
  rpc,
  TestChain,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { issueGatewayCertificate } from '@quorum-operator/signer-sidecar/test/gateway/tenancy-fixture.ts';
import { pino } from 'pino';
import { describe, expect, onTestFinished, test } from 'vitest';
import { RELEASES, useStored } from './release-fixture.ts';

describe.each(RELEASES.filter(({ migration }) => migration >= 39))('release $name', (release) => {
  const { path, json } = useStored(release);

  /** Starts a gateway with a certificate of the organization's recorded CA. */
  async function start(organization: string, changes: Parameters<typeof testConfig>[1]) {
    const ca = json<Record<string, Ca>>('test-only-tenancy-cas.json')[organization]!;
    const pki = await TestPki.create();
    onTestFinished(() => pki.remove());
    Object.assign(pki.organization, ca);
    writeFileSync(pki.tls.organizationCaFile, ca.certificatePem);
    await issueGatewayCertificate(pki, organization);
    const config = testConfig(pki, changes);
    const gateway = await startGateway(
      { ...config, node: { ...config.node, organization } },
      pino({ level: 'silent' }),
      {
        ledger: false,
        preStopMs: 0,
      },
    );
    onTestFinished(() => gateway.stop());
    return { pki, port: gateway.ports.door };
  }

  test('a tenant with the released gateways file reads the chain at a host with the released tenants file', async () => {
    const [chain, issuer] = await Promise.all([TestChain.start('istanbul'), makeIssuer()]);
    onTestFinished(() => chain.stop());
    const host = await start('alpha', { upstream: { http: chain.url }, doorsFile: path('tenancy/host/doors.json') });

    const gateways = json<{ doors: object[] }>('tenancy/tenant/doors.json');
    const doors = gateways.doors.map((recorded) => ({ ...recorded, url: `https://127.0.0.1:${host.port}` }));
    const doorsFile = path('tenancy/tenant/doors.json');
    writeFileSync(doorsFile, JSON.stringify({ ...gateways, doors }));
    const tenant = await start('acme', { upstream: null, doorsFile, issuers: issuer.config });

    const token = await issuer.token('alice', 'rpc://eth_*');
    const request = rpc('eth_getBlockByNumber', ['0x0', false]);
    const { hash } = (await chain.rpc(request.method, request.params as unknown[])) as { hash: string };
    const read = async () => (await post(tenant.port, tenant.pki, request, { token })).body;
    await expect.poll(read, { timeout: 30_000 }).toMatchObject({ result: { hash } });
  });
});
