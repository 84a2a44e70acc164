import { generateKeyPairSync } from 'node:crypto';
import { Agent, request } from 'node:https';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import type {
  BurstEvidence,
  CallEvidence,
  GatewayEvidence,
  TokenEvidence,
} from '@quorum-operator/common/contracts/evidence.ts';
import type { GatewayConfig, SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { SignJWT } from 'jose';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { probeAddresses } from '../../base/probe-addresses.ts';
import { CANARY } from './canary.ts';
import type { OwnTls } from './handshake.ts';

export interface GatewayTarget {
  readonly config: Pick<GatewayConfig, 'cors' | 'page' | 'limits' | 'issuers' | 'signer' | 'upstream'>;
  /** Returns the current issuers, if they can differ from those in the configuration. */
  readonly issuers?: () => GatewayConfig['issuers'];
  readonly port: () => number;
  readonly tls: () => OwnTls;
  /** geth on loopback. */
  readonly chain: ChainClient;
}

const TIMEOUT_MS = 4_000;
/** Can be long, because the burst runs in the background. */
const BURST_TIMEOUT_MS = 20_000;
/** Methods that a node's certificate must never reach. Tracing, if enabled, requires a user's scope. */
const NEVER_EXPOSED = [
  'admin_peers',
  'debug_traceTransaction',
  'miner_start',
  'personal_listAccounts',
  'debug_dumpBlock',
] as const;
const UNLISTED = 'https://checklist.invalid';

export async function probeGateway({ config, issuers, port, tls, chain }: GatewayTarget): Promise<GatewayEvidence> {
  const call = caller(port(), tls);
  const [origin] = config.cors.origins;
  const { hsm, service } = config.signer ?? {};
  // Without a local geth, the call would go to another gateway, which would count it as a client's.
  const callGeth = (method: string): Promise<unknown> | undefined =>
    config.upstream === null ? undefined : chain.call(method, []).catch(() => undefined);
  const [withoutToken, foreignToken, wrongScope, neverExposed, listed, unlisted, accounts, modules, nodeInfo] =
    await Promise.all([
      call('call without token', { method: 'eth_blockNumber' }),
      foreignJwt(issuers?.() ?? config.issuers).then((token) =>
        call('token signed with an untrusted key', { method: 'eth_blockNumber', token }),
      ),
      call('method without scope', { method: 'eth_accounts', certificate: true }),
      Promise.all(NEVER_EXPOSED.map((method) => call(method, { method, certificate: true }))),
      origin === undefined ? undefined : call('listed origin', { origin }),
      call('unlisted origin', { origin: UNLISTED }),
      callGeth('eth_accounts'),
      callGeth('rpc_modules'),
      callGeth('admin_nodeInfo'),
    ]);
  const chainConfiguration = configurationOf(nodeInfo);
  return {
    time: new Date().toISOString(),
    withoutToken,
    foreignToken,
    wrongScope,
    neverExposed,
    ...(listed === undefined || origin === undefined ? {} : { listedOrigin: { ...listed, origin } }),
    unlistedOrigin: { ...unlisted, origin: UNLISTED },
    ...(Array.isArray(accounts) ? { accounts: accounts.map(String) } : {}),
    ...(typeof modules === 'object' && modules !== null ? { modules: Object.keys(modules) } : {}),
    ...(chainConfiguration === undefined ? {} : { chainConfiguration }),
    ...(hsm === undefined ? {} : { token: tokenOf(hsm) }),
    ...(service === undefined ? {} : { serviceToken: tokenOf(service.hsm) }),
    limits: { ...config.limits },
    origins: [...config.cors.origins],
    page: config.page && { issuer: config.page.issuer, clientId: config.page.clientId },
  };
}

function tokenOf({ tokenLabel, tokenSerial }: SignerConfig['hsm']): TokenEvidence {
  return { label: tokenLabel, serial: tokenSerial };
}

/** GoQuorum reports the chain configuration per protocol, and the protocols depend on the consensus. */
function configurationOf(nodeInfo: unknown): Record<string, unknown> | undefined {
  const { protocols } = (nodeInfo ?? {}) as { protocols?: Record<string, { config?: unknown } | undefined> };
  const config = protocols?.istanbul?.config ?? protocols?.eth?.config;
  return typeof config === 'object' && config !== null ? { ...config } : undefined;
}

/** Exceeds the rate limit for unauthenticated clients, while a second client sends one request. */
export async function probeBurst({ port, tls }: GatewayTarget, atOnce = 90): Promise<BurstEvidence> {
  // Use a new address each time, because bans last minutes. Use few connections, so that the request limit is hit and
  // not the handshake limit.
  const agent = new Agent({ keepAlive: true, maxSockets: 6 });
  const localAddress = probeAddresses.burst(burstNumber++);
  const burst = caller(port(), tls, { localAddress, agent, timeoutMs: BURST_TIMEOUT_MS });
  const other = caller(port(), tls, {
    localAddress: probeAddresses.bystander,
    agent: false,
    timeoutMs: BURST_TIMEOUT_MS,
  });
  const meanwhile = other('call from another client', { method: 'eth_chainId', certificate: true });
  const responses: CallEvidence[] = [];
  const refusals = () => responses.filter(({ status }) => status === 429 || status === 0).length;
  // On a busy host the calls are slow enough for the allowance to refill, so send further waves.
  for (let wave = 0; wave < MAX_WAVES && refusals() === 0; wave += 1) {
    const calls = Array.from({ length: atOnce }, () => burst('burst', { method: 'eth_blockNumber' }));
    responses.push(...(await Promise.all(calls)));
  }
  const { status } = await meanwhile;
  agent.destroy();
  return {
    time: new Date().toISOString(),
    sent: responses.length,
    refused: refusals(),
    // Any response counts, unless it is a rate limit or overload.
    othersServed: status > 0 && status !== 429 && status !== 503,
  };
}
let burstNumber = 0;
const MAX_WAVES = 5;

interface Call {
  readonly method?: string;
  readonly token?: string;
  readonly certificate?: boolean;
  readonly origin?: string;
}

interface CallerOptions {
  readonly localAddress: string;
  readonly agent: Agent | false;
  readonly timeoutMs: number;
}

/**
 * Uses node:https, because the status counts even if the gateway cuts off the body, where `httpRequest` fails.
 * @returns a function that sends one call; its status is 0 for a closed connection and -1 for a timeout
 */
function caller(
  port: number,
  tls: () => OwnTls,
  { localAddress, agent, timeoutMs }: CallerOptions = {
    localAddress: probeAddresses.caller,
    agent: false,
    timeoutMs: TIMEOUT_MS,
  },
) {
  return (label: string, { method, token, certificate, origin }: Call): Promise<CallEvidence> =>
    new Promise((resolve) => {
      const { cert, key } = tls();
      const body = method === undefined ? undefined : JSON.stringify({ jsonrpc: '2.0', id: 1, method, params: [] });
      const call = request(
        {
          host: '127.0.0.1',
          port,
          localAddress,
          method: body === undefined ? 'OPTIONS' : 'POST',
          path: '/',
          agent,
          timeout: timeoutMs,
          // This is the pod's own listener. handshake.ts checks its certificate.
          rejectUnauthorized: false,
          ...(certificate ? { cert, key } : {}),
          headers: {
            ...(body === undefined
              ? { 'access-control-request-method': 'POST' }
              : { 'content-type': 'application/json' }),
            ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
            ...(origin === undefined ? {} : { origin }),
            ...(certificate ? { 'quorum-password': CANARY } : {}),
          },
        },
        async (response) => {
          let text = '';
          try {
            for await (const chunk of response) if (text.length < 65_536) text += chunk;
          } catch {
            // A partial body is enough.
          }
          const allowed = response.headers['access-control-allow-origin'];
          const code = errorCode(text);
          resolve({
            what: label,
            status: response.statusCode ?? 0,
            ...(code === undefined ? {} : { code }),
            ...(typeof allowed === 'string' ? { allowedOrigin: allowed } : {}),
          });
        },
      );
      call.on('timeout', () => {
        resolve({ what: label, status: -1 });
        call.destroy();
      });
      call.on('error', () => resolve({ what: label, status: 0 }));
      call.end(body);
    });
}

function errorCode(text: string): number | undefined {
  const code = (parseJson(text) as { error?: { code?: unknown } } | undefined)?.error?.code;
  return typeof code === 'number' ? code : undefined;
}

/** Creates a JWT with valid claims, signed by a throwaway key. */
function foreignJwt(issuers: GatewayConfig['issuers']): Promise<string> {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const kid = issuers[0]?.jwks.keys.find((key) => key.kid !== undefined)?.kid;
  return new SignJWT({ scope: 'rpc://*_*' })
    .setProtectedHeader({ alg: 'ES256', ...(kid === undefined ? {} : { kid }) })
    .setIssuer(issuers[0]?.issuer ?? 'https://checklist.invalid')
    .setAudience(issuers[0]?.audience ?? 'checklist')
    .setSubject('checklist')
    .setIssuedAt()
    .setExpirationTime('1m')
    .sign(privateKey);
}
