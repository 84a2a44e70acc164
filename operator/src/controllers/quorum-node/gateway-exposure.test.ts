import { gatewayConfigSchema } from '@quorum-operator/common/contracts/gateway-config.ts';
import { expect, it } from 'vitest';
import { hsmSigner, observe, quorumNode } from '../../../test/quorum-node/testing.ts';
import { gatewayConfigSecret } from '../../domain/gateway/config.ts';
import { withExposurePoll } from '../../domain/gateway-exposure/status.ts';
import { nodeNetworkPolicy } from '../../domain/network/node-policy.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { podsIn } from '../../domain/workload/networking/network-policy.ts';
import { nodeStatefulSet } from './build/stateful-set.ts';
import { accessOf, gatewayPlanOf, parentOf, podPlanOf } from './plan.ts';

const direct = { type: 'LoadBalancer', hosts: ['a.example'], sourceRanges: ['203.0.113.9/24'] };
const proxied = {
  ...direct,
  type: 'Proxy',
  proxy: { clientAddress: 'ProxyProtocol', pods: [{ namespace: 'traefik' }] },
};

function build(ofNode?: object, ofSigner?: object, placement = 'Sidecar') {
  const observation = observe({
    node: quorumNode({ signerRef: { name: 'alpha-signer' }, rpc: { exposure: ofNode } }),
    signer: hsmSigner({ placement, rpc: { exposure: ofSigner } }),
  });
  const parent = parentOf(observation);
  const secret = gatewayConfigSecret(parent, gatewayPlanOf(observation));
  return {
    external: gatewayConfigSchema.parse(JSON.parse(secretText(secret, 'door.json')!)).external,
    pod: nodeStatefulSet(parent, podPlanOf(observation, secret.metadata.name)).spec.template.spec,
    ingress: nodeNetworkPolicy(parent, accessOf(observation)).spec.ingress!,
  };
}

it('type None and an exposed signer Deployment change nothing in a node', () => {
  expect(build({ ...direct, type: 'None' })).toEqual(build());
  expect(build(undefined, direct, 'Deployment')).toEqual(build(undefined, undefined, 'Deployment'));
});

it("a node serves its own exposure and its signer's on separate ports, and opens no other", () => {
  const { external, ingress, pod } = build(direct, proxied);
  expect(external?.map(({ tls: _, ...rest }) => rest)).toEqual([
    { listen: { port: 8444 } },
    { listen: { port: 8447 }, proxies: { clientAddress: 'ProxyProtocol' }, sourceRanges: ['203.0.113.0/24'] },
  ]);
  expect(ingress).toEqual([
    ...build().ingress,
    { from: [{ ipBlock: { cidr: '203.0.113.0/24' } }], ports: [{ port: 8444, protocol: 'TCP' }] },
    { from: [podsIn('traefik')], ports: [{ port: 8447, protocol: 'TCP' }] },
  ]);
  const mounts = pod.initContainers!.find(({ name }) => name === 'door')!.volumeMounts!;
  const volumes = external!.map(
    ({ tls }) => mounts.find(({ mountPath }) => tls.keyFile === `${mountPath}/tls.key`)?.name,
  );
  expect(volumes.map((volume) => pod.volumes!.find(({ name }) => name === volume)?.secret)).toMatchObject([
    { secretName: 'alpha-validator-rpc-external-tls', optional: true },
    { secretName: 'alpha-signer-rpc-external-tls', optional: true },
  ]);
});

it('a proxy with address ranges is the only peer of its port', () => {
  const { external, ingress } = build({ ...direct, proxy: { clientAddress: 'ProxyProtocol', cidrs: ['10.1.0.0/28'] } });
  expect(external).toMatchObject([{ listen: { port: 8446 }, proxies: { ranges: ['10.1.0.0/28'] } }]);
  expect(ingress.at(-1)?.from).toEqual([{ ipBlock: { cidr: '10.1.0.0/28' } }]);
});

it.each([
  [{ hosts: ['b.example'], tlsSecretRef: { name: 'own' }, sourceRanges: ['::/1'], type: 'NodePort' }, direct],
  [{ proxy: { ...proxied.proxy, pods: [{ namespace: 'envoy' }] } }, proxied],
])('the change %j restarts no pod', (change, before) => {
  expect(build({ ...before, ...change }).pod).toEqual(build(before).pod);
});

it('a stalled resource is reconciled again only if it is exposed', () => {
  const stalled = { kind: 'stalled', reason: 'RolloutFailed', message: '' } as const;
  expect(withExposurePoll(stalled, {})).toBe(stalled);
  expect(withExposurePoll(stalled, { state: { reason: 'GatewayExposed', message: '' } })).toEqual({
    kind: 'requeue',
    afterSeconds: 30,
  });
});
