import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createHttpsServer, type Server as HttpsServer, request as httpsRequest } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { evidenceSchema } from '@quorum-operator/common/contracts/evidence.ts';
import {
  readTesseraSidecarConfig,
  tesseraSidecarConfigSchema,
} from '@quorum-operator/common/contracts/tessera-sidecar-config.ts';
import { tesseraStatusSchema } from '@quorum-operator/common/contracts/tessera-status.ts';
import { type Ca, createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import pino from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tesseraMetrics } from './metrics.ts';
import { startTesseraSidecar, type TesseraSidecar } from './server.ts';

const OPERATOR = 'quorum-operator://operator/operator/operator/quorum-operator';
const now = new Date();
let organization: Ca;
let operator: Ca;
let untrustedCa: Ca;

async function leaf(ca: Ca, uri: string) {
  return issueCertificate({
    ca,
    now,
    days: 1,
    commonName: 'test',
    uris: [uri],
    dnsNames: ['localhost'],
    usages: ['client', 'server'],
  });
}

beforeAll(async () => {
  [organization, operator, untrustedCa] = (await Promise.all(
    ['organization', 'operator', 'stranger'].map((commonName) => createCa({ commonName, now, days: 1 })),
  )) as [Ca, Ca, Ca];
});

describe('Tessera metrics conversion', () => {
  const labels = { consortium: 'demo', organization: 'alpha', tessera: 'alpha-tessera' };
  it('adds type, help, labels and snake case, and counts dropped lines', () => {
    const text = tesseraMetrics(
      'tessera_ThirdParty_GET_upCheck_AverageTime_ms 1.2\ntessera_ThirdParty_GET_upCheck_RequestCount 7\n<html>\n\n',
      labels,
    );
    const suffix = '{consortium="demo",organization="alpha",tessera="alpha-tessera"}';
    expect(text.split('\n')).toEqual([
      "# HELP tessera_third_party_get_up_check_average_time_ms As reported by Tessera's third-party server.",
      '# TYPE tessera_third_party_get_up_check_average_time_ms gauge',
      `tessera_third_party_get_up_check_average_time_ms${suffix} 1.2`,
      "# HELP tessera_third_party_get_up_check_request_count_total As reported by Tessera's third-party server.",
      '# TYPE tessera_third_party_get_up_check_request_count_total counter',
      `tessera_third_party_get_up_check_request_count_total${suffix} 7`,
      "# HELP tessera_metrics_lines_dropped Lines in Tessera's metrics output that were dropped because they are not valid metrics.",
      '# TYPE tessera_metrics_lines_dropped gauge',
      `tessera_metrics_lines_dropped${suffix} 1`,
      '',
    ]);
  });
});

