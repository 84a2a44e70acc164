import type { ValuesOf } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import type { TokenSource } from '../login/token.ts';
import { hasTokenSource, tokenOptions, withTokens } from '../login/options.ts';
import { checkRouteValues, routeOptions } from '../route/options.ts';
import { type Route, type RouteSettings, withRoute } from '../route/route.ts';
import { GatewayClient } from './client.ts';
import { proofOptions } from './proof.ts';

export const gatewayOptions = { ...tokenOptions, ...routeOptions } as const;

export const signerGatewayOptions = {
  '--signer <NAME>': 'Name of the HsmSigner. Default: the only one in the namespace',
  ...gatewayOptions,
} as const;

export const signerOptions = {
  '--signer <NAME>': 'Name of the HsmSigner. Default, except for check: the only one in the namespace',
  ...gatewayOptions,
  ...proofOptions,
  '--new-password-file <FILE>': 'For enrol, init and password: file that contains the new password',
  '--pin-file <FILE>':
    'For init: file with the current PIN, instead of the PIN in the Secret. For pin rotate: file with the new PIN, instead of a random one',
  '--pin-encoding <ENCODING>':
    'For init and --changed-at-token: text, or raw if an earlier version set the PIN from a file with a byte order mark',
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

export type GatewayValues = Partial<ValuesOf<typeof gatewayOptions> & Pick<Values, 'signer'>>;

/** Gets a token before the relay pod is created, because a login can take minutes. */
export async function withRouteAndTokens<T>(
  values: GatewayValues,
  use: (route: Route, token: TokenSource) => Promise<T>,
  settings?: RouteSettings,
): Promise<T> {
  // Report a wrong option before the user is asked to log in.
  if (hasTokenSource({ ...values, 'token-file': undefined })) checkRouteValues(values);
  return withTokens(values, (token) => withRoute(values, (route) => use(route, token), settings));
}

export function withGateway<T>(
  values: GatewayValues,
  use: (gateway: GatewayClient, token: string, signer: string | undefined) => Promise<T>,
): Promise<T> {
  return withRouteAndTokens(values, async ({ url, agent, signer }, token) =>
    use(new GatewayClient({ url, agent, token }), await token(), signer),
  );
}

type SecretOption = 'new-password-file' | 'pin-file' | 'code-file';

export const sourceOf = (values: Values, option: SecretOption, prompt: string) => ({
  file: values[option],
  prompt,
  option: `--${option}`,
});
