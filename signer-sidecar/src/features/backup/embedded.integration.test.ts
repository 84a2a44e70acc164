import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { tesseraSidecarConfigSchema } from '@quorum-operator/common/contracts/tessera-sidecar-config.ts';
import { bytes } from '@quorum-operator/common/formats/backup/archive.ts';
import { createCa, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import { pino } from 'pino';
import { Agent, request } from 'undici';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { databaseFile } from '../../server/tessera-sidecar/database-file.ts';
import { startTesseraSidecar, type TesseraSidecar } from '../../server/tessera-sidecar/server.ts';
import { backupFiles } from './sources.ts';

/** Path of H2's jar. Java must be installed too. */
const h2Jar = process.env.H2_JAR;
const folder = mkdtempSync(join(tmpdir(), 'quorum-embedded-'));
const file = (name: string) => join(folder, name);
const data = file('data');
const h2 = join(data, 'tessera.mv.db');
const MEBIBYTE = 1024 * 1024;
let tesseraSidecar: TesseraSidecar;

async function writeCertificate(ca: Awaited<ReturnType<typeof createCa>>, role: string) {
  const { certificatePem, keyPem } = await issueCertificate({
    ca,
    now: new Date(),
    days: 1,
    commonName: role,
    uris: [`quorum-operator://demo/alpha/${role}/${role}`],
    dnsNames: ['localhost'],
    usages: ['client', 'server'],
  });
  writeFileSync(file(`${role}.crt`), certificatePem);
  writeFileSync(file(`${role}.key`), keyPem);
  writeFileSync(file('ca.crt'), ca.certificatePem);
}
const pem = (role: string) => ({
  ca: readFileSync(file('ca.crt')),
  cert: readFileSync(file(`${role}.crt`)),
  key: readFileSync(file(`${role}.key`)),
});
const tls = (role: string) => ({
  caFile: file('ca.crt'),
  certFile: file(`${role}.crt`),
  keyFile: file(`${role}.key`),
});

beforeAll(async () => {
  mkdirSync(data);
  const ca = await createCa({ commonName: 'alpha', now: new Date(), days: 1 });
  for (const role of ['tessera', 'backup', 'node']) await writeCertificate(ca, role);
  const operator = await createCa({ commonName: 'operator', now: new Date(), days: 1 });
  writeFileSync(file('operator-ca.crt'), operator.certificatePem);
  const { caFile, ...own } = tls('tessera');
  const config = tesseraSidecarConfigSchema.parse({
    node: { name: 'box', namespace: 'demo-alpha', organization: 'alpha', consortium: 'demo' },
    listen: { ops: { host: '127.0.0.1', port: 0 }, probes: { host: '127.0.0.1', port: 0 } },
    tls: { ...own, organizationCaFile: caFile, operatorCaFile: file('operator-ca.crt') },
    databaseDirectory: data,
  });
  tesseraSidecar = await startTesseraSidecar(config, pino({ level: 'silent' }));
});
afterAll(async () => {
  await tesseraSidecar?.stop();
  rmSync(folder, { recursive: true });
});

const tessera = () => ({
  name: 'box',
  url: `https://127.0.0.1:${tesseraSidecar.opsPort}`,
  serverName: 'localhost',
  tls: tls('backup'),
});

async function backUpDatabase() {
  writeFileSync(file('resources.json'), '{}');
  const config = { objects: [], signers: [], databases: [], resourcesFile: file('resources.json') };
  const found = [];
  for await (const one of backupFiles({ ...config, embedded: [tessera()] } as unknown as BackupConfig))
    found.push({ path: one.path, content: one.content, body: await bytes(one.body) });
  return found.find(({ content }) => content === 'TesseraDatabase')!;
}

describe('an embedded database', () => {
  it('waits for the database while Tessera starts, and copies it whole once writes stop', async () => {
    const block = Buffer.alloc(MEBIBYTE, 7);
    const writes = (async () => {
      for (let count = 0; count < 20; count++) {
        await new Promise((resolve) => setTimeout(resolve, 60));
        appendFileSync(h2, block);
      }
    })();
    const { path, body } = await backUpDatabase();
    await writes;
    expect(path).toBe('databases/tessera-box/tessera.mv.db');
    expect(body.length).toBe(20 * MEBIBYTE);
  }, 60_000);

  it.skipIf(h2Jar === undefined)(
    'copies a consistent snapshot of real H2 (H2_JAR) during inserts',
    async () => {
      rmSync(h2, { force: true });
      const shell = (folderOf: string) => {
        const login = [
          '-url',
          `jdbc:h2:${join(folderOf, 'tessera')};MODE=Oracle`,
          '-user',
          'sa',
          '-password',
          'secret',
        ];
        return ['-cp', h2Jar!, 'org.h2.tools.Shell', ...login];
      };
      const tessera = spawn('java', shell(data), { stdio: ['pipe', 'ignore', 'ignore'] });
      try {
        tessera.stdin.write('CREATE TABLE payloads (id INT PRIMARY KEY, body VARCHAR);\n');
        let rows = 0;
        const coming = setInterval(() => {
          tessera.stdin.write(`INSERT INTO payloads VALUES (${rows}, '${randomBytes(2_000).toString('hex')}');\n`);
          rows += 1;
        }, 200);
        await new Promise((resolve) => setTimeout(resolve, 6_000));
        const before = rows;
        const { body } = await backUpDatabase();
        clearInterval(coming);
        expect(body.subarray(0, 4).toString()).toBe('H:2,');
        const restored = file('restored');
        mkdirSync(restored);
        writeFileSync(join(restored, 'tessera.mv.db'), body);
        const count = 'SELECT COUNT(*), MAX(id) + 1 FROM payloads';
        const { stdout } = spawnSync('java', [...shell(restored), '-sql', count], { encoding: 'utf8' });
        const [found, last] = /(\d+) *\| *(\d+)/.exec(stdout)!.slice(1).map(Number);
        expect(found, stdout).toBe(last);
        // H2 may not have flushed the rows of its last second.
        expect(found).toBeGreaterThan(before - 10);
      } finally {
        tessera.kill('SIGKILL');
        rmSync(h2, { force: true });
      }
    },
    120_000,
  );

  it('fails the read when the file is modified during it', async () => {
    writeFileSync(h2, Buffer.alloc(3 * MEBIBYTE));
    const read = (await databaseFile(data))!;
    const got: Uint8Array[] = [];
    // Write in place, as H2 does, so that the size is unchanged.
    const database = openSync(h2, 'r+');
    await expect(
      (async () => {
        for await (const piece of read.pieces) {
          got.push(piece);
          writeSync(database, 'x', 0);
        }
      })(),
    ).rejects.toThrow('modified');
    closeSync(database);
    expect(got.length).toBe(1);
  });

  it('serves the database only to the backup role, which gets no other endpoint', async () => {
    const statusFor = async (role: string, path: string) => {
      const agent = new Agent({ connect: { ...pem(role), servername: 'localhost' } });
      const { statusCode, body } = await request(`${tessera().url}${path}`, { dispatcher: agent });
      await body.dump();
      await agent.destroy();
      return statusCode;
    };
    expect(await statusFor('backup', '/backup/database')).toBe(200);
    expect(await statusFor('backup', '/status')).toBe(403);
    expect(await statusFor('node', '/backup/database')).toBe(403);
  });
});
