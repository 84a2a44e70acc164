import { GATEWAY } from '@quorum-operator/common/base/names.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { GATEWAY_CONFIG_LABEL } from '../../domain/gateway/config.ts';
import { applyExposure } from '../../domain/gateway-exposure/apply.ts';
import { withExposure } from '../../domain/gateway-exposure/status.ts';
import { CaMissingError } from '../../domain/pki/certificate.ts';
import { reasons } from '../../domain/reasons/quorum-node.ts';
import { removeOldConfigurations } from '../../domain/workload/children/config-garbage.ts';
import { nodeLabels } from '../../domain/workload/children/node-parent.ts';
import { refreshConfigMap } from '../../domain/workload/pod-status/annotate-pod.ts';
import { waiting } from '../../runtime/finding.ts';
import type { Rejections } from '../../runtime/rejections.ts';
import {
  applyBaseResources,
  applyPeers,
  applyWorkload,
  createNodeKey,
  ensureCertificates,
  removeOldCertificates,
} from './children.ts';
import type { Finding } from './decide.ts';
import { type NodeObservation, orphansChildren } from './observation.ts';
import { parentOf } from './plan.ts';
import { matchesRemnants, recordAddress, recordPrivateState } from './retention.ts';

type ApplyDeps = ControllerDeps & { readonly rejections: Rejections };

/** An observation and its findings. Applying the children adds the certificates and StatefulSet that were written. */
export interface Assessment {
  readonly observation: NodeObservation;
  readonly findings: readonly Finding[];
}

/**
 * Applies the children that no finding blocks.
 * @param rolledBack whether the StatefulSet keeps the template to which it was rolled back
 */
export async function applyChildren(deps: ApplyDeps, before: Assessment, rolledBack: boolean): Promise<Assessment> {
  if (before.findings.some(({ blocks }) => blocks === 'children')) return before;
  const { rejections } = deps;
  const keepsTemplate = (assessment: Assessment): boolean =>
    rolledBack || rejections.interrupted || blocksTemplate(assessment);

  await rejections.attempt(() => applyBaseResources(deps, before.observation));
  const certified = await withCertificates(
    deps,
    before,
    keepsTemplate(before) || before.observation.kept !== undefined,
  );
  const { findings } = certified;
  const exposure = await applyExposure(deps, before.observation.node, nodeLabels(parentOf(before.observation)));
  const observation = withExposure(certified.observation, exposure);
  const peersHash = await rejections.attempt(() => applyPeers(deps, observation));
  if (peersHash) await refreshConfigMap(deps, observation.pod!, 'peers', peersHash);
  await rejections.attempt(() => recordAddress(deps, observation));
  await rejections.attempt(() => recordPrivateState(deps, observation));
  if (keepsTemplate(certified)) return { observation, findings };
  const statefulSet = await rejections.attempt(() => applyWorkload(deps, observation));
  return { observation: statefulSet ? { ...observation, statefulSet } : observation, findings };
}

function blocksTemplate({ observation, findings }: Assessment): boolean {
  // A new template would mount a new configuration Secret, which is deleted with the node.
  if (orphansChildren(observation)) return true;
  return findings.some(({ blocks }) => blocks === 'template' || (blocks === 'start' && !observation.statefulSet));
}

/** Returns the identity if a key was created. */
export async function applyNodeKey(deps: ApplyDeps, before: Assessment): Promise<NodeObservation['identity']> {
  if (before.findings.some(({ blocks }) => blocks === 'children') || matchesRemnants(before.observation))
    return undefined;
  return deps.rejections.attempt(() => createNodeKey(deps, before.observation));
}

async function withCertificates(
  deps: ApplyDeps,
  { observation, findings }: Assessment,
  keepsTemplate: boolean,
): Promise<Assessment> {
  try {
    const certificates = await deps.rejections.attempt(() => ensureCertificates(deps, observation, keepsTemplate));
    return { observation: { ...observation, certificates }, findings };
  } catch (error) {
    if (!(error instanceof CaMissingError)) throw error;
    return {
      observation: { ...observation, certificateProblem: error.message },
      findings: [...findings, waiting('template', reasons.CertificateNotReady, `${error.message}.`)],
    };
  }
}

export async function removeUnused(deps: ControllerDeps, observation: NodeObservation): Promise<void> {
  const { name, namespace } = observation.node.metadata;
  await removeOldConfigurations(deps, {
    namespace,
    name,
    label: GATEWAY_CONFIG_LABEL,
    value: GATEWAY,
  });
  await removeOldCertificates(deps, observation);
}
