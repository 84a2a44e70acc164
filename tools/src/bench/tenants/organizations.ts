import { writeFileSync } from 'node:fs';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { type BoundCa, TENANTS_FILE } from '@quorum-operator/common/contracts/tenants.ts';
import { nodeUri, type TestPki } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { serviceOf, type TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import type { ChainNode, TokenChain } from '../gateway/chain.ts';
import type { TestBed } from '../gateway/test-bed.ts';
import { enrolPayer, limitedPolicy } from '../gateway/token-rules.ts';
import type { Bed } from '../gateway/transfer.ts';
import { type GatewayOptions, type NodeGateway, startNodeGateway } from '../gateway-process.ts';

export async function startChain(
  testBed: TestBed,
  accounts: number,
  members: number,
): Promise<{ chain: TokenChain; tokens: TestToken[] }> {
  const tokens: TestToken[] = [];
  while (tokens.length < accounts) tokens.push(await testBed.token());
  const holders = Object.fromEntries(tokens.map(({ record }) => [record.keys[0]!.address, 0]));
  return { tokens, chain: await testBed.chain(holders, true, { members }) };
}

/** A member with its gateway. */
export interface Host {
  readonly node: ChainNode;
  readonly gateway: NodeGateway;
  readonly tenants: BoundCa[];
}

export async function startHost(testBed: TestBed, node: ChainNode): Promise<Host> {
  const gateway = testBed.adopt(await startNodeGateway(node.upstream), ({ stop }) => stop());
  return { node, gateway, tenants: [] };
}

/** Starts a Postgres, and a gateway with both HSM tokens. The gateway's endpoint is that of a user under token rules. */
export async function startOrganization(
  testBed: TestBed,
  chain: TokenChain,
  token: TestToken,
  options: Partial<GatewayOptions>,
): Promise<Bed> {
  const postgres = await testBed.postgres();
  const gateway = await testBed.gateway(chain, token, postgres, {
    ...options,
    policies: [limitedPolicy(chain.contract)],
    prepare: async (config, pki) => withServiceToken((await options.prepare?.(config, pki)) ?? config, pki, token),
  });
  return { chain, postgres, gateway: { ...gateway, endpoint: await enrolPayer(gateway) } };
}

function withServiceToken(config: GatewayConfig, pki: TestPki, token: TestToken): GatewayConfig {
  const signer = config.signer!;
  return { ...config, signer: { ...signer, service: serviceOf(token, signer.hsm, pki.file('service-token')) } };
}

/** Gives a gateway its own organization and CA, and the host's consent with the default limits. */
export function tenantOf({ gateway: host, tenants }: Host): Partial<GatewayOptions> {
  return {
    upstream: null,
    async prepare(config, pki) {
      const organization = `tenant-${tenants.length}`;
      tenants.push({ organization, ca: pki.organization.certificatePem });
      writeFileSync(host.pki.file(TENANTS_FILE), JSON.stringify({ tenants }));
      const { certificatePem, keyPem } = await pki.issue(pki.organization, nodeUri('node', organization));
      writeFileSync(pki.tls.certFile, certificatePem);
      writeFileSync(pki.tls.keyFile, keyPem);
      const doorsFile = pki.file('doors.json');
      const doors = [{ name: 'host', url: `https://127.0.0.1:${host.port}` }];
      const ca = host.pki.organization.certificatePem;
      writeFileSync(doorsFile, JSON.stringify({ doors, host: { organization: config.node.organization, ca } }));
      return {
        ...config,
        doorsFile,
        node: { ...config.node, organization, role: 'Signer' },
        ledger: { ...config.ledger, enabled: false },
      };
    },
  };
}
