import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { authorityState, trustBundle } from '../../domain/pki/authority.ts';
import { holding } from '../../domain/pki/holding.ts';
import { certificatesOf, inspect } from '../../domain/pki/inspect.ts';
import { type EnsuredCertificate, ensured } from '../../domain/pki/request.ts';
import { takeRotationStep } from '../../domain/pki/rotate.ts';
import { decideRotation, type RotationView } from '../../domain/pki/rotation.ts';
import { rotationSentence } from '../../domain/pki/rotation-message.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { readSecret } from '../../domain/tessera/gather-keys.ts';
import { nodesAuthorityName } from '../../domain/tessera/secrets.ts';
import { NODES_AUTHORITY_FILE } from './build/tessera-config.ts';
import type { NodesAuthorityReading, TesseraObservation } from './observation.ts';
import { configurationOf } from './rollout.ts';

// The authority of the organization's nodes, Secret `<tessera>-nodes-ca`, is replaced as the organizations' are (see decideRotation): this manager trusts the
// new one before it issues, and the old one until no node shows a certificate of it.

type ReadDeps = Pick<ControllerDeps, 'informers' | 'config' | 'now'>;

/** What the Secret holds, and how far its replacement is; undefined where it does not exist. */
export function readNodesAuthority(
  deps: ReadDeps,
  secret: KubeObject | undefined,
  manager: Pick<TesseraObservation, 'statefulSet' | 'pods'> & { readonly home: string },
): NodesAuthorityReading | undefined {
  if (!secret) return undefined;
  try {
    const state = authorityState(secret);
    if (!state) return { kind: 'unusable', problem: 'is missing tls.crt or tls.key' };
    const rotation: RotationView = {
      state,
      now: deps.now(),
      spreadMs: deps.config.trustSpreadSeconds * 1000,
      untrusting: state.next === undefined ? [] : untrusting(deps, state.next, manager),
      holding: state.previous === undefined ? [] : showing(deps, state.previous, manager.home),
      awaited: [],
    };
    return { kind: 'usable', rotation, untrusting: untrusting(deps, state.current, manager) };
  } catch (error) {
    return { kind: 'unusable', problem: `cannot be used: ${error instanceof Error ? error.message : String(error)}` };
  }
}

/** Tessera reads whom it trusts at its start: a pod trusts what its configuration holds, and the next pod what the template's does. */
function untrusting(
  { informers }: ReadDeps,
  authority: string,
  { statefulSet, pods }: Pick<TesseraObservation, 'statefulSet' | 'pods'>,
): string[] {
  const [wanted] = certificatesOf(authority);
  const lacks = (namespace: string | undefined, of: KubeObject | undefined) => {
    const name = configurationOf(of);
    const secret = name && informers.of<KubeObject>(SECRETS).get({ namespace: namespace!, name });
    return !certificatesOf(secretText(secret || undefined, NODES_AUTHORITY_FILE) ?? '').includes(wanted!);
  };
  const named = (kind: string, { metadata }: KubeObject) => `${kind} ${metadata.namespace}/${metadata.name}`;
  return [
    ...(statefulSet && lacks(statefulSet.metadata.namespace, statefulSet.spec?.template)
      ? [named('StatefulSet', statefulSet)]
      : []),
    ...pods.filter((pod) => lacks(pod.metadata.namespace, pod)).map((pod) => named('Pod', pod)),
  ];
}

/** Nodes that show a certificate of the authority still. What is in no cache is not known, so the authority stays trusted. */
function showing(deps: ReadDeps, previous: string, home: string): string[] {
  return deps.informers.isFollowing(home) ? holding(deps, previous, [home]) : [`any nodes in namespace ${home}`];
}

/** Takes the next step of its replacement, if there is one: a write to the Secret, which leads to the next reconcile. */
export async function rotateNodesAuthority(
  deps: Pick<ControllerDeps, 'client' | 'informers' | 'now'>,
  { tessera, nodesAuthority: authority }: TesseraObservation,
): Promise<void> {
  if (authority?.kind !== 'usable') return;
  const decision = decideRotation(authority.rotation);
  if (decision.kind === 'rest' || decision.kind === 'wait') return;
  const { name, namespace } = tessera.metadata;
  const secret = await readSecret(deps, namespace!, nodesAuthorityName(name));
  // What was decided rests on this version of the Secret and on no other.
  if (secret?.metadata.resourceVersion !== authority.rotation.state.version) return;
  await takeRotationStep(deps, secret!, decision, nodesAuthorityTitle(tessera));
}

/** Its common name. */
export function nodesAuthorityTitle({ metadata, spec }: TesseraObservation['tessera']): string {
  return `${spec.consortiumRef.name}/${spec.organization}/${metadata.name} nodes`;
}

/** What is told of it beside the certificates. While it is being replaced, that has time until its end. */
export function nodesAuthorityCertificate(observation: TesseraObservation): EnsuredCertificate[] {
  const { tessera, nodesAuthority: authority } = observation;
  if (authority?.kind !== 'usable') return [];
  const { state } = authority.rotation;
  const facts = inspect(state.current);
  const decision = decideRotation(authority.rotation);
  const renewAt = decision.kind === 'rest' ? decision.at : facts.notAfter;
  return [ensured(nodesAuthorityName(tessera.metadata.name), facts, trustBundle(state), false, renewAt)];
}

/** Says that its Secret was deleted, until every pod trusts the one that was made instead. */
export function nodesAuthorityMadeAnew({ tessera, nodesAuthority: authority }: TesseraObservation): string | undefined {
  if (authority?.kind !== 'usable' || authority.untrusting.length === 0) return undefined;
  const { name, namespace } = tessera.metadata;
  return `Secret ${namespace}/${nodesAuthorityName(name)}, the CA for the nodes that use this Tessera, was deleted and recreated, or had its start date corrected. Nodes with a new certificate are rejected until a restart loads this CA in ${authority.untrusting.join(', ')}.`;
}

/** Whom its replacement waits for, in words; undefined while there is none. */
export function nodesAuthorityRotation({ tessera, nodesAuthority: authority }: TesseraObservation): string | undefined {
  if (authority?.kind !== 'usable') return undefined;
  const { name, namespace } = tessera.metadata;
  const what = `Rotating the CA for the nodes that use this Tessera (Secret ${namespace}/${nodesAuthorityName(name)})`;
  return rotationSentence(what, decideRotation(authority.rotation));
}
