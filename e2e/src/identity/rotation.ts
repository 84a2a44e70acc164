import { once } from 'node:events';
import { request } from 'node:https';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { decodeProtectedHeader } from 'jose';
import type { GatewayRig } from './gateway-rig.ts';

export interface ProviderTls {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export async function providerTls(): Promise<ProviderTls> {
  const now = new Date();
  const ca = await createCa({ commonName: 'provider CA', now, days: 1 });
  const names = { commonName: 'provider', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'], uris: [] };
  const { certificatePem, keyPem } = await issueCertificate({ ca, now, days: 1, ...names, usages: ['server'] });
  return { ca: ca.certificatePem, cert: certificatePem, key: keyPem };
}

export interface ProviderCall {
  readonly method?: string;
  readonly token?: string;
  readonly body?: URLSearchParams | object;
}

// biome-ignore lint/suspicious/noExplicitAny: provider responses have many shapes
export async function callProvider(url: string, { ca }: ProviderTls, call: ProviderCall = {}): Promise<any> {
  const { body, token, method = body ? 'POST' : 'GET' } = call;
  const isForm = body instanceof URLSearchParams;
  const headers = {
    'content-type': isForm ? 'application/x-www-form-urlencoded' : 'application/json',
    ...(token && { authorization: `Bearer ${token}` }),
  };
  const sent = request(url, { ca, method, headers }).end(isForm ? body.toString() : JSON.stringify(body));
  const [response] = await once(sent, 'response');
  const text = Buffer.concat(await response.toArray()).toString();
  if (response.statusCode >= 300) throw new Error(`${method} ${url} answered ${response.statusCode}: ${text}`);
  return text === '' ? undefined : JSON.parse(text);
}

const CLIENTS = 4;
const CALLS_PER_TOKEN = 10;

/**
 * Runs `rotate` after `calls` responses, and stops after as many with the new key. Calls are not retried. Returns the
 * number of responses by `<alg> <result>`.
 */
export async function rotateUnderLoad(
  rig: GatewayRig,
  newToken: () => Promise<string>,
  rotate: () => Promise<unknown>,
  calls: number,
): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  const byKey = new Map<string | undefined, number>();
  let running = true;
  const client = async () => {
    while (running) {
      const token = await newToken();
      const { alg, kid } = decodeProtectedHeader(token);
      for (let call = 0; call < CALLS_PER_TOKEN; call += 1) {
        const outcome = `${alg} ${await rig.call(token)}`;
        counts[outcome] = (counts[outcome] ?? 0) + 1;
        byKey.set(kid, (byKey.get(kid) ?? 0) + 1);
      }
    }
  };
  const drive = async () => {
    const keysUsed = () => [...byKey.values()].filter((count) => count >= calls).length;
    await until(async () => keysUsed() >= 1, 'calls with the first key', 120_000);
    await rotate();
    await until(async () => keysUsed() >= 2, 'calls with the second key', 120_000);
  };
  await Promise.all([...Array.from({ length: CLIENTS }, client), drive().finally(() => (running = false))]);
  return counts;
}
