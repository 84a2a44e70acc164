import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { childLabels } from '@quorum-operator/operator/domain/workload/children/labels.ts';
import { CLIENT_NAMESPACE, CONSORTIUM } from '@quorum-operator/tools/demo/network.ts';
import { DATABASE_HOST } from './payload-database.ts';
import type { Prober } from './reach.ts';
import { ALPHA, ALPHA_NAME, BRAVO, BRAVO_NAME, SEGMENT } from './tessera-nodes.ts';
import { VAULT_NAMESPACE } from './vault.ts';

/** Gives an organization's Tesseras their own namespace. This is irreversible, and survives reapplying the example. */
export async function declareSegment(cluster: Cluster, organization: string, namespace: string): Promise<void> {
  const consortium = {
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'Consortium',
    metadata: { name: CONSORTIUM },
    spec: { organizations: [{ name: organization, transactionManagers: 'Namespace' }] },
  };
  // A separate field manager adds to the example's fields instead of replacing them.
  await cluster.kubectl(['apply', '--server-side', '--field-manager=segment', '-f', '-'], {
    input: JSON.stringify(consortium),
  });
  await cluster.kubectl(['wait', '--for=create', `namespace/${namespace}`, '--timeout=60s']);
  await cluster.kubectl(['wait', '--for=create', 'configmap/members-ca', '-n', namespace, '--timeout=60s']);
}

/** Uses DNS names where possible, which also tests DNS. */
export function segmentTargets(tesseraIp: string, vault: boolean): Record<string, string> {
  const service = (name: string, port: number) => `${name}.svc.cluster.local.:${port}`;
  return {
    p2p: service(`${BRAVO_NAME}.${SEGMENT}`, 9000),
    q2t: service(`${BRAVO_NAME}.${SEGMENT}`, 9101),
    tesseraSidecar: `${tesseraIp}:9443`,
    p2pOfAlpha: service(`${ALPHA_NAME}.${ALPHA}`, 9000),
    q2tOfAlpha: service(`${ALPHA_NAME}.${ALPHA}`, 9101),
    database: `${DATABASE_HOST}.cluster.local.:5432`,
    ...(vault ? { vault: service(`vault.${VAULT_NAMESPACE}`, 8200) } : {}),
    ops: service(`bravo-validator.${BRAVO}`, 9443),
    peer: service(`bravo-validator-p2p.${BRAVO}`, 30303),
    api: service('kubernetes.default', 443),
  };
}

/** Without `vault`, the signer's gateways unseal Tessera's key. */
export function segmentProbers(vault: boolean): Prober[] {
  const labelsFor = (organization: string, component: 'node' | 'tessera', instance: string) => {
    const program = component === 'node' ? 'goquorum' : 'tessera';
    return { labels: childLabels({ program, component, organization, instance, consortium: CONSORTIUM }) };
  };
  const source = vault ? 'vault' : 'ops';
  return [
    {
      name: 'tessera',
      namespace: SEGMENT,
      ...labelsFor('bravo', 'tessera', BRAVO_NAME),
      allowed: ['p2p', 'p2pOfAlpha', 'database', source],
    },
    { name: 'own-node', namespace: BRAVO, ...labelsFor('bravo', 'node', 'bravo-member'), allowed: ['q2t', 'peer'] },
    {
      name: 'node-of-another',
      namespace: ALPHA,
      ...labelsFor('alpha', 'node', 'alpha-member'),
      allowed: ['q2tOfAlpha', 'peer'],
    },
    {
      name: 'tessera-of-another',
      namespace: ALPHA,
      ...labelsFor('alpha', 'tessera', 'alpha-tessera'),
      allowed: ['p2p', 'p2pOfAlpha'],
    },
    { name: 'beside-it', namespace: SEGMENT, allowed: [] },
    // No NetworkPolicy restricts this pod, so it proves that the targets are reachable.
    { name: 'client', namespace: CLIENT_NAMESPACE, allowed: ['database', 'api', ...(vault ? ['vault'] : [])] },
  ];
}
