/** The HSM is a stand-in for a network HSM. The gateways and the database are real. */

import { existsSync } from 'node:fs';
import { cp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { evidenceSchema } from '@quorum-operator/common/contracts/evidence.ts';
import { nodeStatusSchema } from '@quorum-operator/common/contracts/status.ts';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import type { GatewayObservation } from '@quorum-operator/operator/controllers/checklist/observations.ts';
import { parseMetrics } from '@quorum-operator/operator/controllers/checklist/observe/metrics-text.ts';
import { backupSpec } from '@quorum-operator/operator/test/checklist/testing.ts';
import { PostgresStore } from '@quorum-operator/signer-sidecar/adapters/store/postgres.ts';
import { observeReplication } from '@quorum-operator/signer-sidecar/features/database/replication.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  makeIssuer,
  OPERATOR_URI,
  post,
  TestChain,
  TestPki,
  testConfig,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { NetworkHsm } from '@quorum-operator/signer-sidecar/test/network-hsm/network-hsm.ts';
import { postgresBinaries, TestPostgres } from '@quorum-operator/signer-sidecar/test/store/postgres-fixture.ts';
import { makeNetworkKeys } from '@quorum-operator/signer-sidecar/test/token/network-fixture.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { node, observations, reading, waitForVerdict } from './observation-fixture.ts';
import { Replica } from './replica.ts';

const log = pino({ level: 'silent' });
const TOKEN = { label: 'accounts', serial: '0042', pin: 'crypto-user:secret' };
const possible = postgresBinaries() !== undefined && (await findProgram('gcc')) !== undefined;

const DAY_MS = 86_400_000;
const day = (days: number) => new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 10);
/** A recent backup and an HSM attestation. Built for each check, because readings expire after 60 s. */
const redundant = () => ({
  organization: {
    backups: reading([
      {
        name: 'nightly',
        spec: backupSpec('alpha'),
        store: reading({
          newest: {
            name: 'nightly-1',
            time: new Date(Date.now() - 3_600_000).toISOString(),
            verified: true,
            contents: ['SignerDatabase'],
          },
          damaged: [],
        }),
      },
    ]),
  },
  spec: {
    attestations: [
      {
        control: 'hsm.redundancy',
        subject: 'alpha',
        by: 'somebody',
        url: '',
        sha256: '',
        date: day(-1),
        expires: day(9),
      },
    ],
  },
});

