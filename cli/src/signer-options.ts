import { readFile } from 'node:fs/promises';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ValuesOf } from './command-line.ts';
import { cluster, outputOption } from './options.ts';
import { routeOptions } from './route/options.ts';
import { withRoute } from './route/route.ts';
import { readSecret } from './secrets.ts';
import { SignerDoor } from './signer-door.ts';

/** How to reach a gateway, and the caller's identity. */
export const gatewayOptions = { '--token-file <FILE>': 'File that contains your JWT', ...routeOptions } as const;

export const signerOptions = {
  '--signer <NAME>': 'Name of the HsmSigner. Default, except for check: the only one in the namespace',
  ...gatewayOptions,
  '--password-file <FILE>': 'File that contains your password, or - for standard input. Default: prompt for it',
  '--session-file <FILE>': 'File that contains a session secret to use instead of the password',
  '--new-password-file <FILE>': 'For enrol, init and password: file that contains the new password',
  '--pin-file <FILE>':
    'For init: file with the current PIN, instead of the PIN in the Secret. For pin rotate: file with the new PIN, instead of a random one',
  '--changed-at-token': 'For pin rotate: the HSM token already has the PIN in --pin-file',
  '--code-file <FILE>': 'For enrol: file that contains the invitation code. For invite: file to write the code to',
  '--secret-file <FILE>': 'For session: file to write the session secret to, with mode 0600',
  '--issuer <URL>': "For invite: issuer of the user's JWTs. Default: the issuer of your JWT",
  '--role <ROLE>': ['For invite: role of the user, either user or administrator', 'user'],
  '--seconds <N>': 'For invite and session: lifetime of the invitation or session',
  '--all': 'For sessions: list the sessions of all users',
  '--force':
    'For disable and delete: allow removing the last administrator. The organization must then run init again with the PIN',
  '--timeout <SECONDS>': ['For check: how long to wait for the report', '600'],
  ...outputOption,
} as const;

export type Values = ValuesOf<typeof signerOptions>;

export type DoorValues = Partial<ValuesOf<typeof gatewayOptions> & Pick<Values, 'signer'>>;

/** The caller's JWT. @throws Error when there is no token */
export async function tokenOf(values: DoorValues): Promise<string> {
  const file = values['token-file'];
  if (file === undefined)
    throw new Error('--token-file is required. Pass a file that contains your JWT for this organization');
  const token = (await readFile(file, 'utf8')).trim();
  if (!/^[\x21-\x7e]+$/.test(token))
    throw new Error(`--token-file ${file}: the file does not contain a JWT. Expected one line without spaces`);
  return token;
}

/** Calls `use` with the signer's gateway and the caller's JWT, and then removes the route. */
export async function withGateway<T>(
  values: DoorValues,
  use: (door: SignerDoor, token: string, signer: string | undefined) => Promise<T>,
): Promise<T> {
  const token = await tokenOf(values);
  return withRoute(values, ({ url, agent, signer }) => use(new SignerDoor({ url, agent, token }), token, signer));
}

type Data = KubeObject & { data?: Record<string, string> };

/** The PIN of init: of a file, or out of the signer's Secret with the caller's own rights. */
export async function initialPin(values: Values): Promise<string> {
  const { namespace, signer: name } = values;
  if (values['pin-file'] !== undefined) return readSecret(sourceOf(values, 'pin-file', 'Account token PIN'));
  if (!name || !namespace)
    throw new Error('init needs --pin-file FILE, or --signer NAME and -n NAMESPACE to read the PIN from its Secret');
  const client = cluster(values);
  const found = await client.get<HsmSigner & KubeObject>(HSMSIGNERS, { namespace, name });
  if (found === undefined) throw new Error(`HsmSigner ${namespace}/${name} does not exist`);
  const secretName = found.spec.token.pinSecretRef?.name ?? `${name}-pin`;
  const secret = await client.get<Data>(SECRETS, { namespace, name: secretName });
  const encoded = secret?.data?.['account-pin'];
  if (encoded === undefined)
    throw new Error(`Secret ${namespace}/${secretName} has no key account-pin. Pass the PIN with --pin-file FILE`);
  return Buffer.from(encoded, 'base64').toString('utf8').trim();
}

type SecretOption = 'password-file' | 'new-password-file' | 'pin-file' | 'code-file';

/** Where a secret comes from. */
export const sourceOf = (values: Values, option: SecretOption, prompt: string) => ({
  file: values[option],
  prompt,
  option: `--${option}`,
});
