import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { acceptedBy } from '@quorum-operator/common/api/standing.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { explainMissingPermission } from '../base/errors.ts';
import { clusterOptions, outputOption, withCluster } from '../base/options.ts';
import { printableJson } from '../base/printable.ts';
import { count, oneLine, table } from '../base/table.ts';
import { readFreshness, renderFreshness } from '../cluster/freshness.ts';
import { namespaceOptions, namespacesOf, noneFound, organizationsIn } from '../cluster/namespaces.ts';
import { type NetworkState, readNetwork, selectNetwork, validatorCount } from '../cluster/read.ts';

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
  /** Reason and message of the first condition that is not True. */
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
  const declared = consortium.spec.validators.map(({ organization, node: name, address }): ValidatorRow => {
    const common = { consortium: consortium.metadata.name, organization, declared: true };
    if (name === undefined) return { ...common, address, inSet: set?.includes(address?.toLowerCase() ?? '') };
    const node = own.find(({ metadata, spec }) => spec.organization === organization && metadata.name === name);
    const recorded = consortium.status?.validators?.find(
      (each) => each.organization === organization && each.node === name,
    );
    if (node === undefined)
      return { ...common, node: name, address: recorded?.address, why: 'its QuorumNode does not exist or is rejected' };
    return { ...common, ...observed(node), address: node.status?.address ?? recorded?.address };
  });
  const undeclared = own
    .filter(({ status, metadata, spec }) => {
      const known = consortium.spec.validators.some(
        (each) => each.organization === spec.organization && each.node === metadata.name,
      );
      return status?.validator === true && !known;
    })
    .map(
      (node): ValidatorRow => ({
        consortium: consortium.metadata.name,
        organization: node.spec.organization,
        declared: false,
        ...observed(node),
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
      }),
    );
  return [...named, ...others].filter((row) => namespaces.length === 0 || organizations.includes(row.organization));
}

function observed({ metadata, status }: QuorumNode): Pick<ValidatorRow, 'node' | 'inSet' | 'sealing' | 'why'> {
  const find = (type: string) => status?.conditions?.find((condition) => condition.type === type);
  const sealing = find('Sealing');
  const failing = [find('InValidatorSet'), sealing, find('Ready')].find(
    (condition) => condition !== undefined && condition.status !== 'True',
  );
  return {
    node: `${metadata.namespace}/${metadata.name}`,
    inSet: status?.validator,
    sealing: sealing === undefined || sealing.status === 'Unknown' ? undefined : sealing.status === 'True',
    why: failing && `${failing.reason}: ${failing.message}`,
  };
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
    const declared = consortium.spec.validators.length;
    const total = validatorCount(consortium);
    if (total === 0)
      return `Consortium ${consortium.metadata.name}: others run the validators, and no node has reported the set yet.\n`;
    const inSet = consortium.status?.validatorSet ? `, ${total} in the set` : '';
    const needed = Math.ceil((2 * total) / 3);
    const sealing = rows.filter((row) => row.sealing === true && row.inSet !== false).length;
    return [
      `Consortium ${consortium.metadata.name}: ${count(declared, 'validator')} declared${inSet}, ${needed} needed; the network tolerates losing ${Math.floor((total - 1) / 3)}.${declared > 0 ? ` Sealing: ${sealing} of the ${rows.length} listed.` : ''}`,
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
