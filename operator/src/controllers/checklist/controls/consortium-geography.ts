import type { Reading } from '../../../domain/backup/looks.ts';
import { AGE, type Control, fail, lacking, listed, pass, read, type Verdict } from '../control.ts';
import type { MachineSeen, NodeSeen, PodSeen, Seen, SignerSeen, TesseraSeen, VolumeSeen } from '../observations.ts';
import { attestation, seenAndAttested } from './attestations.ts';
import { databasePlace } from './database-place.ts';
import { LOOK_AT_POD, verdictOfAll } from './processes.ts';
import { organizationOf } from './world.ts';

/** Checks the region labels of the hosts and volumes of every pod, and of the payload and signer databases. */
export const consortiumGeography: Control = {
  id: 'consortium.geography',
  sentence: 'Payload data stays in its legal jurisdiction.',
  enforcedBy:
    'The operator turns organizations[].jurisdictions into required node affinity and storage topology for every pod that holds data.',
  maxAgeSeconds: AGE.look,
  verify: { QuorumNode: verify, TesseraNode: verify, HsmSigner: verify },
};

const REMEDY =
  'Move the pods and their data to Kubernetes nodes and volumes whose label topology.kubernetes.io/region names an allowed region.';

function verify(subject: NodeSeen | TesseraSeen | SignerSeen, seen: Seen): Verdict | undefined {
  const allowed = organizationOf(seen, subject.organization)?.declared.jurisdictions ?? [];
  if (allowed.length === 0) {
    return lacking(
      'declarations',
      'no jurisdiction is declared for the organization',
      'Set organizations[].jurisdictions to the regions where the data of the organization may be kept.',
    );
  }
  const kubeNodes = read(
    seen.cluster.kubeNodes,
    'the Kubernetes nodes',
    'The operator cannot list Kubernetes nodes. Check its log.',
  );
  if (!kubeNodes.known) return kubeNodes.verdict;
  const look = (pod: Placed) => inside(pod, kubeNodes, allowed);
  if (subject.kind === 'QuorumNode') return look(subject);
  const pods = subject.kind === 'HsmSigner' ? verifySigner(subject, look) : verdictOfAll(subject.pods, look);
  const data = databasePlace(subject);
  if (data.kind === 'own' || (pods !== undefined && pods.verdict !== 'Pass')) return pods;
  if (data.kind === 'unseen') return data.verdict;
  if (data.kind === 'seen') {
    const places = data.pods.flatMap((one) => placesOf(one, kubeNodes.value));
    const database = verdictOn(places, allowed, data.at);
    if (database.verdict !== 'Pass' || pods === undefined) return database;
    return pass(pods.reason, `${pods.evidence}; ${database.evidence}`, pods.observedAt!, data.at);
  }
  const what = subject.kind === 'HsmSigner' ? 'user data' : 'payloads';
  const asks = `that the database ${data.host} keeps ${what} in ${listed(allowed)}`;
  const said = attestation(seen, 'consortium.geography', subject.organization, asks);
  return pods === undefined ? said : seenAndAttested(pods, said);
}

/**
 * Checks a signer's own pods, if any: with placement Sidecar its gateways are in node pods. Its database stores users,
 * transactions with their private arguments, and the audit log.
 */
function verifySigner(
  { declared, gateways, databasePod, databaseVolumes }: SignerSeen,
  look: (pod: Placed) => Verdict,
): Verdict | undefined {
  const { placement, database } = declared.spec;
  const pods: (Placed & { readonly name: string })[] = [
    ...(placement === 'Deployment' ? gateways : []),
    ...(database.provision === undefined ? [] : [{ name: 'database', pod: databasePod, volumes: databaseVolumes }]),
  ];
  return pods.length === 0 ? undefined : verdictOfAll(pods, look);
}

/** A pod and its volumes, if any. */
interface Placed {
  readonly pod?: Reading<PodSeen> | undefined;
  readonly volumes?: Reading<readonly VolumeSeen[]> | undefined;
}

/** Checks that a pod and its volumes are in the allowed regions. */
function inside(
  { pod: podReading, volumes: volumesReading }: Placed,
  kubeNodes: { readonly value: readonly MachineSeen[]; readonly at: Date },
  allowed: readonly string[],
): Verdict {
  const pod = read(podReading, 'the pod', LOOK_AT_POD);
  if (!pod.known) return pod.verdict;
  if (pod.value.kubeNode === undefined) return fail('the pod is not scheduled', LOOK_AT_POD, '', pod.at);
  const volumes =
    pod.value.claims.length === 0
      ? { known: true as const, value: [], at: pod.at }
      : read(volumesReading, 'the volumes', 'Check the PersistentVolumeClaims of the pod.');
  if (!volumes.known) return volumes.verdict;
  const places = placesOf({ pod: pod.value, volumes: volumes.value }, kubeNodes.value);
  return verdictOn(places, allowed, pod.at, kubeNodes.at, volumes.at);
}

interface Place {
  readonly what: string;
  readonly regions: readonly (string | undefined)[];
}

function verdictOn(places: readonly Place[], allowed: readonly string[], ...times: readonly Date[]): Verdict {
  const evidence = listed(
    places.map(({ what, regions }) => `${what}: ${regions.map((one) => one ?? 'no region').join(', ')}`),
  );
  const wrong = places.filter(({ regions }) => regions.some((one) => one === undefined || !allowed.includes(one)));
  if (wrong.length === 0) return pass(`everything is in ${listed(allowed)}`, evidence, ...times);
  const unknown = wrong.every(({ regions }) => regions.every((one) => one === undefined));
  const reason = unknown
    ? 'the region of the Kubernetes node or volume is not known'
    : 'data is outside the jurisdiction';
  return fail(reason, REMEDY, evidence, ...times);
}

/** Returns the regions of a pod's Kubernetes node and volumes. An unscheduled pod can still have volumes. */
function placesOf(
  { pod, volumes }: { readonly pod: PodSeen; readonly volumes: readonly VolumeSeen[] },
  kubeNodes: readonly MachineSeen[],
): Place[] {
  const region = (name: string) => kubeNodes.find((one) => one.name === name)?.region;
  const regionsOf = ({ regions, kubeNodes: on, zones = [] }: VolumeSeen) => {
    if (regions.length > 0) return regions;
    // A local volume has the region of its host. A zonal volume has the regions of the zone's hosts.
    const found = on.length > 0 ? on.map(region) : zones.flatMap((zone) => inZone(zone, kubeNodes));
    return found.length > 0 ? found : [undefined];
  };
  return [
    ...(pod.kubeNode === undefined
      ? []
      : [{ what: `Kubernetes node ${pod.kubeNode} of pod ${pod.name}`, regions: [region(pod.kubeNode)] }]),
    ...volumes.map((volume) => ({ what: `volume of claim ${volume.claim}`, regions: regionsOf(volume) })),
  ];
}

/** Returns the regions of a zone's hosts. There are several if regions reuse a zone name. */
function inZone(zone: string, kubeNodes: readonly MachineSeen[]): (string | undefined)[] {
  const there = kubeNodes.filter((one) => one.zone === zone);
  return there.length === 0 ? [undefined] : [...new Set(there.map(({ region }) => region))];
}
