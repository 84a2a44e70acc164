import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { OPERATOR_URI } from '@quorum-operator/common/base/names.ts';
import { type Ca, createCa, type IssuedCertificate, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Fence } from '@quorum-operator/common/kube/client.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { GatewayClient, type GatewayTarget } from './client.ts';
import { operatorCredentials } from './credentials.ts';

const now = new Date();
const servername = 'alpha-validator.demo-alpha.svc';
let organization: Ca;
let other: Ca;
let operator: Ca;
let server: Server;
let target: GatewayTarget;
let credentials: IssuedCertificate;
const requests: { serial: string; socket: number | undefined; body: string; url: string | undefined }[] = [];

const newCa = (commonName: string) => createCa({ commonName, now, days: 1 });
const leaf = (by: Ca, uris: string[], dnsNames: string[] = []) =>
  issueCertificate({ ca: by, now, days: 1, commonName: 'x', uris, dnsNames, usages: ['server', 'client'] });
const client = (use: () => IssuedCertificate | undefined, timeoutMs = 30_000, fence?: Fence) =>
  new GatewayClient({
    timeoutMs,
    fence,
    credentials: () => {
      const pair = use();
      return pair && { certificate: pair.certificatePem, key: pair.keyPem };
    },
  });

beforeAll(async () => {
  [organization, other, operator] = await Promise.all([newCa('alpha'), newCa('bravo'), newCa('operator')]);
  credentials = await leaf(operator, [OPERATOR_URI]);
  const own = await leaf(organization, [], [servername]);
  server = createServer(
    {
      cert: own.certificatePem,
      key: own.keyPem,
      ca: operator.certificatePem,
      requestCert: true,
      rejectUnauthorized: true,
    },
    async (request, response) => {
      let body = '';
      for await (const chunk of request) body += chunk;
      const serial = (request.socket as TLSSocket).getPeerCertificate().serialNumber;
      requests.push({ serial, socket: request.socket.remotePort, body, url: request.url });
      if (request.url === '/status') return response.end('{"time":"t","reachable":true,"blockNumber":7}');
      if (request.url === '/metrics') return response.end('chain_head_block 7\n');
      if (request.url === '/evidence') return response.writeHead(403).end();
      const { method } = JSON.parse(body) as { method: string };
      if (method === 'net_peerCount') return response.end('{"result":"0x3"}');
      if (method === 'istanbul_candidates') return response.end('not json');
      if (method === 'admin_peers') return undefined; // never responds
      return response.end('{"error":{"code":-32601,"message":"no such method"}}');
    },
  ).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  const { port } = server.address() as AddressInfo;
  target = { address: '127.0.0.1', port, servername, caBundle: organization.certificatePem };
});

afterAll(() => {
  server.closeAllConnections();
  server.close();
});

describe('the ops port client', () => {
  it('reads status, metrics and RPC results, and reuses connections', async () => {
    const gateways = client(() => credentials);
    expect(await gateways.status(target)).toEqual({ time: 't', reachable: true, blockNumber: 7 });
    expect(await gateways.metrics(target)).toBe('chain_head_block 7\n');
    expect(await gateways.consensus(target, 'net_peerCount')).toBe('0x3');
    for (let call = 0; call < 5; call++) await gateways.status(target);
    expect(new Set(requests.map(({ socket }) => socket)).size).toBeLessThan(4);
    await gateways.close();
  });

  it.each([
    ['has another name in its certificate', () => ({ servername: 'bravo-validator.demo-bravo.svc' }), 'unreachable'],
    ['belongs to another organization', () => ({ caBundle: other.certificatePem }), 'unreachable'],
    ['is not listening', () => ({ port: 1 }), 'unreachable'],
  ])('reports as unreachable a gateway that %s', async (_, change, kind) => {
    const gateways = client(() => credentials);
    await expect(gateways.status({ ...target, ...change() })).rejects.toMatchObject({ name: 'GatewayError', kind });
    await gateways.close();
  });

  it('reports a refused client certificate as unreachable', async () => {
    const foreign = await leaf(other, [OPERATOR_URI]);
    const gateways = client(() => foreign);
    await expect(gateways.status(target)).rejects.toMatchObject({ kind: 'unreachable' });
    await gateways.close();
  });

  it('reports a missing client certificate', async () => {
    await expect(client(() => undefined).status(target)).rejects.toMatchObject({ kind: 'credentials' });
  });

  it.each([
    ['a status other than 2xx', (gateways: GatewayClient) => gateways.evidence(target), 'refused'],
    [
      'a JSON-RPC error',
      (gateways: GatewayClient) => gateways.consensus(target, 'istanbul_propose', ['0x1', true]),
      'rpc',
    ],
    ['a status of another shape', (gateways: GatewayClient) => gateways.tesseraStatus(target), 'answer'],
    ['evidence of another shape', (gateways: GatewayClient) => gateways.reach(target, []), 'answer'],
    [
      'a response that is not JSON',
      (gateways: GatewayClient) => gateways.consensus(target, 'istanbul_candidates'),
      'answer',
    ],
  ])('has a distinct error kind for %s', async (_, call, kind) => {
    const gateways = client(() => credentials);
    await expect(call(gateways)).rejects.toMatchObject({ kind });
    await gateways.close();
  });

  it('times out without a response', async () => {
    const gateways = client(() => credentials, 300);
    await expect(gateways.consensus(target, 'admin_peers')).rejects.toMatchObject({ kind: 'unreachable' });
    await gateways.close();
  });

  it('reads, but changes no peer or vote, while its fence is closed', async () => {
    const gateways = client(
      () => credentials,
      30_000,
      () => Promise.reject(new Error('closed')),
    );
    const before = requests.length;
    for (const method of ['admin_addPeer', 'admin_removePeer', 'istanbul_propose', 'istanbul_discard'] as const)
      await expect(gateways.consensus(target, method)).rejects.toMatchObject({ kind: 'unreachable' });
    expect(requests).toHaveLength(before);
    expect(await gateways.consensus(target, 'net_peerCount')).toBe('0x3');
    await gateways.close();
  });

  it('uses a renewed certificate with the next call', async () => {
    let current = credentials;
    const gateways = client(() => current);
    await gateways.status(target);
    current = await leaf(operator, [OPERATOR_URI]);
    await gateways.status(target);
    const [before, after] = requests.slice(-2);
    expect(after!.serial).not.toBe(before!.serial);
    await gateways.close();
  });
});

describe("the operator's certificate", () => {
  const encoded = (text: string) => Buffer.from(text).toString('base64');

  it('reads the certificate on every call until it exists, then caches it for a minute', async () => {
    let secret: object | undefined;
    let reads = 0;
    let time = 0;
    const get = async () => {
      reads++;
      return secret as never;
    };
    const read = operatorCredentials({ get }, 'quorum-operator', () => new Date(time));
    expect(await read()).toBeUndefined();
    secret = { data: { 'tls.crt': encoded('certificate'), 'tls.key': encoded('key') } };
    expect(await read()).toEqual({ certificate: 'certificate', key: 'key' });
    await read();
    expect(reads).toBe(2);
    time = 61_000;
    await read();
    expect(reads).toBe(3);
  });
});
