import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { GatewayRig } from './gateway-rig.ts';
import { type Keycloak, startKeycloak } from './keycloak.ts';
import { providerTls, rotateUnderLoad } from './rotation.ts';

const canRun = process.env.QUORUM_NIGHTLY === '1' && (await findProgram('mvn')) && (await findProgram('jar'));

describe.skipIf(!canRun)('real Keycloak (QUORUM_NIGHTLY=1)', { timeout: 300_000 }, () => {
  const secret = 'a secret of this test';
  let rig: GatewayRig;
  let keycloak: Keycloak;

  const tokenOf = (client: string) =>
    keycloak.token('ledger', { grant_type: 'client_credentials', client_id: client, client_secret: secret });
  const addKey = (name: string, priority: number, algorithm: string) => {
    const config = { priority: [`${priority}`], algorithm: [algorithm] };
    const body = { name, providerId: 'rsa-generated', providerType: 'org.keycloak.keys.KeyProvider', config };
    return keycloak.admin('/ledger/components', { body });
  };

  /** Two clients with the gateway's audience. Only `payments` has the role. */
  function realm(): object {
    const config = { 'included.custom.audience': rig.audience, 'access.token.claim': 'true' };
    const mapper = { name: 'audience', protocol: 'openid-connect', protocolMapper: 'oidc-audience-mapper', config };
    return {
      realm: 'ledger',
      enabled: true,
      accessTokenLifespan: 1_800,
      roles: { realm: [{ name: 'trader' }] },
      clients: ['payments', 'intern'].map((clientId) => ({
        clientId,
        secret,
        serviceAccountsEnabled: true,
        protocolMappers: [mapper],
      })),
      users: [
        {
          username: 'service-account-payments',
          enabled: true,
          serviceAccountClientId: 'payments',
          realmRoles: ['trader'],
        },
      ],
    };
  }

  beforeAll(async () => {
    vi.stubEnv('no_proxy', '*');
    const tls = await providerTls();
    keycloak = await startKeycloak(tls);
    rig = new GatewayRig();
    await keycloak.admin('', { body: realm() });
    await rig.start([keycloak.host], tls.ca);
    await rig.declare({
      issuer: `https://${keycloak.host}/realms/ledger`,
      discovery: {},
      caConfigMapRef: { name: 'issuer-ca' },
      claims: { roles: ['realm_access.roles'] },
      grants: [{ roles: ['trader'], scopes: ['rpc://eth_*'] }],
    });
    await rig.runPod();
  }, 900_000);

  afterAll(async () => {
    await Promise.all([rig?.stop(), keycloak?.stop()]);
    vi.unstubAllEnvs();
  });

  test('a realm role grants its scopes and nothing else', async () => {
    expect(await rig.call(await tokenOf('payments'))).toBe('ok');
    expect(await rig.call(await tokenOf('payments'), 'net_version')).toBe('missing_scope');
    expect(await rig.call(await tokenOf('intern'))).toBe('missing_scope');
  });

  test('an immediately active new key fails no call under load, and tokens of the old key stay valid', async () => {
    const before = await tokenOf('payments');
    const counts = await rotateUnderLoad(
      rig,
      () => tokenOf('payments'),
      () => addKey('second', 200, 'RS256'),
      1_000,
    );
    expect(Object.keys(counts)).toEqual(['RS256 ok']);
    expect(await rig.call(before)).toBe('ok');
  });

  test('a change to PS256 fails no call under load', async () => {
    const rotate = async () => {
      await addKey('third', 300, 'PS256');
      await keycloak.admin('/ledger', { method: 'PUT', body: { defaultSignatureAlgorithm: 'PS256' } });
    };
    const counts = await rotateUnderLoad(rig, () => tokenOf('payments'), rotate, 1_000);
    expect(Object.keys(counts)).toEqual(['RS256 ok', 'PS256 ok']);
  });

  test('refuses a deleted key after the next periodic fetch, without a restart', async () => {
    const token = await tokenOf('payments');
    expect(await rig.call(token)).toBe('ok');
    const [{ id }] = await keycloak.admin('/ledger/components?name=third');
    await keycloak.admin(`/ledger/components/${id}`, { method: 'DELETE' });
    await expect.poll(() => rig.call(token), { timeout: 180_000, interval: 1_000 }).toBe('invalid_token');
    expect(await rig.call(await tokenOf('payments'))).toBe('ok');
    expect(await rig.neverRestarted()).toBe(true);
  });
});
