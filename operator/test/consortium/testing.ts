import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { consortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { type NodeIdentity, nodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import type { Observation, ObservedNode, ObservedOrganization } from '../../src/controllers/consortium/observation.ts';
import { decideClaims, organizationNamespace } from '../../src/domain/directory/claims.ts';

/** Organizations of the Consortium fixtures, which describe a healthy network before its genesis is stored. */

export const organizations = ['alpha', 'bravo', 'charlie', 'delta'] as const;

export const now = new Date('2026-03-01T12:00:00Z');

/** Derives a node identity from a name, so that golden files are stable. */
export function fixedIdentity(name: string): NodeIdentity {
  return nodeIdentity(Buffer.from(name.padEnd(32, '.')).toString('hex').slice(0, 64));
}

/** Builds a PEM block that is not a real certificate, for tests that compare only text. */
export function fakePem(name: string): string {
  return `-----BEGIN CERTIFICATE-----\n${Buffer.from(name).toString('base64')}\n-----END CERTIFICATE-----\n`;
}

/** Parsed by the schema, so that the real defaults apply. */
export function consortium(spec: object = {}, status?: Consortium['status']): Consortium {
  return {
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'Consortium',
    metadata: { name: 'demo', generation: 1, creationTimestamp: '2026-03-01T11:59:00Z' },
    spec: consortiumSpec.parse({
      environment: 'Development',
      chainId: 83210,
      genesis: { create: {} },
      validators: organizations.map((organization) => ({ organization, node: `${organization}-validator` })),
      organizations: organizations.map((name) => ({ name })),
      ...spec,
    }),
    ...(status ? { status } : {}),
  };
}

export function quorumNode(ready: boolean, role: 'Validator' | 'Member' = 'Validator'): QuorumNode {
  const condition = {
    type: 'Ready',
    status: ready ? 'True' : 'False',
    reason: ready ? 'Serving' : 'PodStarting',
    message: 'the pod starts',
  };
  return {
    metadata: { name: 'unused' },
    spec: { role },
    status: { conditions: [{ ...condition, lastTransitionTime: '2026-03-01T12:00:00Z', observedGeneration: 1 }] },
  } as unknown as QuorumNode;
}

export function observe(of: Consortium = consortium(), change: Partial<Observation> = {}): Observation {
  const all = decideClaims(of, [], new Map()).map((claim) => ({ ...claim, state: 'ours' as const }));
  const [tesseraClaims, claims] = [
    all.filter(({ isTesseraNamespace }) => isTesseraNamespace),
    all.filter(({ isTesseraNamespace }) => !isTesseraNamespace),
  ];
  const hosted = of.spec.organizations.filter((organization) => organization.hosted);
  return {
    consortium: of,
    now,
    operator: { namespace: 'quorum-operator', serviceAccount: 'quorum-operator', clusterDomain: 'cluster.local' },
    trustSpreadSeconds: 600,
    operatorCa: {
      caPem: fakePem('operator'),
      caNotAfter: '2036-03-01T00:00:00Z',
      renewAt: new Date('2026-05-01T00:00:00Z'),
      client: {
        secretName: 'quorum-operator-client-tls',
        notAfter: '2026-06-01T00:00:00Z',
        renewAt: new Date('2026-05-01T00:00:00Z'),
        fingerprint: '',
        trusts: '',
        renewed: false,
      },
    },
    claims,
    tesseraClaims,
    organizations: hosted.map(
      (organization): ObservedOrganization => ({
        name: organization.name,
        namespace: organizationNamespace(of, organization),
        tesseraNamespace: tesseraClaims.find((claim) => claim.organization === organization)?.namespace,
        ca: { kind: 'present', value: fakePem(organization.name) },
        tesseraNodes: [],
      }),
    ),
    nodes: of.spec.validators.flatMap(({ organization, node }, index): ObservedNode[] =>
      node === undefined
        ? []
        : [
            {
              organization,
              namespace: `demo-${organization}`,
              name: node,
              declared: true,
              key: { kind: 'present', value: fixedIdentity(node) },
              volume: false,
              clusterIP: `10.96.0.${10 + index}`,
              quorumNode: quorumNode(true),
            },
          ],
    ),
    ...change,
  };
}

export function withNode(observation: Observation, name: string, change: Partial<ObservedNode>): Observation {
  return {
    ...observation,
    nodes: observation.nodes.map((node) => (node.name === name ? { ...node, ...change } : node)),
  };
}

export function withOrganization(
  observation: Observation,
  name: string,
  change: Partial<ObservedOrganization>,
): Observation {
  const changed = observation.organizations.map((organization) =>
    organization.name === name ? { ...organization, ...change } : organization,
  );
  return { ...observation, organizations: changed };
}

/** Gives the operator and every organization a real CA certificate, which the status parses. */
export function withCa(observation: Observation, pem: string): Observation {
  return {
    ...observation,
    operatorCa: { ...observation.operatorCa, caPem: pem },
    organizations: observation.organizations.map((one) => ({ ...one, ca: { kind: 'present', value: pem } })),
  };
}
