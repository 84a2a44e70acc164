/** Validates the options of `import plan`. Errors never quote a file or an RPC URL, which can contain secrets. */

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { basename, dirname, join } from 'node:path';
import {
  CONSORTIUM_NAME_LENGTH,
  dnsLabel,
  NAME_LENGTH,
  ORGANIZATION_NAME_LENGTH,
} from '@quorum-operator/common/api/common.ts';
import { isWorkloadName, WORKLOAD_NAME_REQUIREMENT } from '@quorum-operator/common/api/name-rules.ts';
import { decodeText } from '@quorum-operator/common/base/decode-text.ts';
import { identityOfPublicKey, parseEnode } from '@quorum-operator/common/ethereum/node-key.ts';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { oneOf, type ValuesOf } from '../base/command-line.ts';
import { wholeSeconds } from '../base/durations.ts';
import { outputOption } from '../base/options.ts';
import { hasTokenSource, tokenOptions, withTokens } from '../login/options.ts';
import { isJwt, tokenIn } from '../login/token.ts';
import { parseCommandLine } from './command-line.ts';
import { isRoutable, type PeerOptions } from './peers.ts';
import { parseDisallowedNodes, parsePermissionConfig } from './permission-options.ts';
import type { PlanOptions } from './plan.ts';
import type { RpcEndpoint } from './rpc.ts';

export const importOptions = {
  '--rpc <URL>': [
    'HTTP(S) JSON-RPC URL of one of your nodes. Uses the APIs eth (required), net, web3, admin and istanbul',
    [],
  ],
  '--genesis <FILE>': "The network's genesis.json. Default: rebuilt from the admin and debug APIs",
  '--command-line <FILE>':
    'Command line of the first --rpc node, as /proc/PID/cmdline, a shell script, a systemd unit, or a Docker or Kubernetes manifest. Use a validator. Its settings apply to all moved nodes',
  '--static-nodes <FILE>': [
    'A static-nodes.json or permissioned-nodes.json file, for peers that RPC does not report',
    [],
  ],
  '--disallowed-nodes <FILE>': [
    'A disallowed-nodes.json file, or "none". Default: the one beside each --static-nodes file',
    [],
  ],
  '--permission-config <FILE>': 'The network\'s permission-config.json, or "none". Default: rebuilt from the chain',
  '--block-period <DURATION>':
    "The validators' --istanbul.blockperiod, such as 5 or 5s, if the genesis sets none. Default: measured",
  ...tokenOptions,
  '--token-file <FILE>': 'File with a bearer token for every --rpc URL',
  '--header-file <FILE>': 'File with HTTP headers for every --rpc URL, one "Name: value" per line',
  '--ca-file <FILE>': 'PEM file with the CA certificate for https:// URLs',
  '--out <DIRECTORY>': 'Directory to write the manifests to. Only unedited files from an earlier run are replaced',
  '--name <CONSORTIUM>': ['Name of the Consortium', 'imported'],
  '--organization <NAME>': ['Name of your organization. Its namespace is CONSORTIUM-NAME', 'main'],
  '--environment <ENVIRONMENT>': 'Development or Production. Default: Production with --image, otherwise Development',
  '--image <IMAGE>': 'GoQuorum image. Production requires a digest',
  '--data-path <PATH>': "Path of the geth data directory inside each volume. Default: the volume's root",
  '--move <ADDRESS>': ['Move this node. Default: all validators and all --rpc nodes', []],
  '--stay <ADDRESS[=ORG]>': ['Leave this node with another member organization. ORG defaults to other-members', []],
  '--node-name <ADDRESS=NAME>': ["Name of this node's QuorumNode. Default: its role and the start of its address", []],
  '--tessera <ADDRESS=NAME>': [
    'TesseraNode that replaces this member\'s Tessera. Use "none" to move the node without Tessera',
    [],
  ],
  '--peer <ADDRESS=HOST:PORT>': ['P2P address at which the cluster reaches an old node, or an enode URL', []],
  '--peer-host <HOST>': 'Host that replaces 127.0.0.1 and 0.0.0.0 in enode URLs',
  '--cidr <RANGE>': ['Address range of the old nodes, in addition to the discovered addresses', []],
  ...outputOption,
} as const;

