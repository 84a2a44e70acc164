/** Loads each release's backup as the load Job does, into a gateway with that release's tokens. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LoadConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { DATABASE_FILE } from '@quorum-operator/common/contracts/signer-database.ts';
import type { TokenFile, TokenRecord } from '@quorum-operator/common/contracts/token-file.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  nodeUri,
  OPERATOR_URI,
  post,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { SOFTHSM_MODULE } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { RELEASES_OF_TIER, useStored } from './release-fixture.ts';

describe.skipIf(postgresBinaries() === undefined)('a gateway on an empty Postgres database', () => {
  let pki: TestPki;
  let postgres: TestPostgres;

  beforeAll(async () => {
    [pki, postgres] = await Promise.all([TestPki.create(), TestPostgres.start()]);
  });
  afterAll(async () => {
    await postgres?.stop();
    pki?.remove();
  });

  describe.each(RELEASES_OF_TIER)('with the tokens of release $name', (release) => {
    const { path, json } = useStored(release);
    const database = `migration_${release.migration}`;

    async function startEmptyGateway(): Promise<number> {
      await postgres.sql(`CREATE DATABASE ${database}`);
      writeFileSync(path(DATABASE_FILE), JSON.stringify({ create: false, closed: false }));
      const { keys, service, ...accountToken } = json<TokenFile>('token.json');
      const hsm = ({ label, serial }: Omit<TokenRecord, 'keys'>) => ({
        modulePath: SOFTHSM_MODULE,
        tokenLabel: label,
        tokenSerial: serial,
        softhsm: { archiveFile: path('token.tar.gz'), directory: path(label) },
      });
      const signer = {
        name: 'alpha-signer',
        accounts: keys.map(({ name, address, id }) => ({ name, address, keyId: id })),
        hsm: hsm(accountToken),
        service: { hsm: { ...hsm(service), pinFile: path('test-only-service-pin') }, keyId: service.keys[0]!.id },
        database: { ...postgres.config, database },
        policiesFile: path('policies.json'),
      };
      const gateway = await startGateway(testConfig(pki, { signer }), pino({ level: 'silent' }), { preStopMs: 0 });
      onTestFinished(() => gateway.stop());
      return gateway.ports.ops;
    }

    test('loads the released backup, and then serves its rows', async () => {
      const port = await startEmptyGateway();
      const client = await pki.issue(pki.operator, OPERATOR_URI);
      const state = async () =>
        (await post(port, pki, '', { method: 'GET', path: '/status', client })).body.signer?.identity?.state;
      await expect.poll(state, { timeout: 60_000 }).toBe('empty');

      const { certificatePem, keyPem } = await pki.issue(pki.organization, nodeUri('backup'));
      const tls = { caFile: pki.tls.organizationCaFile, certFile: path('tls.crt'), keyFile: path('tls.key') };
      writeFileSync(tls.certFile, certificatePem);
      writeFileSync(tls.keyFile, keyPem);
      const config: LoadConfig = {
        destination: { kind: 'volume', directory: path('backups'), claim: 'backups' },
        known: [],
        identity: { file: path('test-only-age-identity'), secret: 'backup-identity-keys' },
        signer: { name: 'alpha-signer', url: `https://localhost:${port}`, serverName: 'localhost', tls },
      };
      const env = { BACKUP_LOAD: JSON.stringify(config) };
      const program = join(repository, 'signer-sidecar/src/main.ts');
      expect((await run(process.execPath, [program, 'backup-load'], { env })).stdout).toContain(release.backup);

      await expect.poll(state, { timeout: 60_000 }).toBe('serving');
      const counts = Object.keys(release.backupRows).map((table) => `(SELECT count(*)::int FROM ${table}) AS ${table}`);
      expect(await postgres.sql(`SELECT ${counts.join(', ')}`, database)).toEqual([release.backupRows]);
    });
  });
});