describe('Tessera sidecar listeners', () => {
  let folder: string;
  let tessera: Server;
  let tesseraSidecar: TesseraSidecar;
  let responding = true;
  let p2p: HttpsServer;
  let database: [number, string] = [404, 'Message with hash was not found'];
  let keys = ['a2V5'];

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'companion-'));
    const server = await leaf(organization, 'quorum-operator://demo/alpha/tessera/alpha-tessera');
    const own = { cert: server.certificatePem, key: server.keyPem, ca: organization.certificatePem, requestCert: true };
    tessera = createServer((request, response) => {
      if (!responding) return response.writeHead(503).end();
      const body: Record<string, string> = {
        '/upcheck': "I'm up!",
        '/version': '24.4.1',
        '/keys': JSON.stringify({ keys: keys.map((key) => ({ key })) }),
        '/metrics': 'tessera_ThirdParty_GET_upCheck_RequestCount 3\n',
      };
      response.writeHead(body[request.url!] === undefined ? 404 : 200).end(body[request.url!]);
    });
    const socket = join(folder, 'tessera.sock');
    await new Promise<void>((resolve) => tessera.listen(socket, resolve));
    p2p = createHttpsServer(own, (request, response) => {
      // Jetty rejects other host names in the same way.
      if (request.headers.host !== 'localhost') return response.writeHead(400).end('Invalid SNI');
      const [status, text] = request.url === '/resend' ? database : [200, '{}'];
      response.writeHead(status).end(text);
    });
    await new Promise<void>((resolve) => p2p.listen(0, '127.0.0.1', resolve));
    const files = {
      certFile: server.certificatePem,
      keyFile: server.keyPem,
      organizationCaFile: organization.certificatePem,
      operatorCaFile: operator.certificatePem,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    const config = tesseraSidecarConfigSchema.parse({
      node: { name: 'alpha-tessera', namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo' },
      listen: { ops: { host: '127.0.0.1', port: 0 }, probes: { host: '127.0.0.1', port: 0 } },
      tls: Object.fromEntries(Object.keys(files).map((name) => [name, join(folder, name)])),
      tessera: {
        thirdParty: socket,
        p2p: `https://127.0.0.1:${(p2p.address() as AddressInfo).port}`,
        publicKeys: ['a2V5'],
      },
      evidence: { processes: [{ container: 'tessera', uid: 4_000_000_000 }] },
    });
    tesseraSidecar = await startTesseraSidecar(config, pino({ level: 'silent' }));
  });

  afterAll(async () => {
    await tesseraSidecar.stop();
    tessera.close();
    p2p.close();
    rmSync(folder, { recursive: true });
  });

  function get(path: string, client?: { certificatePem: string; keyPem: string }, method = 'GET') {
    return new Promise<{ status: number; body: string }>((resolve, reject) => {
      const call = httpsRequest(
        {
          host: 'localhost',
          port: tesseraSidecar.opsPort,
          path,
          method,
          agent: false,
          ca: organization.certificatePem,
          cert: client?.certificatePem,
          key: client?.keyPem,
        },
        (response) => {
          let body = '';
          response.on('data', (chunk) => {
            body += chunk;
          });
          response.on('end', () => resolve({ status: response.statusCode!, body }));
        },
      );
      call.on('error', reject);
      call.end();
    });
  }

  it('serves status, metrics and evidence to the operator', async () => {
    const client = await leaf(operator, OPERATOR);
    const status = await get('/status', client);
    const { notAfter, sha256 } = JSON.parse(status.body).certificate.file;
    expect(tesseraStatusSchema.parse(JSON.parse(status.body))).toMatchObject({
      reachable: true,
      ready: true,
      version: '24.4.1',
      publicKeys: ['a2V5'],
      missingKeys: [],
      database: { state: 'reachable' },
      certificate: { file: { notAfter, sha256 }, served: { notAfter, sha256 } },
      jvm: { runtime: 'absent' },
      peers: [],
    });
    const metrics = await get('/metrics', client);
    expect(metrics.body).toContain(
      'quorum_tessera_up{consortium="demo",organization="alpha",tessera="alpha-tessera"} 1',
    );
    expect(metrics.body).toMatch(/request_count_total\{.*\} 3/);
    const evidence = evidenceSchema.parse(JSON.parse((await get('/evidence', client)).body));
    expect(evidence).toMatchObject({ processes: [], missing: ['tessera'], own: { uid: process.getuid!() } });
    expect(evidence.unixSockets).toEqual([{ name: 'ThirdParty', path: join(folder, 'tessera.sock'), answers: true }]);
    expect((await get('/other', client)).status).toBe(404);
    expect((await get('/status', client, 'POST')).status).toBe(405);
  });

  it("accepts the organization's monitoring certificate and refuses other clients", async () => {
    await expect(get('/status')).rejects.toMatchObject({ code: 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED' });
    await expect(get('/status', await leaf(untrustedCa, OPERATOR))).rejects.toMatchObject({ code: 'ECONNRESET' });
    // An organization's CA cannot issue operator certificates, under any URI.
    for (const uri of [OPERATOR, 'quorum-operator://demo/alpha/operator/quorum-operator']) {
      expect((await get('/status', await leaf(organization, uri))).status).toBe(403);
    }
    const monitoring = (of: string) => leaf(organization, `quorum-operator://demo/${of}/monitoring/prometheus`);
    expect((await get('/metrics', await monitoring('alpha'))).status).toBe(200);
    expect((await get('/metrics', await monitoring('bravo'))).status).toBe(403);
    expect((await get('/status', await leaf(organization, 'quorum-operator://demo/alpha/node/n'))).status).toBe(403);
  });

  it("answers probes with bare status codes that follow Tessera's health", async () => {
    const probe = async (path: string) => {
      const response = await fetch(`http://127.0.0.1:${tesseraSidecar.probesPort}${path}`);
      return [response.status, await response.text()];
    };
    expect(await probe('/livez')).toEqual([200, '']);
    expect(await probe('/readyz')).toEqual([200, '']);
    expect(await probe('/livez/tessera')).toEqual([200, '']);
    expect(await probe('/evidence')).toEqual([404, '']);
    responding = false;
    try {
      expect(await probe('/livez')).toEqual([200, '']);
      await expect.poll(() => probe('/readyz'), { timeout: 30_000 }).toEqual([503, '']);
      expect(await probe('/livez/tessera')).toEqual([503, '']);
      const { body } = await get('/metrics', await leaf(operator, OPERATOR));
      expect(body).toMatch(/quorum_tessera_up\{.*\} 0/);
    } finally {
      responding = true;
    }
  });

  it.each<[string, () => void, object]>([
    [
      'its database',
      () => {
        database = [500, 'Internal Server Error'];
      },
      { database: { state: 'unreachable', message: 'Tessera returned HTTP 500: Internal Server Error' } },
    ],
    [
      'a key',
      () => {
        keys = ['b3RoZXI='];
      },
      { missingKeys: ['a2V5'], database: { state: 'reachable' } },
    ],
  ])(
    'reports Tessera as live but not ready without %s, and names the cause',
    async (_, take, expectedStatus) => {
      const [before, had] = [database, keys];
      const probe = async (path: string) =>
        (await fetch(`http://127.0.0.1:${tesseraSidecar.probesPort}${path}`)).status;
      await expect.poll(() => probe('/readyz'), { timeout: 30_000 }).toBe(200);
      take();
      try {
        await expect.poll(() => probe('/readyz'), { timeout: 30_000 }).toBe(503);
        expect(await probe('/livez/tessera')).toBe(200);
        const client = await leaf(operator, OPERATOR);
        expect(JSON.parse((await get('/status', client)).body)).toMatchObject({
          reachable: true,
          ready: false,
          ...expectedStatus,
        });
        expect((await get('/metrics', client)).body).toMatch(/quorum_tessera_ready\{.*\} 0/);
      } finally {
        [database, keys] = [before, had];
      }
      await expect.poll(() => probe('/readyz'), { timeout: 30_000 }).toBe(200);
    },
    60_000,
  );

  it('finishes a request that is in flight when the sidecar stops', async () => {
    let stopped: Promise<void> | undefined;
    tessera.prependListener('request', ({ url }) => {
      if (url === '/metrics') stopped = tesseraSidecar.stop();
    });
    expect((await get('/metrics', await leaf(operator, OPERATOR))).status).toBe(200);
    await stopped;
  });
});

it('names the invalid fields of a configuration', () => {
  const folder = mkdtempSync(join(tmpdir(), 'companion-'));
  writeFileSync(join(folder, 'companion.json'), '{"node":{"name":"x"},"tls":{}}');
  expect(() => readTesseraSidecarConfig(join(folder, 'companion.json'))).toThrow(/node\.namespace: .*tls\.certFile: /);
  rmSync(folder, { recursive: true });
});
