import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { Consortium } from '@quorum-operator/operator/api/consortium.ts';
import type { QuorumNode } from '@quorum-operator/operator/api/quorum-node.ts';
import { CONSORTIUMS, QUORUMNODES } from '@quorum-operator/operator/api/resources.ts';
import { decodeGenesisFile, storedGenesis } from '@quorum-operator/operator/consensus/genesis-file.ts';
import { CONFIGMAPS } from '@quorum-operator/operator/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/operator/kube/types.ts';
import { exportAccounts } from './export/accounts.ts';
import { besuGenesis } from './export/besu-genesis.ts';
import { exportChain } from './export/chain.ts';
import { ExportFolder, verifyFolder } from './export/folder.ts';
import { exportPermissions, exportValidators } from './export/network.ts';
import { exportPrivate } from './export/private.ts';
import { replay } from './export/replay.ts';
import { Source } from './export/source.ts';
import { cluster, clusterOptions, clusterUsage } from './options.ts';
import { doorOf, tokenOf } from './signer-options.ts';

const usage = `kubectl quorum export DIRECTORY [options]
kubectl quorum export replay DIRECTORY --geth FILE --datadir DIRECTORY
kubectl quorum export verify DIRECTORY

Writes a network out through a node's door, in forms that need nothing of this software: blocks and receipts (RLP for geth import, and JSON
lines), accounts and contracts, validators, permissions, genesis (and one for Besu). Called again it goes on where it was. What the files are:
docs/export.md.

Which node
  --node NAME           QuorumNode; with -n NAMESPACE its door is https://NAME.NAMESPACE.svc:8443
  -n, --namespace NS    namespace of the organization
  --url URL             another address of a door; http:// on loopback only
  --ca-file FILE        the organization's authority, when the cluster is not to be asked
  --tls-server-name N   the name in the door's certificate, when it is not the host of --url
  --token-file FILE     your JWT; scopes rpc://eth_* and rpc://istanbul_*

What
  --to BLOCK            last block (default: the head when it starts)
  --blocks-per-file N   default 1000
  --private             payloads of private transactions, in plain text, as far as the node's organization may read them
  --genesis-file FILE   the genesis.json, when the cluster is not to be asked

replay: every account and contract with its storage, those of the private state where --private was given; it asks no node
  --geth FILE           GoQuorum's program, which runs the blocks
  --datadir DIRECTORY   where it keeps the chain; called again it goes on there

${clusterUsage}

Rights: get on quorumnodes and configmaps in the namespace, and on consortiums; none with --url, --ca-file and --genesis-file.`;

const options = {
  ...clusterOptions,
  node: { type: 'string' },
  namespace: { type: 'string', short: 'n' },
  url: { type: 'string' },
  'ca-file': { type: 'string' },
  'tls-server-name': { type: 'string' },
  'token-file': { type: 'string' },
  to: { type: 'string' },
  'blocks-per-file': { type: 'string', default: '1000' },
  private: { type: 'boolean', default: false },
  'genesis-file': { type: 'string' },
  geth: { type: 'string' },
  datadir: { type: 'string' },
} as const;

type Values = ReturnType<typeof parse>['values'];
const parse = (args: string[]) => parseArgs({ args, allowPositionals: true, options });

/** `kubectl quorum export`. @returns the exit code */
export async function exportCommand(args: string[]): Promise<number> {
  const { values, positionals } = parse(args);
  const [first, second, ...more] = positionals;
  if (values.help || args.length === 0) {
    console.log(usage);
    return values.help ? 0 : 2;
  }
  if (first === 'verify' && second !== undefined && more.length === 0) return verify(second);
  if (first === 'replay' && second !== undefined && more.length === 0) return replayed(second, values);
  if (first === undefined || second !== undefined)
    throw new Error('write kubectl quorum export DIRECTORY, or export replay or verify DIRECTORY');
  const source = await sourceOf(values);
  try {
    await write(source, first, values, (words) => console.error(words));
  } finally {
    await source.close();
  }
  console.log(`${first}: complete; kubectl quorum export verify ${first} compares it with its checksums`);
  return 0;
}

async function replayed(path: string, { geth, datadir }: Values): Promise<number> {
  if (geth === undefined || datadir === undefined) throw new Error('replay needs --geth and --datadir');
  const written = await replay(path, { geth, datadir, tell: (words) => console.error(words) });
  for (const name of written) console.log(`${join(path, name)}: with the root that the exported node had`);
  return 0;
}

