import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { command, type Runnable } from './command-line.ts';
import { readFreshness, renderFreshness } from './freshness.ts';
import { cluster, clusterOptions, outputOption } from './options.ts';
import { type NetworkState, readNetwork } from './read.ts';
import { tellRight } from './rights.ts';
import { table } from './table.ts';

/** A validator: declared, in the set, or both. `undefined`: it is not known here, as of nodes elsewhere. */
export interface ValidatorRow {
  readonly consortium: string;
  readonly organization: string;
  /** `namespace/name`, where hosted here. */
  readonly node?: string | undefined;
  readonly address?: string | undefined;
  readonly declared: boolean;
  readonly inSet?: boolean | undefined;
  readonly sealing?: boolean | undefined;
  /** What stands in the way. */
  readonly why?: string | undefined;
}

/** The validators of one network: the declared ones in their order, then nodes that are in the set without being declared. */
export function validatorRows(consortium: Consortium, nodes: readonly QuorumNode[]): ValidatorRow[] {
  const own = nodes.filter(({ spec }) => spec.consortiumRef.name === consortium.metadata.name);
  const declared = consortium.spec.validators.map(({ organization, node: name, address }): ValidatorRow => {
    const common = { consortium: consortium.metadata.name, organization, declared: true };
    if (name === undefined) return { ...common, address };
    const node = own.find(({ metadata, spec }) => spec.organization === organization && metadata.name === name);
    const recorded = consortium.status?.validators?.find(
      (each) => each.organization === organization && each.node === name,
    );
    if (node === undefined)
      return { ...common, node: name, address: recorded?.address, why: 'its QuorumNode is not there' };
    return { ...common, ...observed(node), address: node.status?.address ?? recorded?.address };
  });
  const left = own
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
  return [...declared, ...left];
}

function observed({ metadata, status }: QuorumNode): Pick<ValidatorRow, 'node' | 'inSet' | 'sealing' | 'why'> {
  const find = (type: string) => status?.conditions?.find((condition) => condition.type === type);
  const sealing = find('Sealing');
  const trouble = [find('InValidatorSet'), sealing, find('Ready')].find(
    (condition) => condition !== undefined && condition.status !== 'True',
  );
  return {
    node: `${metadata.namespace}/${metadata.name}`,
    inSet: status?.validator,
    sealing: sealing === undefined || sealing.status === 'Unknown' ? undefined : sealing.status === 'True',
    why: trouble && `${trouble.reason}: ${trouble.message}`,
  };
}

/** A table a network, and how many have to seal. */
export function renderValidators(state: Pick<NetworkState, 'consortiums' | 'quorumNodes' | 'missing'>): string {
  const missing = state.missing.map((right) => `Not shown: ${tellRight(right)}\n`).join('');
  if (state.consortiums.length === 0) return missing === '' ? 'No Consortium in this cluster.\n' : missing;
  const word = (value: boolean | undefined) => (value === undefined ? '-' : value ? 'yes' : 'no');
  const tables = state.consortiums.map((consortium) => {
    const rows = validatorRows(consortium, state.quorumNodes);
    const declared = rows.filter((row) => row.declared).length;
    const needed = Math.ceil((2 * declared) / 3);
    const sealing = rows.filter((row) => row.sealing === true).length;
    return [
      `Consortium ${consortium.metadata.name}: ${declared} validators declared, ${needed} have to seal, ${Math.floor((declared - 1) / 3)} may be lost; ${sealing} are seen to seal here.`,
      '',
      table([
        ['ORGANIZATION', 'NODE', 'ADDRESS', 'DECLARED', 'IN SET', 'SEALS', 'WHY'],
        ...rows.map((row) => [
          row.organization,
          row.node ?? 'elsewhere',
          row.address ?? '-',
          word(row.declared),
          word(row.inSet),
          word(row.sealing),
          row.why ?? '-',
        ]),
      ]),
    ].join('\n');
  });
  return `${tables.join('\n')}${missing}`;
}

export const validators: Runnable = command({
  name: 'validators',
  usage: ['[CONSORTIUM] [options]'],
  description: `Shows which validators are declared, which are in the chain's validator set, and which seal blocks. Guide: docs/validators.md.

Permissions: list on consortiums and quorumnodes.`,
  arguments: '[consortium]',
  options: { ...outputOption, ...clusterOptions },
  async run(values, [name]) {
    const client = cluster(values);
    try {
      const state = await readNetwork(client);
      const consortiums = state.consortiums.filter(({ metadata }) => name === undefined || metadata.name === name);
      if (name !== undefined && consortiums.length === 0 && state.missing.length === 0) {
        throw new Error(`Consortium ${name} does not exist`);
      }
      const missing = state.missing.filter(({ resource }) => ['consortiums', 'quorumnodes'].includes(resource));
      const nodes = state.quorumNodes.filter(({ spec }) => name === undefined || spec.consortiumRef.name === name);
      const freshness = await readFreshness(client, [...consortiums, ...nodes]);
      if (values.output === 'json') {
        const rows = consortiums
          .flatMap((consortium) => validatorRows(consortium, state.quorumNodes))
          .map((row) => ({ ...row, stale: freshness.stale }));
        process.stderr.write(renderFreshness(freshness));
        process.stdout.write(`${JSON.stringify(rows, null, 2)}\n`);
        // a list has no place for it, and an empty one would say that there are none
        for (const right of missing) console.error(`Not shown: ${tellRight(right)}`);
      } else process.stdout.write(renderFreshness(freshness) + renderValidators({ ...state, consortiums, missing }));
      return 0;
    } finally {
      await client.close();
    }
  },
});
