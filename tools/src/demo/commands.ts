/** The commands that the demo prints. Each works in a new POSIX shell, in any directory. */
import { join } from 'node:path';
import { CONSORTIUM, organizationNamespace } from './network.ts';

/** Location of the credentials and programs for signing as alice of organization alpha. workstation.ts writes them. */
export interface Workstation {
  /** Absolute path. */
  readonly directory: string;
  /** Absolute path. */
  readonly kubeconfig: string;
  readonly context?: string;
}

export const TOKEN_PROGRAM = 'demo-token';
export const RECEIVER = '0x000000000000000000000000000000000000bEEF';

export function workstationFiles(directory: string): Record<'bin' | 'login' | 'password' | 'url' | 'erc20', string> {
  return {
    bin: join(directory, 'bin'),
    login: join(directory, 'login.json'),
    password: join(directory, 'password'),
    url: join(directory, 'url'),
    erc20: join(directory, 'erc20-address'),
  };
}

export function quote(word: string): string {
  return /^[\w@%+:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

export function clusterFlags({ kubeconfig, context }: Workstation): string[] {
  return ['--kubeconfig', kubeconfig, ...(context === undefined ? [] : ['--context', context])];
}

/** The flags of `kubectl quorum proxy` that sign in as alice. */
export function userFlags({ directory }: Workstation): string[] {
  const files = workstationFiles(directory);
  return ['-n', organizationNamespace('alpha'), '--token-command', TOKEN_PROGRAM, '--password-file', files.password];
}

const pathOf = ({ directory }: Workstation): string => `PATH=${quote(workstationFiles(directory).bin)}:"$PATH"`;

export function proxyCommand(workstation: Workstation): string {
  const flags = [
    ...userFlags(workstation),
    '--url-file',
    workstationFiles(workstation.directory).url,
    ...clusterFlags(workstation),
  ];
  return `${pathOf(workstation)} kubectl quorum proxy ${flags.map(quote).join(' ')}`;
}

/** Sends "hello" as data. The account has no ether, and gas is free, so the transaction has no value. */
export function curlCommand({ directory }: Workstation, from: string): string {
  const transaction = { from, to: RECEIVER, data: `0x${Buffer.from('hello').toString('hex')}` };
  const request = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_sendTransaction', params: [transaction] });
  const url = `"$(cat ${quote(workstationFiles(directory).url)})"`;
  return `curl --noproxy 127.0.0.1 ${url} -H 'content-type: application/json' -d ${quote(request)}`;
}

export function inspectionCommands(workstation: Workstation): string[] {
  const context = workstation.context === undefined ? '' : ` --context ${quote(workstation.context)}`;
  const commands = [
    'get quorum -A',
    'quorum status',
    `quorum checklist ${CONSORTIUM}`,
    `describe quorumnode alpha-member -n ${organizationNamespace('alpha')}`,
  ];
  return [
    `export ${pathOf(workstation)} KUBECONFIG=${quote(workstation.kubeconfig)}`,
    ...commands.map((command) => `kubectl ${command}${context}`),
  ];
}