async function verify(path: string): Promise<number> {
  const { manifest, problems } = await verifyFolder(path);
  for (const problem of problems) console.error(problem);
  if (problems.length === 0)
    console.log(
      `${manifest.files.length} files of chain ${manifest.chainId} are whole, up to block ${manifest.head.number} (${manifest.head.hash})`,
    );
  return problems.length === 0 ? 0 : 1;
}

/** The door; without one, and without a token, a node on loopback. */
async function sourceOf(values: Values): Promise<Source> {
  const { url } = values;
  if (url?.startsWith('http://')) {
    if (!/^http:\/\/(127\.0\.0\.1|\[::1\]|localhost)(:\d+)?\/?$/.test(url))
      throw new Error(`--url ${url}: without TLS on loopback alone; write https://`);
    return new Source({ url, ca: '' });
  }
  const token = await tokenOf(values);
  return new Source(await doorOf({ ...values, signer: values.node }, token));
}

interface Block {
  readonly number: string;
  readonly hash: string;
}

async function write(source: Source, path: string, values: Values, tell: (words: string) => void): Promise<void> {
  const perFile = whole('blocks-per-file', values['blocks-per-file'], 1);
  const [chainId, genesisBlock] = await source.all<unknown>([
    { method: 'eth_chainId', params: [] },
    { method: 'eth_getBlockByNumber', params: ['0x0', false] },
  ]);
  const folder = await ExportFolder.open(path, { chainId: Number(chainId), genesisHash: (genesisBlock as Block).hash });
  const { genesis, members } = await declared(values);
  const newest = Number(await source.one<string>('eth_blockNumber'));
  const to = values.to === undefined ? newest : whole('to', values.to, 0);
  if (to > newest) throw new Error(`--to ${to}: the node is at block ${newest}`);
  await exportChain(source, folder, { to, perFile, tell });
  if (genesis !== undefined) await writeGenesis(folder, genesis, tell);
  const alloc = genesis === undefined ? [] : Object.keys((JSON.parse(genesis) as { alloc?: object }).alloc ?? {});
  tell(`${await exportAccounts(source, folder, { block: to, alloc })} accounts`);
  await exportValidators(source, folder, to);
  await exportPermissions(source, folder, members);
  if (values.private) {
    const { found, readable } = await exportPrivate(source, folder, to);
    tell(`${found} private transactions, payloads of ${readable}`);
  }
}

async function writeGenesis(folder: ExportFolder, genesis: string, tell: (words: string) => void): Promise<void> {
  await folder.write('genesis.json', [genesis]);
  try {
    await folder.write('besu-genesis.json', [`${JSON.stringify(besuGenesis(genesis), null, 2)}\n`]);
  } catch (error) {
    tell(`no besu-genesis.json: ${(error as Error).message}`);
  }
}

type Data = KubeObject & { data?: Record<string, string> };

/** Genesis with transitions, and the member directory, as the cluster has them for the node. */
async function declared(values: Values): Promise<{ genesis?: string | undefined; members?: unknown }> {
  const file = values['genesis-file'];
  if (file !== undefined) return { genesis: decodeGenesisFile(await readFile(file)) };
  const { node: name, namespace } = values;
  if (name === undefined || namespace === undefined) return {};
  const client = cluster(values);
  const node = await client.get<QuorumNode & KubeObject>(QUORUMNODES, { namespace, name });
  if (!node) throw new Error(`there is no QuorumNode ${name} in namespace ${namespace}`);
  const network = node.spec.consortiumRef.name;
  const consortium = await client.get<Consortium & KubeObject>(CONSORTIUMS, { name: network });
  const given = consortium?.status?.chainConfiguration?.configMap ?? `${network}-genesis`;
  const [genesis, members] = await Promise.all(
    [given, `${network}-members`].map((one) => client.get<Data>(CONFIGMAPS, { namespace, name: one })),
  );
  const directory = members?.data?.['members.json'];
  return {
    genesis: storedGenesis(genesis),
    members: directory === undefined ? undefined : (JSON.parse(directory) as unknown),
  };
}

function whole(option: string, value: string, least: number): number {
  const number = Number(value);
  if (!/^\d+$/.test(value) || number < least)
    throw new Error(`--${option} ${value}: write a whole number of at least ${least}`);
  return number;
}
