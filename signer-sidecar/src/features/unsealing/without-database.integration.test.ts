import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@quorum-operator/common/test/until.ts';
import pino from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MemoryHsm } from '../../../test/accounts/memory-hsm-fixture.ts';
import { OPERATOR_URI, post, TestPki, testConfig } from '../../../test/gateway/gateway-fixture.ts';
import { TestPostgres } from '../../../test/store/postgres-fixture.ts';
import { makeTestToken, type TestToken } from '../../../test/token/softhsm-fixture.ts';
import { type RunningGateway, startGateway } from '../../programs/gateway.ts';

const log = pino({ level: 'silent' });
let token: TestToken;
let postgres: TestPostgres;
let pki: TestPki;
let gateway: RunningGateway | undefined;

beforeAll(async () => {
  [token, postgres, pki] = await Promise.all([
    makeTestToken(),
    TestPostgres.start({ migrated: true }),
    TestPki.create(),
  ]);
});
afterAll(async () => {
  await gateway?.stop();
  await postgres?.stop();
  pki?.remove();
  rmSync(token.directory, { recursive: true, force: true });
});

/** Simulates a container restart in the same pod. */
async function restart(): Promise<void> {
  await gateway?.stop();
  const pinFile = join(token.directory, 'service-pin');
  if (gateway === undefined) writeFileSync(pinFile, 'service-4711', { mode: 0o600 });
  const { label: tokenLabel, serial: tokenSerial, keys } = token.record.service;
  const hsm = new MemoryHsm(4);
  const config = testConfig(pki, {
    upstream: { http: 'http://127.0.0.1:9', ws: 'ws://127.0.0.1:9', metrics: 'http://127.0.0.1:9/metrics' },
    signer: {
      name: 'alpha-signer',
      accounts: [{ name: 'default', address: hsm.account.address, keyId: '00' }],
      hsm: { modulePath: 'x', tokenLabel: 'x', tokenSerial: 'x' },
      service: {
        hsm: { ...token.options, softhsm: token.options.softhsm!, pinFile, tokenLabel, tokenSerial },
        keyId: keys[0]!.id,
      },
      database: postgres.config,
    },
  });
  gateway = await startGateway(config, log, { hsm });
}

async function serviceTokenReady(): Promise<boolean> {
  const client = await pki.issue(pki.operator, OPERATOR_URI);
  const { text } = await post(gateway!.ports.ops, pki, '', { method: 'GET', path: '/metrics', client });
  return /^quorum_signer_service_hsm_ready 1$/m.test(text);
}

test('logs in to the service token after a container restart while the database is down', async () => {
  await restart();
  await until(serviceTokenReady);
  await postgres.kill();
  await restart();
  expect(await serviceTokenReady()).toBe(false);
  await until(serviceTokenReady, undefined, 120_000);
});
