import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  readTesseraKeysConfig,
  type TesseraKeysConfigInput,
  tesseraKeysConfigSchema,
} from '@quorum-operator/common/contracts/tessera-keys-config.ts';
import { publicKeyOf, sealKey } from '@quorum-operator/common/formats/sealed-key.ts';
import { type Ca, createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { savedAs, unlockedKeyFile } from '@quorum-operator/common/test/key-file-fixture.ts';
import pino from 'pino';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { decryptProperty, encryptProperty } from './jasypt.ts';
import { provideKeys } from './provide-keys.ts';

const rsa = generateKeyPairSync('rsa', { modulusLength: 3072 });
const sealingKey = rsa.publicKey.export({ type: 'spki', format: 'pem' }).toString();
const node = { name: 'alpha-tessera', namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo' };
const raw = generateKeyPairSync('x25519').privateKey.export({ format: 'der', type: 'pkcs8' }).subarray(-32);
const publicKey = publicKeyOf(raw);
const owner = { organization: 'alpha', tesseraNode: 'alpha-tessera', name: 'first', publicKey };

let ca: Ca;
let folder: string;
let lines: string[];
const servers: Server[] = [];
const log = pino({ level: 'debug' }, { write: (line: string) => void lines.push(line) });

beforeAll(async () => {
  ca = await createCa({ commonName: 'alpha', now: new Date(), days: 1 });
});
beforeEach(async () => {
  lines = [];
  folder = mkdtempSync(join(tmpdir(), 'tessera-keys-'));
  const own = await leaf('tessera', 'alpha-tessera');
  writeFileSync(join(folder, 'tls.crt'), own.certificatePem);
  writeFileSync(join(folder, 'tls.key'), own.keyPem);
  writeFileSync(join(folder, 'ca.crt'), ca.certificatePem);
  writeFileSync(join(folder, 'first.json'), JSON.stringify(sealKey(owner, raw, sealingKey)));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));
afterAll(() => {
  for (const server of servers) server.close();
});

const leaf = (role: string, name: string, of = ca) =>
  issueCertificate({
    ca: of,
    now: new Date(),
    days: 1,
    commonName: name,
    uris: [`quorum-operator://demo/alpha/${role}/${name}`],
    usages: ['client', 'server'],
  });

type StandInResponse = { status: number; body: object };
const opens: StandInResponse = { status: 200, body: { privateKey: raw.toString('base64') } };

/** Starts a stand-in gateway that returns these responses in order and then repeats the last one. */
async function startGatewayStandIn(
  replies: StandInResponse[],
  role = 'node',
  of = ca,
): Promise<{ url: string; asked: string[] }> {
  const { certificatePem, keyPem } = await leaf(role, 'a-door', of);
  const asked: string[] = [];
  const options = { cert: certificatePem, key: keyPem, ca: ca.certificatePem, requestCert: true };
  const server = createServer(options, (request, response) => {
    let text = '';
    request.on('data', (chunk) => {
      text += chunk;
    });
    request.on('end', () => {
      const reply = replies.length > 1 ? replies.shift()! : replies[0]!;
      asked.push(`${request.method} ${request.url} ${text}`);
      response.writeHead(reply.status, { 'content-type': 'application/json' }).end(JSON.stringify(reply.body));
    });
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, asked };
}

function config(gateways: string[], changes: Partial<TesseraKeysConfigInput> = {}) {
  const file = (name: string) => join(folder, name);
  return tesseraKeysConfigSchema.parse({
    node,
    tls: { certFile: file('tls.crt'), keyFile: file('tls.key'), organizationCaFile: file('ca.crt') },
    directory: file('run'),
    keys: [{ name: 'first', publicKey, source: 'hsmSealed', sealedFile: file('first.json'), doors: gateways }],
    patienceSeconds: 1,
    ...changes,
  });
}

const written = () => {
  try {
    return readdirSync(join(folder, 'run')).sort();
  } catch {
    return [];
  }
};

test("writes an unsealed key in Tessera's format with mode 0440, and does not log it", async () => {
  const { url, asked } = await startGatewayStandIn([opens]);
  await provideKeys(config([url]), log);
  expect(asked).toEqual([`POST /v1/tessera-keys/open ${readFileSync(join(folder, 'first.json'), 'utf8')}`]);
  expect(JSON.parse(readFileSync(join(folder, 'run/first.key'), 'utf8'))).toEqual({
    type: 'unlocked',
    data: { bytes: raw.toString('base64') },
  });
  expect(readFileSync(join(folder, 'run/first.pub'), 'utf8')).toBe(publicKey);
  expect(written().map((name) => statSync(join(folder, 'run', name)).mode & 0o777)).toEqual([0o440, 0o440]);
  expect(lines).not.toEqual([]);
  expect(lines.join('')).not.toContain(raw.toString('base64'));
  await provideKeys(config([url]), log); // a restart in the same pod
});

test('retries each gateway in turn while they are down, do not sign or lack an HSM', async () => {
  const noHsm = { status: 503, body: { error: 'the HSM does not open keys now', retryable: true } };
  const busy = { status: 429, body: { error: 'too many keys were asked for' } };
  const unsigned = await startGatewayStandIn([{ status: 404, body: { error: 'this door does not sign' } }]);
  const coming = await startGatewayStandIn([noHsm, busy, opens]);
  await provideKeys(config(['https://127.0.0.1:1', unsigned.url, coming.url], { patienceSeconds: 60 }), log);
  expect([unsigned.asked.length, coming.asked.length]).toEqual([3, 3]);
  expect(lines.join('')).toMatch(/ECONNREFUSED.*does not sign.*does not open keys now/);
});

describe('failures', () => {
  test.each<[string, () => Promise<TesseraKeysConfigInput>, RegExp]>([
    ['no gateway is listening', async () => config(['https://127.0.0.1:1']), /^DoorsAway: .*first.*ECONNREFUSED/],
    [
      'the host name does not resolve',
      async () => config(['https://nobody.invalid:9443']),
      /^DoorsAway: .*nobody\.invalid/,
    ],
    [
      'the gateway refuses',
      async () =>
        config([(await startGatewayStandIn([{ status: 422, body: { error: 'does not open with this token' } }])).url]),
      /^KeyRefused: .*first: 422 does not open/,
    ],
    [
      'the gateway returns another key',
      async () =>
        config([
          (await startGatewayStandIn([{ status: 200, body: { privateKey: Buffer.alloc(32, 9).toString('base64') } }]))
            .url,
        ]),
      /^DoorsAway: .*different key/,
    ],
    [
      "the gateway's certificate is from another CA",
      async () => {
        const otherCa = await createCa({ commonName: 'x', now: new Date(), days: 1 });
        return config([(await startGatewayStandIn([opens], 'node', otherCa)).url]);
      },
      /^DoorsAway: .*certificate/,
    ],
    [
      "the server's certificate is not a gateway's",
      async () => config([(await startGatewayStandIn([opens], 'tessera')).url]),
      /^DoorsAway: .*certificate .*organization/,
    ],
    [
      'the sealed file is missing',
      async () => {
        rmSync(join(folder, 'first.json'));
        return config(['https://127.0.0.1:1']);
      },
      /^KeyMissing: .*first\.json.*ENOENT/,
    ],
    [
      'the sealed file holds another key',
      async () => {
        const other = generateKeyPairSync('x25519').privateKey.export({ format: 'der', type: 'pkcs8' }).subarray(-32);
        const sealed = sealKey({ ...owner, publicKey: publicKeyOf(other) }, other, sealingKey);
        writeFileSync(join(folder, 'first.json'), JSON.stringify(sealed));
        return config(['https://127.0.0.1:1']);
      },
      /^KeyInvalid: \S+first\.json .* \S{43}=$/,
    ],
    [
      'the sealed file is malformed',
      async () => {
        writeFileSync(join(folder, 'first.json'), '{"v":1}');
        return config(['https://127.0.0.1:1']);
      },
      /^KeyInvalid: .*wrappedKey/,
    ],
  ])('writes no key and reports the reason when %s', async (_, make, message) => {
    const parsed = tesseraKeysConfigSchema.parse(await make());
    await expect(provideKeys(parsed, log)).rejects.toThrow(message);
    expect(written()).toEqual([]);
  });

  test('reports NotWritten when the volume is not writable', async () => {
    writeFileSync(join(folder, 'run'), 'not a folder');
    await expect(provideKeys(config(['https://127.0.0.1:1']), log)).rejects.toThrow(/^NotWritten: .*EEXIST/);
    // A full volume is reported in the same way.
    const full = config([], { directory: '/dev/full', keys: [] });
    await expect(provideKeys(full, log)).rejects.toThrow(/^NotWritten: /);
  });
});

test('writes a key from a plain Secret and checks it against its public key', async () => {
  const file = join(folder, 'plain');
  writeFileSync(file, `${raw.toString('base64')}\n`);
  const key = { name: 'first', publicKey, source: 'secretRef' as const, privateKeyFile: file };
  await provideKeys(config([], { keys: [key] }), log);
  expect(written()).toEqual(['first.key', 'first.pub']);
  writeFileSync(file, Buffer.alloc(32, 1).toString('base64'));
  await expect(provideKeys(config([], { keys: [key] }), log)).rejects.toThrow(/^KeyInvalid: .*private key .*\S{43}=$/);
});

test.each(Object.entries(savedAs))("Tessera's key file saved as %s reaches Tessera as plain JSON", async (_, save) => {
  const privateKeyFile = join(folder, 'plain');
  writeFileSync(privateKeyFile, save(unlockedKeyFile(raw)));
  const keysConfig = config([], { keys: [{ name: 'first', publicKey, source: 'secretRef', privateKeyFile }] });
  await provideKeys(keysConfig, log);
  expect(JSON.parse(readFileSync(join(keysConfig.directory, 'first.key'), 'utf8'))).toEqual(
    JSON.parse(unlockedKeyFile(raw)),
  );
});

describe('the database password', () => {
  test("encrypts the password into Tessera's configuration with a new master secret at each start", async () => {
    const template = { jdbc: { url: 'jdbc:postgresql://db/tessera', username: 'tessera' }, peer: [] };
    writeFileSync(join(folder, 'template.json'), JSON.stringify(template));
    writeFileSync(join(folder, 'password'), 'p@ss wörd\n');
    const credentials = {
      templateFile: join(folder, 'template.json'),
      passwordFile: join(folder, 'password'),
      configFile: join(folder, 'run/config.json'),
      masterSecretFile: join(folder, 'run/master-secret'),
    };
    const secrets: string[] = [];
    for (let start = 0; start < 2; start += 1) {
      await provideKeys(config([], { keys: [], credentials }), log);
      const parsed = JSON.parse(readFileSync(credentials.configFile, 'utf8'));
      expect(parsed).toEqual({
        ...template,
        jdbc: { ...template.jdbc, password: expect.stringMatching(/^ENC\(.*\)$/) },
      });
      const secret = readFileSync(credentials.masterSecretFile, 'utf8');
      expect(decryptProperty(parsed.jdbc.password, secret)).toBe('p@ss wörd');
      secrets.push(secret);
    }
    expect(new Set(secrets).size).toBe(2);
    const refuses = (problem: RegExp) =>
      expect(provideKeys(config([], { keys: [], credentials }), log)).rejects.toThrow(problem);
    writeFileSync(credentials.templateFile, '{}');
    await refuses(/^CredentialsMissing: .*template\.json/);
    writeFileSync(credentials.passwordFile, '\n');
    await refuses(/^CredentialsMissing: .*password is empty/);
    rmSync(credentials.passwordFile);
    await refuses(/^CredentialsMissing: .*ENOENT/);
  });

  test('encryption is compatible with the output of the jasypt 1.9.2 command', () => {
    expect(decryptProperty('ENC(kmRyn5KQFd+M5hWMZEey1A==)', 'voipsecretz')).toBe('Tgi$912');
    expect(decryptProperty(encryptProperty('x', 'y'), 'y')).toBe('x');
    // A fixed ciphertext: the format is not authenticated, so about 1 in 256 wrong secrets gives valid padding.
    expect(() => decryptProperty('ENC(kmRyn5KQFd+M5hWMZEey1A==)', 'voipsecretzx')).toThrow(/bad decrypt/);
  });
});

test('names the invalid fields of a configuration', () => {
  writeFileSync(join(folder, 'config.json'), '{"node":{},"keys":[{"name":"A","source":"hsmSealed"}]}');
  expect(() => readTesseraKeysConfig(join(folder, 'config.json'))).toThrow(/node\.name.*keys\.0\.name/);
});
