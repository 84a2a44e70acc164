import type { Reading } from '../../../domain/backup/destination-checks.ts';
import {
  type Control,
  fail,
  failUnmetRequirement,
  MAX_AGE,
  notApplicable,
  pass,
  pending,
  read,
  type Verdict,
} from '../control.ts';
import type { NodeObservation, Observations, PodObservation } from '../observations.ts';
import { attestation, observedAndAttested } from './attestations.ts';
import { databaseLocation } from './database-location.ts';
import { tesseraOf } from './lookups.ts';
import { CHECK_POD_REMEDY } from './processes.ts';

export const hostIsolation: Control = {
  id: 'host.isolation',
  sentence: "The GoQuorum client, Tessera and Tessera's database run on separate hosts.",
  enforcedBy: 'The pods have required anti-affinity. Only environment Development relaxes it.',
  notObserved:
    "Kubernetes nodes that are virtual machines on one physical host. Other QuorumNodes on Tessera's host. Whether the pods in database.postgres.podLabels store the data, or are only a connection pool.",
  maxAgeSeconds: MAX_AGE.observation,
  verify: { QuorumNode: verify },
};

interface Placement {
  readonly part: string;
  readonly pod: string;
  readonly kubeNode: string | undefined;
  readonly at: Date;
}

function verify(node: NodeObservation, observed: Observations): Verdict {
  const tessera = tesseraOf(observed, node);
  const signer = observed.signers.find(
    ({ name, namespace }) => namespace === node.namespace && name === node.declared.spec.signerRef?.name,
  );
  const others: [string, Reading<PodObservation> | undefined][] = [];
  for (const { pod } of tessera?.pods ?? []) others.push([`TesseraNode ${tessera!.name}`, pod]);
  if (signer?.declared.spec.database.provision !== undefined)
    others.push([`database of ${signer.name}`, signer.databasePod]);
  if (node.declared.spec.tesseraRef !== undefined && tessera === undefined) {
    return fail('its TesseraNode does not exist', 'Create the TesseraNode that spec.tesseraRef names.');
  }
  if (others.length === 0) return notApplicable('it has neither Tessera nor a database that the operator runs');
  if (tessera?.declared.spec.database.embedded !== undefined) {
    return failUnmetRequirement(
      'spread',
      'Tessera uses an embedded database, on its own host',
      'Move its payloads to a TesseraNode with database.postgres (docs/import-tessera.md). An empty database has none of them.',
    );
  }
  const placements: Placement[] = [];
  const unobservedPods = [node.pod, ...others.map(([, pod]) => pod)]
    .filter((pod) => pod === undefined || 'error' in pod || pod.value.kubeNode === undefined)
    .map((pod) => ({ pod }));
  for (const [part, reading] of [['geth', node.pod] as const, ...others]) {
    const pod = read(
      reading,
      `the Kubernetes node of ${part === 'geth' ? 'the pod' : `the ${part}`}`,
      CHECK_POD_REMEDY,
    );
    if (!pod.known) return { ...pod.verdict, unobservedPods };
    placements.push({ part, pod: pod.value.name, kubeNode: pod.value.kubeNode, at: pod.at });
  }
  const payloads = tessera && databaseLocation(tessera);
  if (payloads?.kind === 'unseen') return payloads.verdict;
  if (payloads?.kind === 'seen') {
    const placed = payloads.pods.filter(({ pod }) => pod.kubeNode !== undefined);
    const part = `database of ${tessera!.name}`;
    placements.push(...placed.map(({ pod }) => ({ part, pod: pod.name, kubeNode: pod.kubeNode, at: payloads.at })));
  }
  const verdict = onSeparateHosts(placements);
  if (verdict.unknown) return { ...verdict, unobservedPods };
  if (verdict.verdict !== 'Pass' || payloads?.kind !== 'elsewhere') return verdict;
  const claim = `that the database ${payloads.host} runs on separate hosts`;
  return observedAndAttested(verdict, attestation(observed, 'host.isolation', node.organization, claim));
}

/** Pods of the same component may share a Kubernetes node. */
function onSeparateHosts(placements: readonly Placement[]): Verdict {
  const times = placements.map(({ at }) => at);
  const evidence = placements
    .map(({ part, pod, kubeNode }) => `${part} (${pod}) on ${kubeNode ?? 'no Kubernetes node'}`)
    .join(', ');
  if (placements.some(({ kubeNode }) => kubeNode === undefined))
    return pending('a pod has not been scheduled yet', CHECK_POD_REMEDY, evidence, ...times);
  const byKubeNode = Map.groupBy(placements, ({ kubeNode }) => kubeNode);
  if ([...byKubeNode.values()].some((here) => new Set(here.map(({ part }) => part)).size > 1)) {
    return failUnmetRequirement(
      'spread',
      'geth, Tessera or a database share a Kubernetes node',
      'Use environment Production with enough Kubernetes nodes. Set pod anti-affinity on external database pods.',
      evidence,
      ...times,
    );
  }
  return pass('geth, Tessera and the databases run on separate Kubernetes nodes', evidence, ...times);
}