describe.skipIf(!possible)('two signing gateways (Postgres, gcc)', () => {
  let pki: TestPki;
  let chain: TestChain;
  let database: TestPostgres;
  let replica: Replica;
  let device: NetworkHsm;
  /** A second HSM with the same keys, so that only one gateway can lose its HSM. */
  let twin: string;
  const gateways: RunningGateway[] = [];

  beforeAll(async () => {
    [pki, chain, database, device] = await Promise.all([
      TestPki.create(),
      TestChain.start('istanbul'),
      TestPostgres.start({ migrated: true }),
      NetworkHsm.create([TOKEN]),
    ]);
    replica = await Replica.of(database);
    const [key] = await makeNetworkKeys(device, TOKEN, ['default']);
    twin = `${device.directory}-twin`;
    await cp(device.directory, twin, { recursive: true });
    const { config: issuers } = await makeIssuer();
    for (const directory of [device.directory, twin]) {
      const { pinFile: _, ...hsm } = device.options(TOKEN, { environment: { STAND_IN_HSM: directory } });
      const config = testConfig(pki, {
        issuers,
        upstream: { http: chain.url },
        signer: {
          name: 'alpha-signer',
          accounts: [{ name: 'default', address: key!.address, keyId: key!.id }],
          hsm: { ...hsm, environment: { STAND_IN_HSM: directory } },
          database: database.config,
        },
      });
      const hsmTuning = { healthIntervalMs: 2_000, restartMaxMs: 2_000 };
      gateways.push(await startGateway(config, log, { replicationMs: 1_000, hsmTuning }));
    }
  }, 120_000);
  afterAll(async () => {
    await Promise.all(gateways.map((gateway) => gateway.stop()));
    await replica?.stop();
    await Promise.all([database?.stop(), chain?.stop()]);
    if (twin && existsSync(twin)) await rm(twin, { recursive: true });
    device?.remove();
    pki?.remove();
  });

  const observe = async () => {
    const client = await pki.issue(pki.operator, OPERATOR_URI);
    const get = async (gateway: RunningGateway, path: string) =>
      post(gateway.ports.ops, pki, undefined, { method: 'GET', path, client });
    const gatewayObservations = await Promise.all(
      gateways.map(async (gateway, at): Promise<GatewayObservation> => {
        const [status, metrics, evidence] = await Promise.all([
          get(gateway, '/status'),
          get(gateway, '/metrics'),
          get(gateway, '/evidence'),
        ]);
        const observed = {
          status: reading(nodeStatusSchema.parse(status.body)),
          metrics: reading(parseMetrics(metrics.text)),
          evidence: reading(evidenceSchema.parse(evidence.body)),
        };
        return { name: `door-${at}`, ...observed };
      }),
    );
    const declared = {
      metadata: { name: 'alpha-signer' },
      spec: { token: { label: TOKEN.label }, database: { postgres: { host: database.config.host } } },
    };
    const signer = { kind: 'HsmSigner', namespace: 'demo-alpha', name: 'alpha-signer', organization: 'alpha' } as const;
    return observations({
      nodes: [node()],
      ...redundant(),
      signers: [{ ...signer, declared: declared as never, gateways: gatewayObservations }],
    });
  };

  test('hsm.concurrent-account and hsm.redundancy fail while the database is down', async () => {
    await waitForVerdict('hsm.concurrent-account', observe, 'Pass');
    await waitForVerdict('hsm.redundancy', observe, 'Pass', /redundant/);
    await database.kill();
    await waitForVerdict('hsm.concurrent-account', observe, 'Fail', /reach.*database/);
    await waitForVerdict('hsm.redundancy', observe, 'Fail', /reach.*database/);
    await database.run();
    await waitForVerdict('hsm.redundancy', observe, 'Pass', /redundant/);
    await waitForVerdict('hsm.concurrent-account', observe, 'Pass');
  }, 200_000);

  test('hsm.redundancy needs an attestation for the database while no replica is connected', async () => {
    const unattested = async () => {
      const { consortium, ...rest } = await observe();
      const { metadata, spec } = consortium.declared;
      const declared = { metadata, spec: { ...spec, attestations: [] } } as never;
      return { ...rest, consortium: { ...consortium, declared } };
    };
    await waitForVerdict('hsm.redundancy', observe, 'Pass', /redundant/);
    await waitForVerdict('hsm.redundancy', unattested, 'Fail', /attestation(?!.*database).*HSM/);
    await replica.stop();
    await waitForVerdict('hsm.redundancy', unattested, 'Fail', /attestation.*database.*HSM/);
    await replica.start();
    await waitForVerdict('hsm.redundancy', observe, 'Pass', /redundant/);
  }, 200_000);

  test('does not count a replica as following if the database user cannot read its progress', async () => {
    const store = new PostgresStore(database.config, log);
    await store.whenReady();
    const asPlainRole = () =>
      store.transaction(async (queries) => {
        await queries.query('CREATE ROLE plain');
        await queries.query('SET LOCAL ROLE plain');
        const observed = await observeReplication(queries);
        await queries.query('RESET ROLE');
        await queries.query('DROP ROLE plain');
        return observed;
      });
    try {
      await vi.waitFor(async () => expect(await observeReplication(store)).toMatchObject({ following: 1 }), 30_000);
      const { time: _, ...observed } = await asPlainRole();
      expect(observed).toEqual({ connected: 1, following: 0 });
    } finally {
      await store.close();
    }
  }, 60_000);

  test('hsm.any-node fails while one of two gateways has lost its HSM', async () => {
    const removed = (value: number) => writeFile(join(twin, 'control'), `removed ${value}\n`);
    await waitForVerdict('hsm.any-node', observe, 'Pass', /\btwo\b/);
    await removed(1);
    await waitForVerdict('hsm.any-node', observe, 'Fail', /fewer/);
    await removed(0);
    await waitForVerdict('hsm.any-node', observe, 'Pass', /\btwo\b/);
  }, 200_000);

  test('hsm.token-lookup fails while no gateway finds the token', async () => {
    const removed = async (value: 0 | 1) => {
      device.control({ removed: value });
      await writeFile(join(twin, 'control'), `removed ${value}\n`);
    };
    await waitForVerdict('hsm.token-lookup', observe, 'Pass');
    await removed(1);
    await waitForVerdict('hsm.token-lookup', observe, 'Fail', /no gateway.*token/);
    await removed(0);
    await waitForVerdict('hsm.token-lookup', observe, 'Pass');
  }, 200_000);
});
