import { enodeUrl } from '@quorum-operator/common/ethereum/node-key.ts';
import { describe, expect, it } from 'vitest';
import { externalService, identities, NOW, observe, quorumNode } from '../../../test/quorum-node/testing.ts';
import { externalEndpoint } from './exposure.ts';
import { podPlanOf } from './plan.ts';
import { status } from './status.ts';

const exposed = (exposure: object, service?: ReturnType<typeof externalService>) =>
  observe({ node: quorumNode({ exposure }), externalService: service });
const balancer = { type: 'LoadBalancer' };
const nodePort = { type: 'NodePort', address: '203.0.113.7' };

describe("a node's external endpoint", () => {
  it.each([
    ['resolves from an IPv4 address', exposed({ type: 'Address', address: '203.0.113.7' }), '203.0.113.7', 30303],
    ['resolves from a host name with a port', exposed({ type: 'Address', address: 'n.example:7' }), 'n.example', 7],
    ['resolves from an IPv6 address', exposed({ type: 'Address', address: '[2001:db8::7]' }), '2001:db8::7', 30303],
    [
      "resolves from a load balancer's IP address",
      exposed(balancer, externalService('LoadBalancer', { ingress: [{ ip: '192.0.2.1' }] })),
      '192.0.2.1',
      30303,
    ],
    [
      "resolves from a load balancer's host name",
      exposed(balancer, externalService('LoadBalancer', { ingress: [{ hostname: 'lb.example' }] })),
      'lb.example',
      30303,
    ],
    [
      'prefers the IP address of a load balancer that also has a host name',
      exposed(
        balancer,
        externalService('LoadBalancer', { ingress: [{ hostname: 'lb.example' }, { ip: '192.0.2.1' }] }),
      ),
      '192.0.2.1',
      30303,
    ],
    [
      'resolves from the allocated node port',
      exposed(nodePort, externalService('NodePort', { nodePort: 31303 })),
      '203.0.113.7',
      31303,
    ],
    [
      'prefers an explicit port to the allocated node port',
      exposed({ type: 'NodePort', address: '203.0.113.7:40000' }, externalService('NodePort', { nodePort: 31303 })),
      '203.0.113.7',
      40000,
    ],
  ])('%s', (_, observation, host, port) => {
    expect(externalEndpoint(observation)).toEqual({ kind: 'known', host, port });
    expect(status(observation, { kind: 'ready', message: '' }, NOW).externalEnode).toBe(
      enodeUrl(identities.alpha.publicKey, host, port),
    );
  });

  it.each([
    ['a load balancer that has no address', exposed(balancer, externalService('LoadBalancer'))],
    ['a Service that still has the previous type', exposed(balancer, externalService('NodePort', { nodePort: 31303 }))],
    ['a Service that does not exist', exposed(nodePort)],
  ])('leaves the endpoint pending with %s', (_, observation) => {
    expect(externalEndpoint(observation).kind).toBe('pending');
    expect(status(observation, { kind: 'ready', message: '' }, NOW).externalEnode).toBeUndefined();
  });

  it('has no endpoint without exposure, and clears a previous external enode', () => {
    const before = { ...quorumNode(), status: { externalEnode: 'enode://old' } };
    expect(externalEndpoint(observe()).kind).toBe('none');
    expect(status(observe({ node: before }), { kind: 'ready', message: '' }, NOW).externalEnode).toBeUndefined();
  });

  it('passes the endpoint to geth only if it is an IP address', () => {
    const natAddress = (address: string) => podPlanOf(exposed({ type: 'Address', address }), 'door').externalAddress;
    expect(natAddress('203.0.113.7:31303')).toBe('203.0.113.7');
    expect(natAddress('node.example.com')).toBeUndefined();
  });
});
