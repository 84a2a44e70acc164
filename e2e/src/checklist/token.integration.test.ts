import { existsSync, rmSync } from 'node:fs';
import { passingObservations } from '@quorum-operator/operator/test/checklist/testing.ts';
import { startHsm } from '@quorum-operator/signer-sidecar/adapters/hsm/client.ts';
import { findSlot, login, openModule } from '@quorum-operator/signer-sidecar/adapters/hsm/module.ts';
import type { HsmClient } from '@quorum-operator/signer-sidecar/adapters/hsm/types.ts';
import { ensureKeys } from '@quorum-operator/signer-sidecar/features/hsm-tokens/ensure-keys.ts';
import { withObserved } from '@quorum-operator/signer-sidecar/server/ops/signer-status.ts';
import {
  makeLooseKey,
  makeTestToken,
  removeKeys,
  SOFTHSM_MODULE,
  type TestToken,
} from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { node, observations, reading, waitForVerdict } from './observation-fixture.ts';

describe.skipIf(!existsSync(SOFTHSM_MODULE))('a token (SoftHSM)', () => {
  let token: TestToken;
  let other: TestToken;
  let module: ReturnType<typeof openModule>;
  let session: ReturnType<typeof login>;
  let hsm: HsmClient | undefined;

  beforeAll(async () => {
    other = await makeTestToken();
    token = await makeTestToken();
    module = openModule(SOFTHSM_MODULE);
    session = login(
      await findSlot(module, { label: token.record.label, serial: token.record.serial }, 3, 1),
      '48151623',
    );
  }, 60_000);
  afterAll(async () => {
    await hsm?.stop();
    module?.finalize();
    module?.close();
    for (const one of [token, other]) if (one) rmSync(one.directory, { recursive: true });
  });

  test('hsm.keys-in-hsm fails when another program replaces a key with an extractable one while a gateway is logged in', async () => {
    let tokenKeys = token.record.keys;
    const observe = () => {
      const accounts = tokenKeys.map(({ id, name, address }) => ({ name, address, keyId: id, ready: true }));
      const status = {
        ready: true,
        hsmReady: true,
        databaseReady: true,
        loggedIn: true,
        accounts,
        quorum: null,
        controls: {},
      };
      const signerStatus = withObserved(status, { hsm: hsm!, database: { kind: 'embedded', directory: '' } });
      // SoftHSM stands in for the fixture's hardware module.
      const { declared } = passingObservations().signers[0]!;
      const gateways = [{ name: 'alpha-member', status: reading({ reachable: true, signer: signerStatus }) as never }];
      const named = { namespace: 'demo-alpha', name: 'alpha-signer', organization: 'alpha' };
      return observations({ nodes: [node()], signers: [{ kind: 'HsmSigner', ...named, declared, gateways }] });
    };
    // Run the gateway's HSM process on the token itself instead of on an unpacked copy.
    const { softhsm: _, ...options } = token.options;
    const environment = { SOFTHSM2_CONF: process.env.SOFTHSM2_CONF! };
    hsm = await startHsm({ ...options, environment }, pino({ level: 'silent' }), { healthIntervalMs: 1_000 });
    await vi.waitFor(() => expect(hsm?.ready()).toBe(true), 30_000);
    await waitForVerdict('hsm.keys-in-hsm', observe, 'Pass', /generated/);
    removeKeys(session);
    makeLooseKey(session, 'default', Buffer.from(tokenKeys[0]!.id, 'hex'));
    await waitForVerdict('hsm.keys-in-hsm', observe, 'Fail', /default .*exported/);
    removeKeys(session);
    tokenKeys = ensureKeys(session, [{ name: 'default', label: 'default' }], [], true).keys;
    await waitForVerdict('hsm.keys-in-hsm', observe, 'Pass', /generated/);
  }, 200_000);

  test('tessera.single-tenancy fails while two organizations share a token', async () => {
    const withOwnDatabase = (organization: string) => {
      const { declared } = passingObservations().signers[0]!;
      declared.spec.database.postgres!.host = `${organization}.example`;
      return declared;
    };
    const signer = (organization: string, { record }: TestToken) => ({
      kind: 'HsmSigner' as const,
      namespace: `demo-${organization}`,
      name: `${organization}-signer`,
      organization,
      declared: withOwnDatabase(organization),
      gateways: [
        { name: organization, evidence: reading({ door: { token: record, serviceToken: record.service } }) as never },
      ],
    });
    let bravo = other;
    const observe = () => observations({ nodes: [node()], signers: [signer('alpha', token), signer('bravo', bravo)] });
    await waitForVerdict('tessera.single-tenancy', observe, 'Pass');
    bravo = token;
    await waitForVerdict('tessera.single-tenancy', observe, 'Fail', /token/);
    bravo = other;
    await waitForVerdict('tessera.single-tenancy', observe, 'Pass');
  }, 120_000);
});
