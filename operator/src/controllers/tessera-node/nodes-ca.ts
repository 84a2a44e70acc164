import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { PodTemplateSpec, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { caState, trustBundle } from '../../domain/pki/ca.ts';
import { objectsUsingCa } from '../../domain/pki/ca-usage.ts';
import { certificatesOf, inspect } from '../../domain/pki/inspect.ts';
import { type EnsuredCertificate, ensured } from '../../domain/pki/request.ts';
import { takeRotationStep } from '../../domain/pki/rotate.ts';
import { decideRotation, type RotationView } from '../../domain/pki/rotation.ts';
import { rotationSentence } from '../../domain/pki/rotation-message.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { readSecret } from '../../domain/tessera/gather-keys.ts';
import { nodesCaName } from '../../domain/tessera/secrets.ts';
import { NODES_CA_FILE } from './build/tessera-config.ts';
import type { NodesCaReading, TesseraObservation } from './observation.ts';
import { configSecretNameOf } from './rollout/decide.ts';

// Rotation of the nodes' CA in Secret `<tessera>-nodes-ca`, by the same steps as an organization's CA (see
// `decideRotation`). Tessera trusts the new CA before it issues certificates, and the old CA until no node presents one
// of its certificates.

type ReadDeps = Pick<ControllerDeps, 'informers' | 'config' | 'now'>;

export function readNodesCa(
  deps: ReadDeps,
  secret: Secret | undefined,
  workload: Pick<TesseraObservation, 'statefulSet' | 'pods'> & { readonly organizationNamespace: string },
): NodesCaReading | undefined {
  if (!secret) return undefined;
  try {
    const state = caState(secret);
    if (!state) return { kind: 'unusable', problem: 'is missing tls.crt or tls.key' };
    const rotation: RotationView = {
      state,
      now: deps.now(),
      spreadMs: deps.config.trustSpreadSeconds * 1000,
      untrusting: state.next === undefined ? [] : untrusting(deps, state.next, workload),
      holding: state.previous === undefined ? [] : nodesUsingCa(deps, state.previous, workload.organizationNamespace),
      awaited: [],
    };
    return { kind: 'usable', rotation, untrusting: untrusting(deps, state.current, workload) };
  } catch (error) {
    return { kind: 'unusable', problem: `cannot be used: ${messageOf(error)}` };
  }
}

/** Tessera loads CAs only at startup, so each pod or template trusts what its configuration Secret holds. */
function untrusting(
  { informers }: ReadDeps,
  ca: string,
  { statefulSet, pods }: Pick<TesseraObservation, 'statefulSet' | 'pods'>,
): string[] {
  const [caCertificate] = certificatesOf(ca);
  const isMissingCa = (namespace: string | undefined, of: PodTemplateSpec | undefined) => {
    const name = configSecretNameOf(of);
    const secret = name && informers.of(SECRETS).get({ namespace, name });
    return !certificatesOf(secretText(secret || undefined, NODES_CA_FILE) ?? '').includes(caCertificate!);
  };
  const named = (kind: string, { metadata }: KubeObject) => `${kind} ${metadata.namespace}/${metadata.name}`;
  return [
    ...(statefulSet && isMissingCa(statefulSet.metadata.namespace, statefulSet.spec?.template)
      ? [named('StatefulSet', statefulSet)]
      : []),
    ...pods.filter((pod) => isMissingCa(pod.metadata.namespace, pod)).map((pod) => named('Pod', pod)),
  ];
}

/** If the nodes' namespace is not cached, assumes that some still use the previous CA, so that it stays trusted. */
function nodesUsingCa(deps: ReadDeps, previous: string, organizationNamespace: string): string[] {
  return deps.informers.isFollowing(organizationNamespace)
    ? objectsUsingCa(deps, previous, [organizationNamespace])
    : [`any nodes in namespace ${organizationNamespace}`];
}

/** Takes the next rotation step, if any. The step writes the Secret, which triggers the next reconcile. */
export async function rotateNodesCa(
  deps: Pick<ControllerDeps, 'client' | 'informers' | 'now'>,
  { tessera, nodesCa: ca }: TesseraObservation,
): Promise<void> {
  if (ca?.kind !== 'usable') return;
  const decision = decideRotation(ca.rotation);
  if (decision.kind === 'rest' || decision.kind === 'wait') return;
  const { name, namespace } = tessera.metadata;
  const secret = await readSecret(deps, namespace, nodesCaName(name));
  // The decision is valid only for the version of the Secret that was read.
  if (secret?.metadata.resourceVersion !== ca.rotation.state.version) return;
  await takeRotationStep(deps, secret!, decision, nodesCaCommonName(tessera));
}

/** X.509 allows 64 characters. The end is kept, because it names the TesseraNode. */
export function nodesCaCommonName({ metadata, spec }: TesseraObservation['tessera']): string {
  return `${spec.consortiumRef.name}/${spec.organization}/${metadata.name} nodes`.slice(-64);
}

/** Returns the CA's entry for `status.certificates`. During a rotation, its renewal time is its expiry. */
export function nodesCaCertificate(observation: TesseraObservation): EnsuredCertificate[] {
  const { tessera, nodesCa: ca } = observation;
  if (ca?.kind !== 'usable') return [];
  const { state } = ca.rotation;
  const facts = inspect(state.current);
  const decision = decideRotation(ca.rotation);
  const renewAt = decision.kind === 'rest' ? decision.at : facts.notAfter;
  return [ensured(nodesCaName(tessera.metadata.name), facts, trustBundle(state), false, renewAt)];
}

export function nodesCaRecreatedMessage({ tessera, nodesCa: ca }: TesseraObservation): string | undefined {
  if (ca?.kind !== 'usable' || ca.untrusting.length === 0) return undefined;
  const { name, namespace } = tessera.metadata;
  return `Secret ${namespace}/${nodesCaName(name)}, the CA for the nodes that use this Tessera, was deleted and recreated, or had its start date corrected. Nodes with a new certificate are rejected until a restart loads this CA in ${ca.untrusting.join(', ')}.`;
}

export function nodesCaRotationMessage({ tessera, nodesCa: ca }: TesseraObservation): string | undefined {
  if (ca?.kind !== 'usable') return undefined;
  const { name, namespace } = tessera.metadata;
  const description = `Rotating the CA for the nodes that use this Tessera (Secret ${namespace}/${nodesCaName(name)})`;
  return rotationSentence(description, decideRotation(ca.rotation));
}
