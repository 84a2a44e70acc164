import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import { expect, test } from 'vitest';
import { apiServerAddresses } from './api-server.ts';
import { tokenNetworkPolicy } from './build/token-access.ts';
import type { SignerParent } from './parent.ts';

/** Fake API server that responds to discovery of cilium.io with the given HTTP status. */
function cluster(code: number): KubeClient {
  const slice = { endpoints: [{ addresses: ['fd00::2'] }], ports: [{ port: 6443 }] };
  const service = { spec: { clusterIPs: ['10.96.0.1'], ports: [{ port: 443 }] } };
  return {
    get: async ({ kind }: { kind: string }) => (kind === 'Service' ? service : slice),
    send: async ({ path }: { path: string }) => {
      if (code === 200 && path === '/apis/cilium.io') return {};
      throw new KubeApiError({ code, reason: code === 404 ? 'NotFound' : 'Unknown', message: '', request: path });
    },
  } as unknown as KubeClient;
}

const parent = { name: 's', namespace: 'n', consortium: 'c', organization: 'o' } as SignerParent;
const egress = async (code: number) =>
  tokenNetworkPolicy(parent, await apiServerAddresses(cluster(code)), []).spec!.egress;
const byAddress = [
  { to: [{ ipBlock: { cidr: 'fd00::2/128' } }], ports: [{ port: 6443, protocol: 'TCP' }] },
  { to: [{ ipBlock: { cidr: '10.96.0.1/32' } }], ports: [{ port: 443, protocol: 'TCP' }] },
];

test("the token Job reaches only the API server's addresses", async () => {
  expect(await egress(404)).toEqual(byAddress);
});

test("on Cilium, the token Job also reaches the API server's port at any address", async () => {
  expect(await egress(200)).toStrictEqual([...byAddress, { ports: [{ port: 6443, protocol: 'TCP' }] }]);
});

test('a failed Cilium discovery throws an error', async () => {
  await expect(egress(503)).rejects.toThrow('503');
});
