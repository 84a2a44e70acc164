import type { ChecklistReport } from '@quorum-operator/common/api/checklist-report.ts';
import type { NetworkPolicy } from '@quorum-operator/common/kube/manifests.ts';
import { evaluate } from '../../src/controllers/checklist/evaluate.ts';
import type { Observations, PodAccessObservation } from '../../src/controllers/checklist/observations.ts';
import { reportOf, storable } from '../../src/controllers/checklist/report.ts';
import { describeNetwork } from '../../src/controllers/checklist/report-network/describe.ts';
import { allowDns } from '../../src/controllers/consortium/build/allow-dns.ts';
import { allowMonitoring } from '../../src/controllers/consortium/build/allow-monitoring.ts';
import { allowedConnections } from '../../src/domain/network/allowed-connections.ts';
import { nodeAccess, nodeNetworkPolicy } from '../../src/domain/network/node-policy.ts';
import { postgresPolicySpec } from '../../src/domain/network/signer-policy.ts';
import { tesseraAccess, tesseraNetworkPolicy } from '../../src/domain/network/tessera-policy.ts';
import { podsIn, policySpec } from '../../src/domain/workload/networking/network-policy.ts';
import { NOW, passingObservations } from './testing.ts';

const operator = { namespace: 'quorum-system', monitoringNamespace: 'monitoring' };

/** A network in which every organization is a copy of alpha. */
export function networkOf(names: readonly string[]): Observations {
  const observed = passingObservations();
  const rename = (value: unknown, name: string): unknown => {
    if (typeof value === 'string') return value.replaceAll('alpha', name);
    if (Array.isArray(value)) return value.map((one) => rename(one, name));
    if (value?.constructor !== Object) return value;
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, rename(one, name)]));
  };
  const copies = <T>([first]: readonly T[]): T[] => names.map((name) => rename(first, name) as T);
  const { spec } = observed.consortium.declared;
  spec.organizations = copies(spec.organizations);
  const { organizations, nodes, tesseras, signers } = observed;
  return {
    ...observed,
    organizations: copies(organizations),
    nodes: copies(nodes),
    tesseras: copies(tesseras),
    signers: copies(signers),
  };
}

/** Adds what the operator's policies allow. With `leftover`, another policy lets charlie reach delta's node. */
export function withPolicies(observed: Observations, leftover = false): Observations {
  const consortium = observed.consortium.declared;
  for (const subject of [...observed.nodes, ...observed.tesseras, ...observed.signers]) {
    const { name, namespace, organization } = subject;
    const parent = {
      owner: subject.declared,
      name,
      namespace,
      organization,
      consortium: 'demo',
      environment: 'Development',
    } as const;
    const policy = (named: string, spec: NetworkPolicy['spec']): NetworkPolicy => ({
      ...allowDns(parent),
      metadata: { name: named, namespace },
      spec,
    });
    const apply = (component: PodAccessObservation['component'], spec: NetworkPolicy['spec']): void => {
      const rules = [8443, 9443].map((port) => ({ port, peers: [podsIn('demo-charlie')] }));
      const extra = leftover && name === 'delta-validator' ? [policy('leftover', policySpec({}, rules, []))] : [];
      const policies = [policy(name, spec), allowDns(parent), allowMonitoring(parent, 'monitoring'), ...extra];
      const allowed = allowedConnections(
        { namespace, labels: spec.podSelector?.matchLabels ?? {}, ports: [] },
        policies,
      );
      const undeclared = allowed.filter((one) => one.policy === 'leftover');
      const value = [{ namespace, pod: `${name}-0`, component, allowed, undeclared }];
      if (component === 'tessera')
        value.push({ namespace, pod: 'payloads-0', component: 'database', allowed: [], undeclared: [] });
      Object.assign(subject, { access: { at: NOW, value } });
    };
    if (subject.kind === 'HsmSigner') apply('database', postgresPolicySpec(name));
    else if (subject.kind === 'TesseraNode') {
      const access = tesseraAccess({
        tessera: subject.declared,
        operator,
        consortium,
        organizationNamespace: namespace,
        databasePort: 5432,
      });
      apply('tessera', tesseraNetworkPolicy({ ...parent, clusterDomain: 'cluster.local' }, access).spec);
    } else {
      const signer = observed.signers.find((one) => one.namespace === namespace);
      const tesseras = observed.tesseras.filter((one) => one.namespace === namespace);
      const access = nodeAccess({ node: subject.declared, operator, consortium, signer: signer?.declared }, tesseras);
      apply('node', nodeNetworkPolicy({ ...parent, role: 'Validator', signer: signer?.name }, access).spec);
    }
  }
  return observed;
}

export function storedReport(observed: Observations, rows = evaluate(observed)): ChecklistReport {
  const clusterId = '6f1d2c3a-84b7-4e59-9a10-c2d7e5b8f403';
  const network = describeNetwork(observed.consortium.declared, observed, { operator, clusterId });
  const content = storable({ ...reportOf(rows, NOW), network });
  return { apiVersion: 'quorum-operator.io/v1alpha1', kind: 'ChecklistReport', metadata: { name: 'demo' }, ...content };
}
