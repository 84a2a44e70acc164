/** The plugin with only a URL and a login. A stand-in plays the gateway and the proxy in front of it. */

import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import tls from 'node:tls';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { rpc, TestPki } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { afterAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { PAYEE, quorum } from '../test/payments/treasury.ts';
import { runPlugin } from '../test/plugin.ts';
import { sendRequest, unsignedToken } from '../test/proxy/clients.ts';
import { reply, startStandInGateway } from '../test/proxy/stand-in-gateway.ts';
import { startProxy } from './proxy/start.ts';

const pki = await TestPki.create();
const gateway = await startStandInGateway(pki);
const otherCa = await createCa({ commonName: 'other', now: new Date(), days: 1 });

function file(name: string, content: string | Buffer): string {
  writeFileSync(pki.file(name), content);
  return pki.file(name);
}

const CA_FILE = pki.file('organization-ca.crt');
const CA = ['--ca-file', CA_FILE];
const ACCESS = ['--url', gateway.url, '--token-file', file('jwt', unsignedToken(9e9))];
const PROOF = ['--password-file', file('password', 'words'), '-o', 'json'];
const PAY = ['pay', '1', PAYEE, '--token=native', '--units=base', ...ACCESS, ...PROOF];
const mined = (response: ServerResponse): void => reply(response, 200, { state: 'mined', amount: '1' });

beforeEach(() => {
  gateway.next.length = 0;
  gateway.requests.length = 0;
  vi.unstubAllEnvs().stubEnv('KUBECONFIG', pki.file('no-kubeconfig'));
});
afterAll(() => {
  vi.unstubAllEnvs();
  gateway.close();
  pki.remove();
});

describe('trust', () => {
  test("pays with the system's CAs, without a kubeconfig or kubectl", async () => {
    gateway.next.push(mined);
    // Only on Linux does a variable select the system's CAs.
    const variable = process.platform === 'linux' ? 'SSL_CERT_FILE' : 'NODE_EXTRA_CA_CERTS';
    const env = { PATH: '', HOME: pki.file('no-home'), [variable]: CA_FILE };
    const { stdout } = await runPlugin(PAY, { env });
    expect(JSON.parse(stdout)).toMatchObject({ state: 'mined' });
  });

  test.each(['SSL_CERT_FILE', 'NODE_EXTRA_CA_CERTS'])(
    'reads %s if Node.js cannot list the system CAs',
    async (name) => {
      const spy = vi.spyOn(tls, 'getCACertificates').mockReturnValue(undefined as never);
      onTestFinished(() => spy.mockRestore());
      vi.stubEnv(name, CA_FILE);
      gateway.next.push(mined);
      expect(await quorum(...PAY)).toMatchObject({ code: 0 });
      // A given CA replaces the system's.
      expect(await quorum(...PAY, '--ca-file', file('other', otherCa.certificatePem))).toMatchObject({ code: 1 });
    },
  );

  test.each([
    ['DER', new X509Certificate(gateway.ca).raw],
    ['UTF-16', Buffer.from(`\ufeff${gateway.ca.replaceAll('\n', '\r\n')}`, 'utf16le')],
    ['a bundle', `${otherCa.certificatePem}\n${gateway.ca}`],
  ])('accepts a CA file in %s', async (_, content) => {
    gateway.next.push(mined);
    expect(await quorum(...PAY, '--ca-file', file('ca', content))).toMatchObject({ code: 0 });
  });

  test.each([
    ['a private CA', [], /No CA of this system.*--ca-file/],
    ['another CA', ['--ca-file', file('other', otherCa.certificatePem)], /not signed by the CA of --ca-file/],
    ['a missing CA file', ['--ca-file', pki.file('missing')], /--ca-file .*ENOENT/],
    ['a key as the CA file', ['--ca-file', file('key', otherCa.keyPem)], /--ca-file .*no PEM certificate/],
    ['another name', [...CA, '--tls-server-name', 'other.example'], /other\.example.*--tls-server-name/],
    ['-n without a kubeconfig', ['-n', 'demo-alpha'], /kubeconfig.*Omit -n/s],
  ])('sends nothing with %s, and names the option to change', async (_, flags, advice) => {
    expect(await quorum(...PAY, ...flags)).toEqual({ code: 1, stdout: '', stderr: expect.stringMatching(advice) });
    expect(gateway.requests).toEqual([]);
  });

  test.each([
    ['speaks plain HTTP', false, /does not speak TLS.*port of --url/],
    ['closes the connection', true, /spec\.rpc\.exposure\.sourceRanges/],
  ])('explains a port that %s', async (_, closes, advice) => {
    const server = createServer().on('connection', (socket) => closes && socket.destroy());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    expect(await quorum(...PAY, ...CA, '--url', url)).toMatchObject({ code: 1, stderr: expect.stringMatching(advice) });
  });
});

type Page = [status: number, type: string, body: string];

const REFUSALS: Page[] = [
  [200, 'text/html', '<html>Sign in</html>'],
  [200, 'text/plain', ''],
  [302, 'text/html', ''],
  [403, 'application/json', '{"error":{"code":403,"message":"Blocked"}}'],
  [404, 'text/plain', '404 page not found'],
  [408, 'application/problem+json', '{"type":"about:blank","title":"Timeout","reason":"timeout"}'],
  [429, 'text/plain', ''],
];
const OUTAGES: Page[] = [
  [502, 'text/plain', 'Bad Gateway'],
  [504, 'application/json', '{"message":"The upstream server is timing out"}'],
];

function answerWith([status, type, body]: Page): void {
  gateway.next.push((response) => response.writeHead(status, { 'content-type': type }).end(body));
}

describe("a response that is not the gateway's", () => {
  test.each<Page>([...REFUSALS, [200, 'application/json', '{}'], [204, 'text/plain', '']])(
    'pay reports %i %s as an unknown outcome, and sends the password once',
    async (...page) => {
      answerWith(page);
      const { code, stdout } = await quorum(...PAY, ...CA, '--idempotency-key', 'first');
      expect([code, gateway.requests.length]).toEqual([5, 1]);
      expect(JSON.parse(stdout)).toMatchObject({ state: 'unknown', idempotencyKey: 'first' });
    },
  );

  test.each(OUTAGES)('approve reports %i %s as an unknown outcome', async (...page) => {
    answerWith(page);
    const result = await quorum('approvals', 'approve', '0'.repeat(36), '--yes', ...ACCESS, ...CA, ...PROOF);
    expect(result).toMatchObject({ code: 5, stderr: expect.stringContaining(`HTTP ${page[0]}`) });
  });

  test('a dry run does not take other JSON for the verdict allowed', async () => {
    answerWith([200, 'application/json', '{}']);
    expect(await quorum(...PAY, ...CA, '--dry-run')).toMatchObject({ code: 1, stdout: '' });
  });

  test.each(REFUSALS)('other commands fail on %i %s, and write nothing', async (...page) => {
    const exported = pki.file('audit.jsonl');
    for (const command of [['balance'], ['query', 'rescan', '1', '2'], ['audit', 'export', exported]]) {
      answerWith(page);
      const stderr = expect.stringContaining(`(HTTP ${page[0]}) did not come from a gateway`);
      expect(await quorum(...command, ...ACCESS, ...CA)).toEqual({ code: 1, stdout: '', stderr });
    }
    expect(existsSync(exported)).toBe(false);
  });

  test.each([...REFUSALS, ...OUTAGES])('the proxy reports %i %s as a lost response', async (...page) => {
    const { url, close } = await startProxy({ gateway, token: async () => unsignedToken(9e9), password: 'words' });
    onTestFinished(close);
    const message = expect.stringContaining('may have been executed');
    answerWith(page);
    expect(await sendRequest(url, rpc('eth_sendTransaction', [{}]))).toMatchObject({
      status: 200,
      json: { error: { code: -32000, message } },
    });
    answerWith(page);
    expect(await sendRequest(`${url}/v1/transfers`, {})).toMatchObject({
      status: 502,
      json: { reason: 'proxy', title: message },
    });
  });
});
