import { DEFAULT_REPLICAS, type HsmSigner, type HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import { hostedNamespaces } from '@quorum-operator/common/api/membership.ts';
import type { Deployment } from '@quorum-operator/common/kube/manifests.ts';
import { isProvisional } from '../../../domain/consensus/genesis-use.ts';
import { issuerFinding } from '../../../domain/gateway/issuer-status.ts';
import type { Finding } from '../../../domain/reasons/hsm-signer.ts';
import { reasons } from '../../../domain/reasons/hsm-signer.ts';
import { crashOf } from '../../../domain/workload/pod-status/crash.ts';
import { podIsReady, podProblem } from '../../../domain/workload/pod-status/pod.ts';
import type { NewCondition, Verdict } from '../../../runtime/conditions.ts';
import { waiting } from '../../../runtime/finding.ts';
import type { SignerObservation } from '../observation.ts';

export function podFindings({ signer, consortium, prepared, pods }: SignerObservation): Finding[] {
  if (signer.spec.placement !== 'Deployment' || !consortium || !prepared) return [];
  if (!pods?.genesis) {
    return [
      waiting(
        'pods',
        reasons.GenesisNotReady,
        `The genesis of Consortium ${consortium.metadata.name} is not ready yet. See the conditions of the Consortium.`,
      ),
    ];
  }
  // Accounts are bound to the genesis at the first start, so it must be the network's, and final.
  if ((consortium.status?.genesis?.sha256 ?? pods.genesis.sha256) !== pods.genesis.sha256) {
    return [
      waiting(
        'pods',
        reasons.GenesisNotReady,
        `ConfigMap ${pods.genesis.configMap} does not hold the genesis of Consortium ${consortium.metadata.name}. Ask the provider to replace it (docs/runbooks/GenesisConflict.md).`,
      ),
    ];
  }
  if (isProvisional(consortium) && !pods.deployment) {
    return [
      waiting(
        'pods',
        reasons.GenesisNotReady,
        `No node has started on the imported genesis of Consortium ${consortium.metadata.name}. The signer starts after the first node.`,
      ),
    ];
  }
  const finding = issuerFinding(pods.issuers);
  return finding ? [{ ...finding, blocks: 'pods' }] : [];
}

/** The pods' configuration is built from the token and accounts in the status. */
export function canCreatePods(signer: HsmSigner): boolean {
  return signer.status?.token !== undefined && (signer.status.accounts ?? []).length > 0;
}

/** Names the side that is missing if the pods have no node to call. */
export function nodesVerdict({ signer: { spec }, consortium, pods, gateways }: SignerObservation): Verdict | undefined {
  if (pods === undefined) return undefined;
  const host = spec.host?.organization;
  if (pods.gateways.length > 0) {
    // A tenant's pods stay ready without a node.
    const cutOff = host && gateways?.find(({ nodeError }) => nodeError !== undefined);
    if (!cutOff) return undefined;
    const message = `No node of host ${host} responds to pod ${cutOff.node}: ${cutOff.nodeError}. If this lasts, ask the host to check its nodes.`;
    return { kind: 'progressing', reason: reasons.HostNotServing, message };
  }
  if (host === undefined) {
    const message = `Organization ${spec.organization} has no active QuorumNode, and the signer names no host. Create a QuorumNode, or set spec.host.organization.`;
    return { kind: 'progressing', reason: reasons.NoNode, message };
  }
  const [node] = pods.hostNodes ?? [];
  const message = !hostedNamespaces(consortium).has(host)
    ? `${host} is not a hosted organization of Consortium ${spec.consortiumRef.name}. Correct spec.host.organization.`
    : node === undefined
      ? `No QuorumNode of host ${host} lists ${spec.organization} in spec.tenants.organizations. Ask the host to add it.`
      : `QuorumNode ${node.metadata.namespace}/${node.metadata.name} lists ${spec.organization}, but serves no tenant. Ask the host to check its conditions.`;
  return { kind: 'progressing', reason: reasons.HostNotServing, message };
}

/** Returns undefined if all pods are ready and current, or if placement is not Deployment. */
export function podsVerdict({ signer, pods }: SignerObservation): Verdict | undefined {
  if (signer.spec.placement !== 'Deployment') return undefined;
  const { wanted, ready, settled } = counts(signer, pods?.deployment);
  if (ready > 0 && settled && !pods?.changing) return undefined;
  const [problem] = (pods?.pods ?? [])
    .filter((pod) => !podIsReady(pod) && !pod.metadata.deletionTimestamp)
    .flatMap((pod) => {
      const crash = crashOf(pod);
      const found = podProblem(pod) ?? (crash?.repeats ? crash : undefined);
      return found ? [`Pod ${pod.metadata.name}: ${found.message}`] : [];
    })
    .sort();
  if (problem) return { kind: 'failing', reason: reasons.SignersFailing, message: problem };
  const message = `${ready} of ${wanted} signer pods are ready.`;
  return { kind: 'progressing', reason: reasons.SignersStarting, message };
}

export function replicaStatus({ pods }: SignerObservation): Pick<HsmSignerStatus, 'replicas' | 'readyReplicas'> {
  if (!pods?.deployment) return {};
  const { replicas = 0, readyReplicas = 0 } = pods.deployment.status ?? {};
  return { replicas, readyReplicas };
}

function counts(
  signer: HsmSigner,
  deployment: Deployment | undefined,
): { wanted: number; ready: number; settled: boolean } {
  const replicas = signer.spec.replicas ?? DEFAULT_REPLICAS;
  const status = deployment?.status ?? {};
  const ready = status.readyReplicas ?? 0;
  const settled =
    (status.observedGeneration ?? 0) >= (deployment?.metadata.generation ?? 1) &&
    (status.updatedReplicas ?? 0) >= replicas &&
    ready >= replicas;
  return { wanted: replicas, ready, settled };
}

export function podsCondition(observation: SignerObservation): Omit<NewCondition, 'observedGeneration'>[] {
  const { signer, pods } = observation;
  if (signer.spec.placement !== 'Deployment') return [];
  const problem = nodesVerdict(observation) ?? podsVerdict(observation);
  if (problem) {
    return [{ type: 'SignersReady', status: 'False', reason: problem.reason!, message: problem.message }];
  }
  const { ready } = counts(signer, pods?.deployment);
  return [
    {
      type: 'SignersReady',
      status: 'True',
      reason: reasons.SignersServing,
      message: `${ready} signer ${ready === 1 ? 'pod is' : 'pods are'} ready.`,
    },
  ];
}
