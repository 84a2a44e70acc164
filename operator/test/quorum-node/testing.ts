import { type Consortium, consortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import { type HsmSigner, hsmSignerSpec } from '@quorum-operator/common/api/hsm-signer.ts';
import { type QuorumNode, quorumNodeSpec } from '@quorum-operator/common/api/quorum-node.ts';
import { type TesseraNode, tesseraNodeSpec } from '@quorum-operator/common/api/tessera-node.ts';
import type { NodeStatus } from '@quorum-operator/common/contracts/status.ts';
import { enodeUrl, nodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import type { ContainerStatus, Pod, Service, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import type { NodeObservation } from '../../src/controllers/quorum-node/observation.ts';
import type { MemberDirectory } from '../../src/domain/directory/directory.ts';

/** QuorumNode fixtures: Development consortium `demo` with four organizations, observed by a node of `alpha`. */

const apiVersion = 'quorum-operator.io/v1alpha1';
export const organizations = ['alpha', 'bravo', 'charlie', 'delta'] as const;
export const NOW = new Date('2026-03-01T12:00:00Z');

export const identities = Object.fromEntries(
  organizations.map((name, index) => [name, nodeIdentity(String(index + 1).repeat(64))]),
) as Record<(typeof organizations)[number], ReturnType<typeof nodeIdentity>>;

export function demoConsortium(change: Record<string, unknown> = {}): Consortium {
  return {
    apiVersion,
    kind: 'Consortium',
    metadata: { name: 'demo', uid: 'uid-demo', generation: 1 },
    spec: consortiumSpec.parse({
      environment: 'Development',
      chainId: 83210,
      genesis: { create: {} },
      validators: organizations.map((organization) => ({ organization, node: `${organization}-validator` })),
      organizations: organizations.map((name) => ({ name })),
      ...change,
    }),
  };
}

export function quorumNode(
  spec: Record<string, unknown> = {},
  metadata: Partial<QuorumNode['metadata']> = {},
): QuorumNode {
  return {
    apiVersion,
    kind: 'QuorumNode',
    metadata: { name: 'alpha-validator', namespace: 'demo-alpha', uid: 'uid-node', generation: 1, ...metadata },
    spec: quorumNodeSpec.parse({
      consortiumRef: { name: 'demo' },
      organization: 'alpha',
      environment: 'Development',
      role: 'Validator',
      ...spec,
    }),
  };
}

export function hsmSigner(spec: Record<string, unknown> = {}): HsmSigner {
  return {
    apiVersion,
    kind: 'HsmSigner',
    metadata: { name: 'alpha-signer', namespace: 'demo-alpha', uid: 'uid-signer', generation: 1 },
    spec: hsmSignerSpec.parse({
      consortiumRef: { name: 'demo' },
      organization: 'alpha',
      environment: 'Development',
      database: { provision: {} },
      ...spec,
    }),
    status: {
      token: { label: 'alpha-signer', serial: '0123456789abcdef' },
      accounts: [
        { name: 'default', address: `0x${'Ab'.repeat(20)}`, publicKey: `0x04${'1'.repeat(128)}`, keyId: 'c0ffee' },
      ],
      service: {
        label: 'alpha-signer-service',
        serial: 'fedcba9876543210',
        address: `0x${'Cd'.repeat(20)}`,
        publicKey: `0x04${'2'.repeat(128)}`,
        keyId: '5e41ce',
      },
    },
  };
}

export function tesseraNode(ready: boolean): TesseraNode {
  const condition = { type: 'Ready', status: ready ? ('True' as const) : ('False' as const), reason: 'x', message: '' };
  return {
    apiVersion,
    kind: 'TesseraNode',
    metadata: { name: 'alpha-tessera', namespace: 'demo-alpha', uid: 'uid-tessera', generation: 1 },
    spec: tesseraNodeSpec.parse({
      consortiumRef: { name: 'demo' },
      organization: 'alpha',
      environment: 'Development',
      keys: [{ name: 'default', secretRef: { name: 'alpha-tessera-key', generate: true } }],
      database: { embedded: {} },
    }),
    status: { conditions: [{ ...condition, lastTransitionTime: NOW.toISOString() }] },
  };
}

export function directory(): MemberDirectory {
  return {
    consortium: 'demo',
    chainId: 83210,
    organizations: organizations.map((name, index) => ({
      name,
      hosted: true,
      namespace: `demo-${name}`,
      jurisdictions: [],
      nodes: [
        {
          name: `${name}-validator`,
          namespace: `demo-${name}`,
          role: 'Validator',
          publicKey: identities[name].publicKey,
          address: identities[name].address,
          enode: enodeUrl(identities[name].publicKey, `10.96.0.${index + 1}`),
          validator: true,
        },
      ],
      tesseras: [],
      cidrs: [],
    })),
  };
}

export const jwks = { keys: [{ kty: 'EC' as const, crv: 'P-256', kid: 'one', x: 'AA', y: 'AA' }] };

/** Observes a node that has all its dependencies and no pod yet. */
export function observe(change: Partial<NodeObservation> = {}): NodeObservation {
  return {
    node: quorumNode(),
    consortium: demoConsortium(),
    operator: {
      namespace: 'quorum-operator',
      sidecarImage: 'quorum-operator.local/signer-sidecar:1',
      defaultQuorumImage: 'quorum-operator.local/quorum:1',
      defaultSofthsmImage: 'quorum-operator.local/softhsm:1',
    },
    genesis: { sha256: 'a'.repeat(64), configHash: 'b'.repeat(64), chainId: 83210, gasLimit: '60000000' },
    directory: directory(),
    cas: { organization: 'PEM', operator: 'PEM' },
    identity: identities.alpha,
    peerService: service('10.96.0.1'),
    issuers: [],
    others: organizations
      .filter((name) => name !== 'alpha')
      .map((name) => ({
        name: `${name}-validator`,
        namespace: `demo-${name}`,
        role: 'Validator',
        serving: true,
        restarting: false,
        terminating: false,
        due: false,
      })),
    ...change,
  };
}

function service(clusterIP: string): Service {
  return { apiVersion: 'v1', kind: 'Service', metadata: { name: 'alpha-validator-p2p' }, spec: { clusterIP } };
}

export function externalService(
  type: 'LoadBalancer' | 'NodePort',
  assigned: { nodePort?: number; ingress?: { ip?: string; hostname?: string }[] } = {},
): Service {
  return partial<Service>({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'alpha-validator-p2p-external' },
    spec: { type, ports: [{ port: 30303, nodePort: assigned.nodePort }] },
    status: { loadBalancer: { ingress: assigned.ingress } },
  });
}

export function statefulSet(updateRevision: string): StatefulSet {
  return partial<StatefulSet>({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'alpha-validator', generation: 3 },
    status: { observedGeneration: 3, updateRevision },
  });
}

export function pod(
  change: { revision?: string; ready?: boolean; deleting?: boolean; geth?: Partial<ContainerStatus> } = {},
): Pod {
  return partial<Pod>({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'alpha-validator-0',
      namespace: 'demo-alpha',
      uid: 'uid-pod',
      labels: { 'controller-revision-hash': change.revision ?? 'one' },
      creationTimestamp: '2026-03-01T11:00:00Z',
      ...(change.deleting ? { deletionTimestamp: NOW.toISOString() } : {}),
    },
    status: {
      podIP: '10.0.0.1',
      conditions: [{ type: 'Ready', status: (change.ready ?? true) ? 'True' : 'False' }],
      containerStatuses: [
        {
          name: 'geth',
          image: 'quorum-operator.local/quorum:1',
          imageID: `quorum-operator.local/quorum@sha256:${'c'.repeat(64)}`,
          ...change.geth,
        },
      ],
    },
  });
}

