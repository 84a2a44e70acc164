/** Compares the spec of a recreated Consortium with the genesis that an earlier one left in its namespaces. */

import type { ConsortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { configurationDifferences } from '@quorum-operator/common/ethereum/configuration-differences.ts';
import { createGenesis } from '@quorum-operator/common/ethereum/genesis.ts';
import { canonicalJson, type Json } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { isObject, type JsonObject } from '@quorum-operator/common/ethereum/json-members.ts';

export interface GenesisDifference {
  /** Names the field and its values. */
  readonly message: string;
  /** Whether the operator relies on the spec's value to run the nodes, as it does on the block period. */
  readonly isSetting: boolean;
}

export const GENESIS_ADVICE =
  'A genesis never changes. To continue this chain, delete only the Consortium, which keeps all keys and data, and apply it with its original spec. For a new, empty chain, use another name and other namespaces.';

const objectOf = (value: unknown): JsonObject => (isObject(value as Json) ? (value as JsonObject) : {});

/** Reads the spec's fields back from a genesis. Block 0's time and validators are left out: a recreated Consortium may have others. */
function fieldsOf(text: string): Record<string, Json | undefined> {
  const { config, gasLimit, alloc } = objectOf(parseJson(text));
  const { chainId, qbft, ibft, berlinBlock, transitions } = objectOf(config);
  const bft = objectOf(qbft ?? ibft);
  return {
    chainId,
    'consensus.algorithm': qbft ? 'QBFT' : 'IBFT',
    'consensus.blockPeriodSeconds': bft.blockperiodseconds,
    'consensus.emptyBlockPeriodSeconds': bft.emptyblockperiodseconds,
    'consensus.requestTimeoutSeconds': bft.requesttimeoutseconds,
    'consensus.maxRequestTimeoutSeconds': bft.maxRequestTimeoutSeconds,
    'consensus.epochLength': bft.epochlength,
    'genesis.create.privacy': berlinBlock === undefined,
    'genesis.create.privacyEnhancements': transitions !== undefined,
    'genesis.create.gasLimit': Number(gasLimit),
    'genesis.create.alloc': alloc,
  };
}

function differingKeys(one: Partial<JsonObject>, other: Partial<JsonObject>): string[] {
  return Object.keys({ ...one, ...other }).filter(
    (key) => canonicalJson(one[key] ?? null) !== canonicalJson(other[key] ?? null),
  );
}

/** Lists the fields of the spec that ask for another genesis than `stored`. It needs no validator's key. */
export function createdDifferences(
  { chainId, consensus, genesis }: ConsortiumSpec,
  stored: string,
): GenesisDifference[] {
  const { algorithm } = consensus;
  if (!genesis.create || algorithm === 'Raft') return [];
  const placeholders = { validators: [`0x${'00'.repeat(20)}`], createdAt: new Date(0).toISOString() };
  const wanted = fieldsOf(createGenesis({ ...consensus, ...genesis.create, ...placeholders, algorithm, chainId }).json);
  const found = fieldsOf(stored);
  return differingKeys(wanted, found).map((name) => {
    const field = `spec.${name}`;
    const [accounts, ...more] = name.endsWith('.alloc')
      ? differingKeys(objectOf(wanted[name]), objectOf(found[name]))
      : [];
    const message = accounts
      ? `${field} differs for account ${accounts}${more.length > 0 ? ` and ${more.length} more` : ''}`
      : `${field} is ${wanted[name] ?? 'not set'}, but ${found[name] ?? 'not set'} in the genesis`;
    return { message, isSetting: !/\.(alloc|gasLimit)$/.test(name) };
  });
}

/** Lists the members of an imported genesis.json that differ from `stored`. */
export function importedDifferences(source: string, stored: string): GenesisDifference[] {
  if (source === stored) return [];
  const { config: wantedConfig, ...wanted } = objectOf(parseJson(source));
  const { config: foundConfig, ...found } = objectOf(parseJson(stored));
  const settings = configurationDifferences(objectOf(wantedConfig), objectOf(foundConfig));
  return [...settings.map((path) => `config.${path}`), ...differingKeys(wanted, found)].slice(0, 16).map((path) => ({
    message: `${path.slice(0, 128)} of spec.genesis.import differs`,
    isSetting: path.startsWith('config.'),
  }));
}

export function conflictMessage(consortium: string, differences: readonly GenesisDifference[]): string {
  const list = differences.map(({ message }) => message).join('; ');
  return `The spec asks for another genesis than the one in ConfigMap ${consortium}-genesis: ${list}. ${GENESIS_ADVICE}`;
}
