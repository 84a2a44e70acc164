import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ConsortiumSpec } from '@quorum-operator/common/api/consortium.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/common/api/resources.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { decodeGenesisFile, storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import { CONFIGMAPS } from '@quorum-operator/common/kube/resources.ts';
import { command, INCOMPLETE, type Runnable, type ValuesOf } from '../base/command-line.ts';
import { cluster } from '../base/options.ts';
import { printable, report } from '../base/printable.ts';
import { count } from '../base/table.ts';
import { gatewayOptions, withRouteAndTokens } from '../gateway/options.ts';
import { exportAccounts } from './accounts.ts';
import { besuGenesis } from './besu-genesis.ts';
import { exportChain } from './chain.ts';
import { ExportFolder, verifyFolder } from './folder.ts';
import { exportPermissions, exportValidators, permissionFiles } from './network.ts';
import { exportPrivate } from './private.ts';
import { replay } from './replay.ts';
import { Source } from './source.ts';

const options = {
  '--node <NAME>':
    'QuorumNode to export from. Default: a ready node in the namespace, preferably a member with Tessera',
  '--to <BLOCK>': 'Last block to export. Default: the latest block when the export starts',
  '--blocks-per-file <N>': ['Number of blocks per file', '1000'],
  '--private': "Include, in plain text, the private payloads that the node's organization can read",
  '--genesis-file <FILE>': 'Read genesis.json from this file instead of the cluster',
  '--geth <FILE>': 'For replay: path to the GoQuorum executable',
  '--datadir <DIRECTORY>': 'For replay: data directory of geth. Reuse it to resume a replay',
  ...gatewayOptions,
} as const;

type Values = ValuesOf<typeof options>;

export const exportCommand: Runnable = command({
  name: 'export',
  usage: ['DIRECTORY [options]', 'replay DIRECTORY --geth FILE --datadir DIRECTORY', 'verify DIRECTORY'],
  description: `Export a network in open formats through a node's gateway. The export contains blocks and receipts (as RLP for geth import, and as JSON lines), accounts, contracts, validators, permissions, and the genesis for GoQuorum and Besu. Run the command again to resume an export. See docs/export.md for the formats.

The JWT needs the scopes rpc://eth_* and rpc://istanbul_*. --url accepts http:// only for loopback addresses.

Permissions: access to the gateway (docs/gateway-access.md), get on quorumnodes in the namespace, and get on consortiums. None are needed if you pass --url and --genesis-file without -n.`,
  examples: {
    'Export the chain and the private payloads of an organization':
      './export -n demo-alpha --token-file token.jwt --private',
    'Compute the full state from the export': 'replay ./export --geth ./geth --datadir ./replay',
  },
  arguments: '[action] [directory]',
  actions: {
    'replay DIRECTORY':
      'Compute every account and its storage offline. Includes private state if the export used --private.',
    'verify DIRECTORY': 'Verify the checksums of an export.',
  },
  options,
  async run(values, [first, second], args) {
    if (args.length === 0) return INCOMPLETE;
    if (first === 'verify' && second !== undefined) return verify(second);
    if (first === 'replay' && second !== undefined) return runReplay(second, values);
    if (first === undefined || second !== undefined)
      throw new Error('usage: kubectl quorum export [replay | verify] DIRECTORY');
    await withSource(values, (source, node) => write(source, first, { ...values, node }, report));
    console.log(`Exported to ${first}. To verify the checksums, run kubectl quorum export verify ${first}`);
    return 0;
  },
});

async function runReplay(path: string, { geth, datadir }: Values): Promise<number> {
  if (geth === undefined || datadir === undefined) throw new Error('replay needs --geth and --datadir');
  const written = await replay(path, { geth, datadir, log: report });
  for (const name of written) console.log(`Wrote ${join(path, name)}. Its state root matches the exported node.`);
  return 0;
}

async function verify(path: string): Promise<number> {
  const { manifest, problems } = await verifyFolder(path);
  for (const problem of problems) report(problem);
  if (problems.length === 0)
    console.log(
      printable(
        `Verified ${count(manifest.files.length, 'file')} of chain ${manifest.chainId}, up to block ${manifest.head.number} (${manifest.head.hash})`,
      ),
    );
  return problems.length === 0 ? 0 : 1;
}

