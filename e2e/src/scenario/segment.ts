import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { childLabels } from '@quorum-operator/operator/domain/workload/labels.ts';
import { CLIENT_NAMESPACE, CONSORTIUM } from '@quorum-operator/tools/demo/network.ts';
import { ALPHA, ALPHA_NAME, BRAVO, BRAVO_NAME, SEGMENT } from './managers.ts';
import { DATABASE_HOST } from './payload-database.ts';
import type { Prober } from './reach.ts';
import { VAULT_NAMESPACE } from './vault.ts';

/**
 * Has the Consortium prepare the namespace for an organization's transaction managers, and waits for it. It stays when the example is applied
 * again, since it cannot be taken back.
 */
export async function declareSegment(cluster: Cluster, organization: string, namespace: string): Promise<void> {
  const consortium = {
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'Consortium',
    metadata: { name: CONSORTIUM },
    spec: { organizations: [{ name: organization, transactionManagers: 'Namespace' }] },
  };
  // by a field manager of its own, so that it adds to what the example says
  await cluster.kubectl(['apply', '--server-side', '--field-manager=segment', '-f', '-'], {
    input: JSON.stringify(consortium),
  });
  await cluster.kubectl(['wait', '--for=create', `namespace/${namespace}`, '--timeout=60s']);
  await cluster.kubectl(['wait', '--for=create', 'configmap/members-ca', '-n', namespace, '--timeout=60s']);
}

/** What a manager in a namespace of its own has to do with, and what not. Names where there is one, so DNS answers as well. */
export function segmentTargets(manager: string, vault: boolean): Record<string, string> {
  const service = (name: string, port: number) => `${name}.svc.cluster.local.:${port}`;
  return {
    p2p: service(`${BRAVO_NAME}.${SEGMENT}`, 9000),
    q2t: service(`${BRAVO_NAME}.${SEGMENT}`, 9101),
    companion: `${manager}:9443`,
    p2pOfAlpha: service(`${ALPHA_NAME}.${ALPHA}`, 9000),
    q2tOfAlpha: service(`${ALPHA_NAME}.${ALPHA}`, 9101),
    database: `${DATABASE_HOST}.cluster.local.:5432`,
    ...(vault ? { vault: service(`vault.${VAULT_NAMESPACE}`, 8200) } : {}),
    ops: service(`bravo-validator.${BRAVO}`, 9443),
    peer: service(`bravo-validator-p2p.${BRAVO}`, 30303),
    api: service('kubernetes.default', 443),
  };
}

/** Who tries them. @param vault the manager's key is in a vault; else the doors of its signer open it */
export function segmentProbers(vault: boolean): Prober[] {
  const as = (organization: string, component: 'node' | 'tessera', instance: string) => {
    const program = component === 'node' ? 'goquorum' : 'tessera';
    return { labels: childLabels({ program, component, organization, instance, consortium: CONSORTIUM }) };
  };
  const source = vault ? 'vault' : 'ops';
  return [
    {
      name: 'manager',
      namespace: SEGMENT,
      ...as('bravo', 'tessera', BRAVO_NAME),
      allowed: ['p2p', 'p2pOfAlpha', 'database', source],
    },
    { name: 'own-node', namespace: BRAVO, ...as('bravo', 'node', 'bravo-member'), allowed: ['q2t', 'peer'] },
    {
      name: 'node-of-another',
      namespace: ALPHA,
      ...as('alpha', 'node', 'alpha-member'),
      allowed: ['q2tOfAlpha', 'peer'],
    },
    {
      name: 'manager-of-another',
      namespace: ALPHA,
      ...as('alpha', 'tessera', 'alpha-tessera'),
      allowed: ['p2p', 'p2pOfAlpha'],
    },
    { name: 'beside-it', namespace: SEGMENT, allowed: [] },
    // No policy holds it back: what it reaches shows that there is something to be reached.
    { name: 'client', namespace: CLIENT_NAMESPACE, allowed: ['database', 'api', ...(vault ? ['vault'] : [])] },
  ];
}