export function nodeStatus(change: Partial<NodeStatus> = {}): NodeStatus {
  return {
    time: NOW.toISOString(),
    reachable: true,
    blockNumber: 1000,
    blockTime: NOW.getTime() / 1000 - 2,
    peers: 3,
    peerIds: organizations.filter((name) => name !== 'alpha').map((name) => identities[name].publicKey),
    validators: organizations.map((name) => identities[name].address),
    isValidator: true,
    clientVersion: 'Geth/v1.10.3-stable(quorum-v24.4.1)',
    sealers: Object.fromEntries(organizations.map((name) => [identities[name].address, 16])),
    sealersWindow: 64,
    ...change,
  };
}

export function observeServing(
  change: Partial<NodeObservation> = {},
  gatewayStatus: Partial<NodeStatus> = {},
): NodeObservation {
  return observe({
    statefulSet: statefulSet('one'),
    pod: pod(),
    gateway: { at: NOW, status: nodeStatus(gatewayStatus) },
    ...change,
  });
}

const container = { ready: true, restartCount: 0, image: '', imageID: '' };

export const servingPodStatus = {
  phase: 'Running',
  podIP: '192.0.2.1',
  conditions: [{ type: 'Ready', status: 'True' }],
  initContainerStatuses: [{ ...container, name: 'door', state: { running: {} } }],
  containerStatuses: [{ ...container, name: 'geth', state: { running: { startedAt: '2026-01-01T00:00:00Z' } } }],
};
