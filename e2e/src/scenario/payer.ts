/** A signer's user, who runs `kubectl quorum` with a JWT and a password. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { call, deployToken } from '@quorum-operator/tools/demo/contracts.ts';
import { enrolUsers } from '@quorum-operator/tools/demo/enrolment.ts';
import type { Images } from '@quorum-operator/tools/demo/install.ts';
import { organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { startProxy } from '@quorum-operator/tools/demo/proxy.ts';
import { type Issuer, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';
import { PROGRAM, quorum } from './kubectl-quorum.ts';

export interface Payer {
  readonly namespace: string;
  readonly signer: string;
  readonly password: string;
  jwt(): Promise<string>;
}

export interface Payment {
  /** Address of the ERC-20 contract. */
  readonly token: string;
  readonly payee: string;
  /** In the token's base units. */
  readonly amount: number;
  readonly reference: string;
  /** Required if the signer has several accounts. */
  readonly account?: string;
}

/** Enrols a user at a signer of the example, through the gateway of `node`. */
export async function enrolPayer(
  cluster: Cluster,
  images: Images,
  issuer: Issuer,
  node: string,
  signer = `${issuer.organization}-signer`,
): Promise<Payer> {
  const user = 'petra';
  const passwords = await enrolUsers(cluster, images, issuer, node, [user], signer);
  return {
    namespace: organizationNamespace(issuer.organization),
    signer,
    password: passwords.get(user)!,
    jwt: () => issuer.token(user, USER_SCOPE),
  };
}

/** Returns the address of a new token, whose supply belongs to the signer's first account. */
export function deployTokenAs(cluster: Cluster, payer: Payer): Promise<string> {
  return withLogin(payer, (login) => deployTokenThrough(PROGRAM, ['--kubeconfig', cluster.kubeconfig, ...login]));
}

/** Like `deployTokenAs`, through the proxy of the plugin with the given main file. */
export async function deployTokenThrough(plugin: string, flags: readonly string[]): Promise<string> {
  const proxy = await startProxy(process.execPath, [plugin, 'proxy', '--port', '0', ...flags], process.env);
  try {
    const [account] = await call<[string]>(proxy.url, 'eth_accounts');
    return (await deployToken(proxy.url, account)).contractAddress;
  } finally {
    await proxy.stop();
  }
}

/** Returns the JSON output of `kubectl quorum pay`, also for a refusal. Throws if no gateway was reached. */
export function pay(cluster: Cluster, payer: Payer, payment: Payment, ...flags: string[]): Promise<{ hash?: string }> {
  const { amount, payee, token, reference, account } = payment;
  const command = ['pay', String(amount), payee, '--token', token, '--reference', reference, '--wait', '60', ...flags];
  command.push('--units', 'base');
  if (account !== undefined) command.push('--account', account);
  return withLogin(payer, async (login) => {
    const { stdout, stderr } = await quorum(cluster, ...command, ...login, '-o', 'json');
    if (stdout === '') throw new Error(`kubectl quorum ${command.join(' ')}: ${stderr}`);
    return JSON.parse(stdout);
  });
}

/** Signs a file that pays one token to each payee, and returns the plugin's JSON output without waiting for blocks. */
export function payFile(
  cluster: Cluster,
  payer: Payer,
  token: string,
  payees: readonly string[],
): Promise<PaymentFile> {
  return withLogin(payer, async (login, folder) => {
    const file = join(folder, 'payments.csv');
    await writeFile(file, ['recipient,amount,reference', ...payees.map((to, at) => `${to},1,row/${at}`)].join('\n'));
    const command = ['pay', '--file', file, '--token', token, '--yes', '--wait', '0'];
    const { stdout, stderr } = await quorum(cluster, ...command, ...login, '-o', 'json');
    if (stdout === '') throw new Error(`kubectl quorum ${command.join(' ')}: ${stderr}`);
    return JSON.parse(stdout);
  });
}

/** Passes the plugin's flags for the user's signer, JWT and password to `use`, with a temporary folder. */
export async function withLogin<T>(payer: Payer, use: (flags: string[], folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'quorum-payer-'));
  const [jwt, password] = [join(folder, 'jwt'), join(folder, 'password')];
  try {
    await writeFile(jwt, await payer.jwt(), { mode: 0o600 });
    await writeFile(password, payer.password, { mode: 0o600 });
    return await use(
      ['-n', payer.namespace, '--signer', payer.signer, '--token-file', jwt, '--password-file', password],
      folder,
    );
  } finally {
    await rm(folder, { recursive: true });
  }
}
