/** Compares the hosted nodes with the chain's validator set. */
import type { Consortium, ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { declaresValidators } from '@quorum-operator/common/api/validator-selection.ts';
import { isUndeclaredValidator, readyCounts } from '@quorum-operator/common/api/validator-set.ts';
import { identityOf, type Observation, type ObservedNode } from './observation.ts';

/** The stored set is kept until a node has been queried again. */
export function validatorSet({ consortium, votes }: Observation): ConsortiumStatus['validatorSet'] {
  return votes?.set?.slice(0, 1024) ?? consortium.status?.validatorSet;
}

/** Lowercase address of a hosted node. A recorded address comes first, because the key may have been lost or swapped. */
function addressOf({ status }: Consortium, node: ObservedNode): string | undefined {
  const record = status?.validators?.find((one) => one.organization === node.organization && one.node === node.name);
  return (record?.address ?? node.quorumNode?.status?.address ?? identityOf(node)?.address)?.toLowerCase();
}

/** Splits the network by the chain's validator set, or by the declared set until a node has reported the chain's. */
export function rolesOnChain(observation: Observation): {
  readonly validators: readonly ObservedNode[];
  /** Declared validators that are not in the set. */
  readonly joining: readonly ObservedNode[];
  readonly members: readonly ObservedNode[];
  /** Number of validators that are not hosted nodes. */
  readonly elsewhere: number;
} {
  const { consortium, nodes } = observation;
  const set = validatorSet(observation);
  const validators = nodes.filter((node) => set?.includes(addressOf(consortium, node) ?? '') ?? node.declared);
  const others = nodes.filter((node) => !validators.includes(node));
  const remote = consortium.spec.validators.filter(({ node }) => node === undefined);
  return {
    validators,
    joining: others.filter(({ declared }) => declared),
    members: others.filter(({ declared }) => !declared),
    elsewhere: set ? Math.max(0, set.length - validators.length) : remote.length,
  };
}

function undeclaredValidators(observation: Observation): ObservedNode[] {
  const network = { spec: observation.consortium.spec, status: { validatorSet: validatorSet(observation) } };
  return observation.nodes.filter(
    ({ declared, quorumNode }) => !declared && quorumNode && isUndeclaredValidator(network, quorumNode),
  );
}

/** Describes the hosted validators that `spec.validators` omits, with the remedy. No vote removes them. */
export function undeclaredMessage(observation: Observation): string | undefined {
  const nodes = undeclaredValidators(observation);
  if (nodes.length === 0) return undefined;
  const names = nodes.map(({ namespace, name }) => `${namespace}/${name}`).join(', ');
  const entries = nodes.map(({ organization, name }) => `{organization: ${organization}, node: ${name}}`).join(', ');
  return `spec.validators omits QuorumNode ${names}, which the chain counts in its validator set. Removing an entry starts no vote. Add ${entries} to spec.validators, or delete the QuorumNode to remove the validator.`;
}

export function summary(observation: Observation): string {
  const { spec, status } = observation.consortium;
  if (status?.hibernation?.phase === 'Stopped') return `${spec.organizations.length} organizations, hibernated`;
  const { validators, joining, members, elsewhere } = rolesOnChain(observation);
  const undeclared = undeclaredValidators(observation).length;
  return [
    `${spec.organizations.length} organizations`,
    validators.length > 0 || (declaresValidators(spec) && elsewhere === 0)
      ? `${readiness(validators, 'validators')}${elsewhere > 0 ? ` and ${elsewhere} elsewhere` : ''}`
      : `${elsewhere > 0 ? `${elsewhere} ` : ''}validators elsewhere`,
    ...(undeclared > 0 ? [`${undeclared} undeclared`] : []),
    ...(joining.length > 0 ? [`${joining.length} declared but not in the set`] : []),
    ...(members.length > 0 ? [readiness(members, 'members')] : []),
  ].join(', ');
}

function readiness(nodes: readonly ObservedNode[], noun: string): string {
  const { ready, unknown } = readyCounts(nodes.map(({ quorumNode }) => quorumNode));
  if (unknown > 0 && unknown === nodes.length) return `state of ${unknown} ${noun} unknown`;
  return `${ready}/${nodes.length} ${noun} ready${unknown > 0 ? ` (${unknown} unknown)` : ''}`;
}
