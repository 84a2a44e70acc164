import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { HIBERNATED, hibernationMessage } from '@quorum-operator/common/api/hibernation.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { acceptedBy } from '@quorum-operator/common/api/standing.ts';
import {
  isDeclared,
  isEntryOf,
  isInValidatorSet,
  isUndeclaredValidator,
  validatorCount,
} from '@quorum-operator/common/api/validator-set.ts';
import { faultTolerance, quorumSize } from '@quorum-operator/common/ethereum/quorum.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { explainMissingPermission } from '../base/errors.ts';
import { clusterOptions, outputOption, withCluster } from '../base/options.ts';
import { printableJson } from '../base/printable.ts';
import { count, oneLine, table } from '../base/table.ts';
import { readFreshness, renderFreshness } from '../cluster/freshness.ts';
import { namespaceOptions, namespacesOf, noneFound, organizationsIn } from '../cluster/namespaces.ts';
import { type NetworkState, readNetwork, selectNetwork } from '../cluster/read.ts';
import { countSealing, isSealing } from '../status/chain.ts';
import { conditionOf, qualifiedName } from '../status/conditions.ts';

const UNDECLARED =
  'ValidatorUndeclared: Add the node to spec.validators, or delete its QuorumNode to remove the validator.';

/** A validator that is declared, in the set, or both. Unknown fields, as for remote nodes, are undefined. */
export interface ValidatorRow {
  readonly consortium: string;
  /** Empty for a validator that only the chain knows. */
  readonly organization: string;
  /** `namespace/name` of a node in this cluster. */
  readonly node?: string | undefined;
  readonly address?: string | undefined;
  readonly declared: boolean;
  readonly inSet?: boolean | undefined;
  readonly sealing?: boolean | undefined;
  /** Reason and message of the validator's problem. */
  readonly why?: string | undefined;
}

/** Lists a network's declared validators in order, then the nodes that are in the set without being declared. */
export function validatorRows(
  consortium: Consortium,
  nodes: readonly QuorumNode[],
  namespaces: readonly string[] = [],
): ValidatorRow[] {
  const own = acceptedBy(consortium, nodes);
  const set = consortium.status?.validatorSet;
  const inSet = (address: string | undefined) =>
    address === undefined ? undefined : set?.includes(address.toLowerCase());
  const declared = consortium.spec.validators.map(({ organization, node: name, address }): ValidatorRow => {
    const common = { consortium: consortium.metadata.name, organization, declared: true };
    const node = own.find((one) => isEntryOf({ organization, node: name, address }, one));
    const known =
      address ??
      consortium.status?.validators?.find((each) => each.organization === organization && each.node === name)?.address;
    if (node) return { ...common, ...observed(consortium, node), address: node.status?.address ?? known };
    const why = name ? 'its QuorumNode does not exist or is rejected' : disagreement(consortium, address);
    return { ...common, node: name, address: known, inSet: inSet(known), why };
  });
  const undeclared = own
    .filter((node) => isInValidatorSet(consortium, node) && !isDeclared(consortium, node))
    .map(
      (node): ValidatorRow => ({
        consortium: consortium.metadata.name,
        organization: node.spec.organization,
        declared: false,
        ...observed(consortium, node),
        address: node.status?.address,
      }),
    );
  const organizations = organizationsIn(consortium, namespaces, own);
  const named = [...declared, ...undeclared];
  const others = (set ?? [])
    .filter((address) => !named.some((row) => row.address?.toLowerCase() === address))
    .map(
      (address): ValidatorRow => ({
        consortium: consortium.metadata.name,
        organization: '',
        address,
        declared: false,
        inSet: true,
        why: disagreement(consortium, address),
      }),
    );
  return [...named, ...others].filter((row) => namespaces.length === 0 || organizations.includes(row.organization));
}

function observed(consortium: Consortium, node: QuorumNode): Pick<ValidatorRow, 'node' | 'inSet' | 'sealing' | 'why'> {
  const failing = ['InValidatorSet', 'Sealing', 'Ready']
    .map((type) => conditionOf(node, type))
    .find((condition) => condition !== undefined && condition.status !== 'True');
  const problems = [
    ...(isUndeclaredValidator(consortium, node) ? [UNDECLARED] : []),
    ...(failing ? [`${failing.reason}: ${failing.message}`] : hibernationMessage(node) ? [HIBERNATED] : []),
  ];
  return {
    node: qualifiedName(node),
    inSet: isInValidatorSet(consortium, node),
    sealing: isSealing(node),
    why: problems.join(' ') || undefined,
  };
}

