/** Resolves the genesis for the manifests: the given file if it matches the running nodes, or one rebuilt from RPC. */

import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { configurationDifferences } from '@quorum-operator/common/ethereum/configuration-differences.ts';
import {
  effectiveConfiguration,
  withoutTesseraRequirement,
} from '@quorum-operator/common/ethereum/effective-configuration.ts';
import { decodeGenesisFile } from '@quorum-operator/common/ethereum/genesis-file.ts';
import {
  DEFAULT_GAS_LIMIT,
  decodeGenesis,
  type GenesisDocument,
} from '@quorum-operator/common/ethereum/genesis-schema.ts';
import { type ImportedGenesis, parseImportedGenesis } from '@quorum-operator/common/ethereum/import.ts';
import { isObject, type JsonObject, member } from '@quorum-operator/common/ethereum/json-members.ts';
import { accountLeaf, trieRoot } from '@quorum-operator/common/ethereum/trie.ts';
import { blocker, type Finding, unseen, warning } from './finding.ts';
import type { BlockZero, Observation } from './observe.ts';

interface Resolved {
  readonly genesis?: ImportedGenesis;
  readonly findings: readonly Finding[];
}

/** Sample networks keep the keys of funded accounts in `alloc`. They are not part of block 0. */
const PRIVATE_KEY = /("(?:private|secret)_?key"\s*:\s*)"[^"]+"/gi;

const GIVE_FILE = 'Give the file that `geth init` last ran with as --genesis.';

/** Returns `config` of a genesis file. It is empty if the file is invalid, which `resolveGenesis` reports. */
export function declaredConfig(file: Uint8Array): JsonObject {
  try {
    const config = member(JSON.parse(decodeGenesisFile(file)) as JsonObject, 'config');
    return isObject(config) ? config : {};
  } catch {
    return {};
  }
}

export function resolveGenesis(file: Uint8Array | undefined, nodes: readonly Observation[]): Resolved {
  const rebuilt = file ? undefined : rebuild(nodes);
  if (rebuilt && 'missing' in rebuilt)
    return {
      findings: [
        blocker('genesis-missing', `The genesis cannot be rebuilt from RPC. ${GIVE_FILE}`),
        unseen('genesis', `No genesis was given, and ${rebuilt.missing}.`),
      ],
    };
  let text: string;
  try {
    text = decodeGenesisFile(file ?? Buffer.from(rebuilt!.text));
  } catch (error) {
    return { findings: [blocker('genesis-invalid', `Cannot use the genesis: ${messageOf(error)}.`)] };
  }
  const withoutKeys = text.replace(PRIVATE_KEY, '$1""');
  const genesis = parseImportedGenesis(withoutKeys);
  if (genesis.kind === 'invalid') {
    // A syntax error quotes the file, which could be a key given by mistake.
    const message = genesis.message.replace(/: Unexpected token.*/s, '');
    return { findings: [blocker('genesis-invalid', `Cannot use --genesis: ${message}.`)] };
  }
  const findings = [...mismatches(genesis, nodes)];
  if (withoutKeys !== text)
    findings.push(warning('genesis-keys', 'The genesis file contains private keys. The manifests omit them.'));
  if (rebuilt)
    findings.push(
      unseen('genesis', 'No genesis was given. It was rebuilt from RPC and matches the header and state of block 0.'),
    );
  return { genesis, findings };
}

function* mismatches(genesis: ImportedGenesis, nodes: readonly Observation[]): Generator<Finding> {
  const document = JSON.parse(genesis.json) as JsonObject;
  const header = headerDifferences(decode(document), nodes[0]!.blockZero);
  if (header.length > 0)
    yield blocker('genesis-mismatch', `The genesis differs from block 0 in ${header.join(', ')}. ${GIVE_FILE}`);
  const declared = member(document, 'config') as JsonObject;
  for (const { origin, config, chainId = genesis.chainId } of nodes) {
    const differing = config
      ? configurationDifferences(declared, config)
      : chainId === genesis.chainId
        ? []
        : ['chainId'];
    if (differing.length === 0 || (config && configurationDifferences(declared, portable(config)).length === 0))
      continue;
    yield blocker(
      'config-mismatch',
      `The genesis and the node at ${origin} differ in ${differing.map((path) => `config.${path}`).join(', ')}. ${GIVE_FILE} If the nodes differ from each other, run geth init with that file on the outdated ones.`,
    );
  }
}

const decode = (document: JsonObject): GenesisDocument =>
  decodeGenesis(document, '', { rejected: [], ignored: [] }) ?? {};

/** Converts a reported configuration so that `geth init` accepts it and validators start without Tessera. */
const portable = (config: JsonObject): JsonObject =>
  withoutTesseraRequirement(effectiveConfiguration(config).config) as JsonObject;

/** These fields determine the hash of block 0 (`Genesis.ToBlock` in core/genesis.go). */
function headerDifferences(genesis: GenesisDocument, block: BlockZero): string[] {
  const same = (one: string | number | undefined, other: string | undefined): boolean =>
    BigInt(one ?? 0) === BigInt(other === '0x' ? 0 : (other ?? 0));
  const equal = {
    nonce: same(genesis.nonce, block.nonce),
    timestamp: same(genesis.timestamp, block.timestamp),
    extraData: (genesis.extraData || '0x').toLowerCase() === block.extraData.toLowerCase(),
    gasLimit: same(genesis.gasLimit ?? DEFAULT_GAS_LIMIT, block.gasLimit),
    gasUsed: same(genesis.gasUsed, block.gasUsed),
    difficulty: same(genesis.difficulty, block.difficulty),
    mixHash: same(genesis.mixHash, block.mixHash),
    coinbase: same(genesis.coinbase, block.miner),
    parentHash: same(genesis.parentHash, block.parentHash),
    alloc: stateRoot(genesis) === block.stateRoot,
  };
  return Object.entries(equal).flatMap(([field, matches]) => (matches ? [] : field));
}

function stateRoot({ alloc = new Map() }: GenesisDocument): string {
  return trieRoot(
    [...alloc].map(([address, { nonce = '0x0', balance = '0x0', code, storage = [] }]) =>
      accountLeaf({
        address,
        nonce,
        balance,
        code: code || '0x',
        // The trie has no slots with the value zero.
        storage: Object.fromEntries([...storage].filter(([, value]) => BigInt(value) !== 0n)),
      }),
    ),
  );
}

function rebuild(nodes: readonly Observation[]): { text: string } | { missing: string } {
  const config = nodes.find((node) => node.config)?.config;
  if (!config) return { missing: 'the chain configuration is only available from the admin API' };
  const accounts = Object.entries(nodes.find((node) => node.accounts)?.accounts ?? {});
  const alloc = accounts.map(([address, { balance, nonce, code, storage }]) => [
    address,
    {
      balance,
      ...(nonce ? { nonce: String(nonce) } : {}),
      ...(code && { code: `0x${code}` }),
      ...(storage && { storage }),
    },
  ]);
  const { hash: _, stateRoot: root, miner: coinbase, ...header } = nodes[0]!.blockZero;
  const document = { config: portable(config), ...header, coinbase, alloc: Object.fromEntries(alloc) };
  return stateRoot(decode(document as JsonObject)) === root
    ? { text: `${JSON.stringify(document, null, 2)}\n` }
    : { missing: 'debug_dumpBlock did not return the accounts of block 0; it needs the debug API' };
}