type Values = ValuesOf<typeof importOptions>;

export async function rpcEndpoints(values: Values): Promise<RpcEndpoint[]> {
  const lines = values['header-file'] ? (await readText('header-file', values['header-file'])).split('\n') : [];
  if (hasTokenSource({ ...values, 'token-file': undefined })) {
    lines.push(`authorization: Bearer ${await withTokens(values, (token) => token())}`);
  } else if (values['token-file']) {
    const text = decodeTrimmed(await read('token-file', values['token-file']));
    // Another network's token need not be a JWT. Only a JWT may be wrapped over several lines.
    const token = tokenIn(text, (value) => /^(?![{"])[!-~]+$/.test(value) && (text.includes(value) || isJwt(value)));
    if (token === undefined) throw new Error('--token-file must contain one token');
    lines.push(`authorization: Bearer ${token}`);
  }
  const headers = lines.flatMap((line, index) => {
    if (line.trim() === '') return [];
    const [, name, value] = /^([\w-]+):\s*([ -~]+)$/.exec(line.trim()) ?? [];
    if (!name) throw new Error(`line ${index + 1} of --header-file must be "Name: value"`);
    return [[name, value]];
  });
  const ca = values['ca-file'] ? await read('ca-file', values['ca-file']) : undefined;
  return [...new Set(values.rpc)].map((url) => {
    if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) throw new Error('--rpc must be an http:// or https:// URL');
    return { url: new URL(url), headers: Object.fromEntries(headers), ca };
  });
}

export async function planOptions(values: Values): Promise<PlanOptions> {
  const { image } = values;
  const environment = oneOf('environment', values.environment ?? (image ? 'Production' : 'Development'), [
    'Development',
    'Production',
  ]);
  if (environment === 'Production' && !image?.includes('@sha256:'))
    throw new Error('Production requires --image NAME@sha256:DIGEST. For a test, pass --environment Development');
  if (/^kube(-|$)/.test(values.name))
    throw new Error('--name would result in a kube-* namespace, which Kubernetes reserves');
  const commandLineFile = values['command-line'];
  const commandLine = commandLineFile ? parseCommandLine(await readText('command-line', commandLineFile)) : undefined;
  if (commandLineFile && !commandLine) throw new Error(`--command-line ${commandLineFile} contains no geth command`);
  const period = values['block-period'];
  const declaredPeriod = period === undefined ? undefined : wholeSeconds('block-period', period, 1, 3600);
  const byNode = <T>(option: 'move' | 'stay' | 'node-name' | 'tessera', parse: (value?: string) => T) =>
    new Map(values[option].map((entry) => assignment(option, entry, parse)));
  return {
    name: label('name', values.name, CONSORTIUM_NAME_LENGTH),
    organization: label('organization', values.organization, ORGANIZATION_NAME_LENGTH),
    environment,
    image,
    dataPath: values['data-path']?.replace(/\/+$/, ''),
    cidrs: values.cidr.map(cidr),
    move: new Set(byNode('move', () => undefined).keys()),
    stay: byNode('stay', (name) => (name === undefined ? undefined : label('stay', name, ORGANIZATION_NAME_LENGTH))),
    names: byNode('node-name', (name) => workloadName('node-name', name)),
    tessera: byNode('tessera', (name) => workloadName('tessera', name)),
    peers: await peerOptions(values),
    genesis: values.genesis ? await read('genesis', values.genesis) : undefined,
    commandLine,
    declaredPeriod,
    permissionConfig: await permissionConfig(values['permission-config']),
    disallowed: await disallowed(values),
  };
}

async function permissionConfig(file: string | undefined): Promise<PlanOptions['permissionConfig']> {
  if (file === undefined || file === 'none') return file;
  return parsePermissionConfig(await readText('permission-config', file));
}

async function disallowed(values: Values): Promise<string[] | undefined> {
  const beside = values['static-nodes'].map((file) => join(dirname(file), 'disallowed-nodes.json')).filter(existsSync);
  const files = values['disallowed-nodes'].length > 0 ? values['disallowed-nodes'] : beside;
  const keys: string[] = [];
  for (const file of files.filter((name) => name !== 'none'))
    keys.push(...parseDisallowedNodes(await readText('disallowed-nodes', file), file));
  return files.length > 0 ? keys : undefined;
}

async function peerOptions(values: Values): Promise<PeerOptions> {
  const host = values['peer-host'];
  if (host !== undefined && (!isRoutable(host) || (host.includes(':') && !isIP(host))))
    throw new Error('--peer-host must be a host name or IP address that the cluster can reach, without a port');
  const endpoint = (hostAndPort?: string): { host: string; port: number } => {
    const parsed = parseEnode(`enode://${'0'.repeat(128)}@${hostAndPort}`);
    if (!parsed || !isRoutable(parsed.host))
      throw new Error('--peer must be an enode URL or ADDRESS=HOST:PORT, with a host that the cluster can reach');
    return { host: parsed.host, port: parsed.port };
  };
  const endpoints = values.peer.map((entry) => {
    const publicKey = parseEnode(entry)?.publicKey;
    return publicKey
      ? ([identityOfPublicKey(publicKey).address, endpoint(entry.split('@')[1])] as const)
      : assignment('peer', entry, endpoint);
  });
  const enodes = values.peer.filter((entry) => parseEnode(entry));
  const permitted: string[] = [];
  for (const file of values['static-nodes']) {
    const found = (await readText('static-nodes', file)).match(/enode:\/\/[^\s"',]+/g) ?? [];
    if (found.length === 0 || !found.every((enode) => parseEnode(enode)))
      throw new Error(`--static-nodes ${file} must list URLs of the form enode://PUBLIC_KEY@HOST:PORT`);
    (/permissioned/i.test(basename(file)) ? permitted : enodes).push(...found);
  }
  return { endpoints: new Map(endpoints), enodes, permitted, host };
}

function assignment<T>(option: string, entry: string, parse: (value?: string) => T): readonly [string, T] {
  const [, address, value] = /^(0x[\da-f]{40})(?:=(.*))?$/i.exec(entry) ?? [];
  if (!address) throw new Error(`--${option} must start with a node address: 0x and 40 hex digits`);
  return [address.toLowerCase(), parse(value)];
}

function label(option: string, value: string | undefined, maxLength: number): string {
  if (dnsLabel(maxLength).safeParse(value).success) return value!;
  throw new Error(`--${option} needs a name of at most ${maxLength} lower-case letters, digits and hyphens`);
}

function workloadName(option: string, value: string | undefined): string {
  const name = label(option, value, NAME_LENGTH);
  if (isWorkloadName(name)) return name;
  throw new Error(`--${option} ${WORKLOAD_NAME_REQUIREMENT}`);
}

function cidr(range: string): string {
  const [, ip = '', bits] = /^(.+)\/(\d{1,3})$/.exec(range) ?? [];
  if (isIP(ip) && Number(bits) <= (isIP(ip) === 4 ? 32 : 128)) return range;
  throw new Error(`--cidr ${range} is not an address range such as 198.51.100.0/24`);
}

function read(option: string, file: string): Promise<Buffer> {
  return readFile(file).catch(({ code }: NodeJS.ErrnoException) => {
    // Do not echo the argument: the user may have passed a token or a command line instead of a path.
    throw new Error(`cannot read the file given as --${option} (${code})`);
  });
}

const readText = async (option: string, file: string): Promise<string> => decodeText(await read(option, file));