/** The condition that explains why the chain's set and the spec disagree about a validator in another cluster. */
function disagreement(consortium: Consortium, address: string | undefined): string | undefined {
  const agreed = conditionOf(consortium, 'ValidatorsAgreed');
  return address && agreed?.message.includes(address.toLowerCase()) ? `${agreed.reason}: ${agreed.message}` : undefined;
}

function headline(consortium: Consortium, rows: readonly ValidatorRow[]): string {
  const { metadata, spec, status } = consortium;
  const total = validatorCount(consortium);
  const declared = `Consortium ${metadata.name}: ${count(spec.validators.length, 'validator')} declared`;
  const quorum = `${quorumSize(total)} needed; the network tolerates losing ${faultTolerance(total)}`;
  const states = rows.filter(({ inSet }) => inSet !== false).map(({ sealing }) => sealing);
  const set = status?.validatorSet
    ? `${total} in the set, ${quorum}`
    : `${quorum} (from the spec; no node has reported the set yet)`;
  return `${declared}, ${set}.${states.length > 0 ? ` Listed: ${countSealing(states)}.` : ''}`;
}

export function renderValidators(
  state: Pick<NetworkState, 'consortiums' | 'quorumNodes' | 'missing'>,
  namespaces: readonly string[] = [],
): string {
  const missing = state.missing
    .map((permission) => `Incomplete output: ${explainMissingPermission(permission)}\n`)
    .join('');
  if (state.consortiums.length === 0)
    return missing || noneFound(namespaces.length === 0 ? 'Consortium' : 'validators', namespaces);
  const yesNo = (value: boolean | undefined) => (value === undefined ? '-' : value ? 'yes' : 'no');
  const tables = state.consortiums.map((consortium) => {
    const rows = validatorRows(consortium, state.quorumNodes, namespaces);
    if (validatorCount(consortium) === 0)
      return `Consortium ${consortium.metadata.name}: others run the validators, and no node has reported the set yet.\n`;
    return [
      headline(consortium, rows),
      '',
      table([
        ['ORGANIZATION', 'NODE', 'ADDRESS', 'DECLARED', 'IN SET', 'SEALING', 'PROBLEM'],
        ...rows.map((row) => [
          row.organization || '-',
          row.node ?? '(other cluster)',
          row.address ?? '-',
          yesNo(row.declared),
          yesNo(row.inSet),
          yesNo(row.inSet === false ? false : row.sealing),
          oneLine(row.why ?? '-'),
        ]),
      ]),
    ].join('\n');
  });
  return `${tables.join('\n')}${missing}`;
}

export const validators: Runnable = command({
  name: 'validators',
  usage: ['[CONSORTIUM] [options]'],
  description: `List the validators that are declared, that are in the chain's validator set, and that seal blocks. See docs/validators.md.

Permissions: list on consortiums and quorumnodes.`,
  examples: {
    'List the validators of Consortium demo': 'demo',
  },
  arguments: '[consortium]',
  options: { ...namespaceOptions, ...outputOption, ...clusterOptions },
  async run(values, [name]) {
    const namespaces = namespacesOf(values);
    return withCluster(values, async (client) => {
      const state = selectNetwork(await readNetwork(client, namespaces), name, namespaces);
      const { consortiums, quorumNodes: nodes } = state;
      const missing = state.missing.filter(({ resource }) => ['consortiums', 'quorumnodes'].includes(resource));
      const freshness = await readFreshness(client, [...consortiums, ...nodes]);
      if (values.output === 'json') {
        const rows = consortiums
          .flatMap((consortium) => validatorRows(consortium, nodes, namespaces))
          .map((row) => ({ ...row, stale: freshness.stale }));
        process.stderr.write(renderFreshness(freshness));
        process.stdout.write(printableJson(rows));
        // The JSON array cannot carry this warning, and an empty array alone would suggest that there are no
        // validators.
        for (const permission of missing) console.error(`Incomplete output: ${explainMissingPermission(permission)}`);
      } else process.stdout.write(renderFreshness(freshness) + renderValidators({ ...state, missing }, namespaces));
      return 0;
    });
  },
});
