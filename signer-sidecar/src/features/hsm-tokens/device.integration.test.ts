/** Runs `token-init` against the stand-in module, as a device with existing tokens. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { EXIT_LOGINS_NOT_SEPARATED, EXIT_PIN_REFUSED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import type { TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { TestPki } from '../../../test/gateway/gateway-fixture.ts';
import { NetworkHsm } from '../../../test/network-hsm/network-hsm.ts';

const PROGRAM = fileURLToPath(new URL('../../main.ts', import.meta.url));
const ACCOUNT = { label: 'alpha', serial: '0001', pin: 'cu-accounts:one' };
const SERVICE = { label: 'alpha-service', serial: '0002', pin: 'cu-service:two' };
const OTHER_TOKEN = { label: 'alpha', serial: '0009', pin: 'not ours' };

let device: NetworkHsm;
let pki: TestPki;
let server: Server;
let secret: { metadata: { resourceVersion: string }; data: Record<string, string> };
let folder: string;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'token-device-'));
  [device, pki] = [
    await NetworkHsm.create([OTHER_TOKEN, ACCOUNT, SERVICE], { plain_templates: 1 }),
    await TestPki.create(),
  ];
  secret = { metadata: { resourceVersion: '1' }, data: {} };
  const [cert, key] = [readFileSync(pki.file('tls.crt')), readFileSync(pki.file('tls.key'))];
  server = createServer({ cert, key }, async (request, response) => {
    if (request.method === 'PATCH') {
      const patch = JSON.parse(await text(request)) as typeof secret;
      expect(patch.metadata.resourceVersion).toBe(secret.metadata.resourceVersion);
      secret = {
        metadata: { resourceVersion: `${Number(secret.metadata.resourceVersion) + 1}` },
        data: { ...secret.data, ...patch.data },
      };
    }
    response.end(JSON.stringify(secret));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
});
afterEach(() => {
  server.close();
  device.remove();
  pki.remove();
  rmSync(folder, { recursive: true, force: true });
});

async function init(keys: string[], account: object = ACCOUNT, accountPin = ACCOUNT.pin, service = SERVICE) {
  const file = (name: string, content: string) => {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const { label, serial } = account as typeof ACCOUNT;
  const config = {
    modulePath: device.modulePath,
    pins: { serviceFile: file('service', service.pin), accountFile: file('account', accountPin) },
    account: { label, ...(serial ? { serial } : {}), keys: keys.map((name) => ({ name, label: name })) },
    service: { label: service.label, keys: [{ name: 'service', label: 'service' }] },
    secret: { namespace: 'demo-alpha', name: 'alpha-signer-token' },
    apiServer: {
      url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
      tokenFile: file('token', 'bearer'),
      caFile: pki.file('organization-ca.crt'),
    },
  };
  const args = [PROGRAM, 'token-init', '--config', file('config.json', JSON.stringify(config))];
  const child = spawn(process.execPath, args, { env: device.environment, stdio: ['ignore', 'pipe', 'pipe'] });
  const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  const record = secret.data['token.json'];
  return {
    code: code as number,
    output: stdout + stderr,
    record: record === undefined ? undefined : (JSON.parse(Buffer.from(record, 'base64').toString()) as TokenFile),
  };
}

it('generates missing keys on the tokens selected by label and serial, and stores no archive', async () => {
  const first = await init(['default']);
  expect(first.output).not.toContain(ACCOUNT.pin);
  expect(first).toMatchObject({ code: 0, record: { label: 'alpha', serial: '0001', service: { serial: '0002' } } });
  expect(Object.keys(secret.data)).toEqual(['token.json']);
  const attributes = { sensitive: true, extractable: false, sign: true };
  expect(first.record!.keys[0]!.attributes).toMatchObject(attributes);
  expect(first.record!.keys[0]!.attributes, 'CKA_DECRYPT is not reported').not.toHaveProperty('signOnly');
  expect(readdirSync(join(device.directory, 'tokens', OTHER_TOKEN.serial, 'keys'))).toEqual([]);

  const second = await init(['default', 'fees']);
  expect(second.record!.keys.map(({ name }) => name)).toEqual(['default', 'fees']);
  expect(second.record!.keys[0]).toEqual(first.record!.keys[0]);
  expect(device.log().filter((line) => line.startsWith('generate'))).toHaveLength(3);
});

it('adopts an existing key by its label, and never regenerates a recorded one', async () => {
  await init(['default']);
  secret.data = {};
  const again = await init(['default']);
  expect(again.code).toBe(0);
  expect(device.log().filter((line) => line.startsWith('generate'))).toHaveLength(2);

  rmSync(join(device.directory, 'tokens', ACCOUNT.serial, 'keys', again.record!.keys[0]!.id));
  const lost = await init(['default', 'fees']);
  expect(lost.code).toBe(1);
  expect(lost.output).toMatch(new RegExp(`default .${again.record!.keys[0]!.address}.*missing`));
});

it('reports an ambiguous or unknown token without logging in', async () => {
  const ambiguous = await init(['default'], { label: 'alpha' });
  expect(ambiguous.code).toBe(1);
  expect(ambiguous.output).toMatch(/2 tokens .*label alpha.*alpha \(serial 0001\)/);
  expect((await init(['default'], { label: 'alpha', serial: '7' })).output).toMatch(
    /No token .*label alpha .*serial 7\b/,
  );
  expect(device.log()).toEqual([]);
});

it('exits with a dedicated code after one attempt with a wrong PIN', async () => {
  const { code, output } = await init(['default'], ACCOUNT, 'cu-accounts:wrong');
  expect(code).toBe(EXIT_PIN_REFUSED);
  expect(output).toContain('PIN_INCORRECT');
  expect(output).not.toContain('cu-accounts:wrong');
  expect(device.log()).toEqual([`refused ${ACCOUNT.serial}`]);
});

it('refuses a service PIN that can sign for accounts, leaving no key, but only for a new signer', async () => {
  const second = { ...ACCOUNT, pin: SERVICE.pin };
  device.remove();
  device = await NetworkHsm.create([ACCOUNT, second], { shared_keys: 1, blank_serial: 1 });
  const run = (keys: string[], service = second) => init(keys, { label: ACCOUNT.label }, ACCOUNT.pin, service);

  const samePin = await run(['default'], ACCOUNT);
  expect(samePin).toMatchObject({
    code: EXIT_LOGINS_NOT_SEPARATED,
    output: expect.stringMatching(/service-pin .*account-pin .*same/),
  });
  expect(device.log()).toEqual([]);

  const shared = await run(['default']);
  expect(shared).toMatchObject({ code: EXIT_LOGINS_NOT_SEPARATED, record: undefined });
  expect(shared.output).toMatch(/service login .*key default/);
  expect(readdirSync(join(device.directory, 'tokens', ACCOUNT.serial, 'keys'))).toEqual([]);

  device.control({ shared_keys: 0 });
  expect(await run(['default'])).toMatchObject({ code: 0, record: { serial: '', service: { serial: '' } } });
  device.control({ shared_keys: 1 });
  expect((await run(['default', 'fees'])).record?.keys).toHaveLength(2);
});