/** Connects to the gateway, or to a node on loopback for an http:// URL. `use` gets the node's name, if known. */
async function withSource(
  values: Values,
  use: (source: Source, node: string | undefined) => Promise<void>,
): Promise<void> {
  const { url } = values;
  if (url?.startsWith('http://')) {
    if (!/^http:\/\/(127\.0\.0\.1|\[::1\]|localhost)(:\d+)?\/?$/.test(url))
      throw new Error(`--url ${url}: http:// is allowed only for loopback addresses. Use https://`);
    return use(new Source({ url }), values.node);
  }
  return withRouteAndTokens(values, (route, token) => use(new Source({ ...route, token }), route.node), {
    needs: 'node',
  });
}

interface Block {
  readonly number: string;
  readonly hash: string;
}

async function write(source: Source, path: string, values: Values, log: (message: string) => void): Promise<void> {
  const perFile = integerOption('blocks-per-file', values['blocks-per-file'], 1);
  const [chainId, genesisBlock] = await source.all<unknown>([
    { method: 'eth_chainId', params: [] },
    { method: 'eth_getBlockByNumber', params: ['0x0', false] },
  ]);
  const folder = await ExportFolder.open(path, { chainId: Number(chainId), genesisHash: (genesisBlock as Block).hash });
  const { genesis, members, spec } = await readNetworkConfig(values);
  const newest = Number(await source.one<string>('eth_blockNumber'));
  const to = values.to === undefined ? newest : integerOption('to', values.to, 0);
  if (to > newest) throw new Error(`--to ${to}: the node's latest block is ${newest}`);
  await exportChain(source, folder, { to, perFile, log });
  if (genesis !== undefined) await writeGenesis(folder, genesis, log);
  const alloc = genesis === undefined ? [] : Object.keys((JSON.parse(genesis) as { alloc?: object }).alloc ?? {});
  log(`Exported ${count(await exportAccounts(source, folder, { block: to, alloc }), 'account')}`);
  await exportValidators(source, folder, to);
  await exportPermissions(source, folder, members);
  for (const [name, content] of Object.entries(permissionFiles(spec))) await folder.write(name, [content]);
  if (values.private) {
    const { found, readable } = await exportPrivate(source, folder, to);
    log(`Exported ${count(found, 'private transaction')}, ${readable} with a readable payload`);
  }
}

async function writeGenesis(folder: ExportFolder, genesis: string, log: (message: string) => void): Promise<void> {
  await folder.write('genesis.json', [genesis]);
  try {
    await folder.write('besu-genesis.json', [`${JSON.stringify(besuGenesis(genesis), null, 2)}\n`]);
  } catch (error) {
    log(`Skipped besu-genesis.json: ${messageOf(error)}`);
  }
}

/** Reads the node's genesis (including transitions) and the member directory from the cluster. */
async function readNetworkConfig(
  values: Values,
): Promise<{ genesis?: string | undefined; members?: unknown; spec?: ConsortiumSpec | undefined }> {
  const file = values['genesis-file'];
  if (file !== undefined) return { genesis: decodeGenesisFile(await readFile(file)) };
  const { node: name, namespace } = values;
  if (name === undefined || namespace === undefined) return {};
  const client = cluster(values);
  const node = await client.get(QUORUMNODES, { namespace, name });
  if (!node) throw new Error(`QuorumNode ${namespace}/${name} does not exist`);
  const network = node.spec.consortiumRef.name;
  const consortium = await client.get(CONSORTIUMS, { name: network });
  const genesisConfigMap = consortium?.status?.chainConfiguration?.configMap ?? `${network}-genesis`;
  const [genesis, members] = await Promise.all(
    [genesisConfigMap, `${network}-members`].map((one) => client.get(CONFIGMAPS, { namespace, name: one })),
  );
  const directory = members?.data?.['members.json'];
  return {
    genesis: storedGenesis(genesis),
    spec: consortium?.spec,
    members: directory === undefined ? undefined : (JSON.parse(directory) as unknown),
  };
}

function integerOption(option: string, value: string, least: number): number {
  const number = Number(value);
  if (!/^\d+$/.test(value) || number < least)
    throw new Error(`--${option} ${value}: expected an integer of at least ${least}`);
  return number;
}
