import { randomBytes } from 'node:crypto';
import { waitAtMost } from '@quorum-operator/common/base/timeout.ts';
import type { Log, TokenSource } from '../login/token.ts';
import { directAgent } from '../route/agent.ts';
import { Gateway, type GatewayRoute, refusalOf, type Shapes } from './gateway.ts';
import { listen } from './server.ts';
import { type Credential, Session } from './session.ts';

export interface ProxyOptions {
  /** A route, or a URL with the CA in PEM. */
  readonly gateway: GatewayRoute | { readonly url: string; readonly ca: string; readonly serverName?: string };
  readonly token: TokenSource;
  /** Without a password or a credential, the proxy cannot sign. */
  readonly password?: string | undefined;
  /** Alternative to `password`. Called after the token is accepted, and only if the gateway has a signer. */
  readonly credential?: () => Promise<Credential>;
  /** Refuses signing, and also transactions that are already signed. */
  readonly readOnly?: boolean;
  /** Default: any free port. */
  readonly port?: number;
  /** Use any free port if `port` is taken. */
  readonly orFreePort?: boolean;
  /** The URL's secret path segment. Default: random. */
  readonly secret?: string | undefined;
  readonly origins?: readonly string[];
  readonly shapes?: Shapes;
  readonly log?: Log;
}

export interface RunningProxy {
  /** `http://127.0.0.1:PORT/SECRET` */
  readonly url: string;
  readonly wsUrl: string;
  /** Finishes the requests in flight and closes the session. A route passed as `gateway` stays open. */
  close(): Promise<void>;
}

/** Timeout for closing the session when the proxy stops. */
const LOGOUT_MS = 10_000;

export const newSecret = (): string => randomBytes(24).toString('hex');

/** Listens on loopback only after the gateway has accepted the token and the password. */
export async function startProxy(options: ProxyOptions): Promise<RunningProxy> {
  const { port = 0, secret = newSecret(), origins = [], shapes = 'geth', readOnly = false, log = () => {} } = options;
  const route =
    'agent' in options.gateway ? options.gateway : { ...options.gateway, agent: directAgent(options.gateway) };
  const gateway = new Gateway(route, options.token, shapes);
  await checkToken(gateway);
  const credential = await credentialFor(gateway, options, log);
  const session = new Session(gateway, credential, log);
  const logOut = async (): Promise<void> => {
    await waitAtMost(session.close(), LOGOUT_MS);
    if (route !== options.gateway) route.agent.destroy();
  };
  const listenOn = (at: number) => listen({ gateway, session, readOnly }, { port: at, secret, origins }, log);
  try {
    if (credential.kind !== 'none') await session.replace(undefined);
    const listener = await listenOn(port).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE' && options.orFreePort) return listenOn(0);
      throw new Error(`cannot listen on 127.0.0.1:${port} (${error.code}). Choose another port with --port.`);
    });
    const address = `127.0.0.1:${listener.port}/${secret}`;
    return { url: `http://${address}`, wsUrl: `ws://${address}`, close: () => listener.close().then(logOut) };
  } catch (error) {
    await logOut();
    throw error;
  }
}

/** Any JSON-RPC response except a 401 or a 404, even a missing scope, proves that the token is valid. */
async function checkToken(gateway: Gateway): Promise<void> {
  const reply = await gateway.sendRpc('{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}');
  if ([401, 404].includes(reply.status) || !reply.text.includes('"jsonrpc"')) throw refusalOf(reply);
}

async function credentialFor(gateway: Gateway, options: ProxyOptions, log: Log): Promise<Credential> {
  const { password, credential, readOnly } = options;
  if (readOnly) {
    log('Read-only: the proxy neither signs nor sends transactions.');
    return { kind: 'none' };
  }
  if (password !== undefined) return { kind: 'password', spellings: [password] };
  const hasSigner = (await gateway.send('GET', '/v1/sessions')).status !== 404;
  const found = (hasSigner && (await credential?.())) || { kind: 'none' };
  if (found.kind === 'none') {
    const why = hasSigner ? 'there is no password' : 'this gateway has no signer';
    log(`Read-only: ${why}, so the proxy cannot sign. Transactions that you sign yourself are still forwarded.`);
  }
  return found;
}
