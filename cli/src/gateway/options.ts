import type { ValuesOf } from '../base/command-line.ts';
import { hasTokenSource, tokenOptions, withTokens } from '../login/options.ts';
import type { TokenSource } from '../login/token.ts';
import { checkRouteValues, routeOptions } from '../route/options.ts';
import { type Route, type RouteSettings, withRoute } from '../route/route.ts';
import { GatewayClient } from './client.ts';

export const gatewayOptions = { ...tokenOptions, ...routeOptions } as const;

export const signerGatewayOptions = {
  '--signer <NAME>': 'Name of the HsmSigner. Default: the only one in the namespace',
  ...gatewayOptions,
} as const;

export type GatewayValues = Partial<ValuesOf<typeof signerGatewayOptions>>;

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
