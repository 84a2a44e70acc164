import { expect, it } from 'vitest';
import { observe, postgresReading, tesseraNode } from '../../../../test/tessera-node/testing.ts';
import { tesseraStatefulSet } from '../../../controllers/tessera-node/build/stateful-set.ts';
import { parentOf, planOf, podPlanOf } from '../../../controllers/tessera-node/plan.ts';

const ofCluster = {
  topologyKey: 'kubernetes.io/hostname',
  labelSelector: { matchLabels: { 'cnpg.io/cluster': 'payloads' } },
};

function antiAffinityTerms(environment: string, database: object): readonly unknown[] {
  const digest = `@sha256:${'a'.repeat(64)}`;
  const keys = [{ name: 'default', hsmSealed: { signerRef: { name: 'alpha-signer' } } }];
  const driver = { image: `driver${digest}` };
  const tessera = tesseraNode({ environment, keys, image: `tessera${digest}`, database: { ...database, driver } });
  const authentication = { kind: 'password', key: 'password', version: '1' } as const;
  const sealed = { ...observe().keys[0]!, source: 'hsmSealed' } as const;
  const observation = observe({ tessera, keys: [sealed], database: postgresReading({ authentication }) });
  const config = { name: 'config', files: [] };
  const plan = podPlanOf(observation, planOf(observation), config, 'f');
  const { affinity = {} } = tesseraStatefulSet(parentOf(observation), plan).spec.template.spec;
  return affinity.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
}

it('outside Development, Tessera avoids the hosts of its CloudNativePG Cluster', () => {
  const cluster = { clusterRef: { name: 'payloads' } };
  expect(antiAffinityTerms('Production', cluster)).toEqual([expect.anything(), ofCluster]);
  expect(antiAffinityTerms('Development', cluster)).toEqual([]);
});

it('outside Development, Tessera avoids the hosts of an in-cluster Postgres only if its labels are declared', () => {
  const postgres = { host: 'db.data.svc', name: 't', user: 't', certificate: {} };
  const labelled = { postgres: { ...postgres, podLabels: { app: 'postgres' } } };
  const ofServer = {
    topologyKey: 'kubernetes.io/hostname',
    namespaces: ['data'],
    labelSelector: { matchLabels: { app: 'postgres' } },
  };
  expect(antiAffinityTerms('Production', labelled)).toEqual([expect.anything(), ofServer]);
  expect(antiAffinityTerms('Production', { postgres })).toHaveLength(1);
  expect(antiAffinityTerms('Development', labelled)).toEqual([]);
});

const prefersAmd64 = [
  { weight: 100, preference: { matchExpressions: [{ key: 'kubernetes.io/arch', operator: 'In', values: ['amd64'] }] } },
];

it.each([
  ['docker.io/quorumengineering/tessera:24.4.2', prefersAmd64],
  ['quorumengineering/tessera:hashicorp-24.4.2', prefersAmd64],
  [`registry.example/quorumengineering/tessera@sha256:${'a'.repeat(64)}`, prefersAmd64],
  ['registry.example/tessera:24.4.2', undefined],
  ['quorumengineering/tessera-arm64:1', undefined],
])('a Tessera pod with image %s keeps its jurisdictions and prefers %j', (image, preferred) => {
  const observation = observe({ tessera: tesseraNode({ image }) });
  const plan = podPlanOf(observation, planOf(observation), { name: 'config', files: [] }, 'f');
  const { affinity } = tesseraStatefulSet(parentOf(observation), { ...plan, regions: ['eu'] }).spec.template.spec;
  expect(affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution).toEqual(preferred);
  expect(affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms).toHaveLength(1);
});
