import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { gethFlags } from '@quorum-operator/operator/controllers/quorum-node/build/geth-flags.ts';
import { configSecret } from '@quorum-operator/operator/controllers/tessera-node/build/config.ts';
import {
  MEMBERS_PASSWORD,
  tesseraConfig,
} from '@quorum-operator/operator/controllers/tessera-node/build/tessera-config.ts';
import { parentOf, planOf } from '@quorum-operator/operator/controllers/tessera-node/plan.ts';
import { observe } from '@quorum-operator/operator/test/tessera-node/testing.ts';
import { expect, test } from 'vitest';
import { parseConfig } from '../../fixtures/tessera/config.ts';
import { readTrustStore } from '../../fixtures/tessera/key-store.ts';
import { TIMEOUT_SHARE } from '../../fixtures/tessera/parties.ts';

test('the stand-in refuses a misspelt field in the generated configuration', () => {
  const config = { ...tesseraConfig(parentOf(observe()), planOf(observe())), disablePeerDiscover: true };
  expect(() => parseConfig(JSON.stringify(config))).toThrow(/disablePeerDiscover/);
});

test('Tessera gives up on a silent recipient before geth gives up on Tessera', () => {
  const [p2p] = tesseraConfig(parentOf(observe()), planOf(observe())).serverConfigs;
  const flags = gethFlags({ chainId: 1337, gasLimit: '1', verbosity: 3, tesseraUrl: 'https://tessera', extraArgs: [] });
  const gethTimeoutMs = Number(flags[flags.indexOf('--ptm.timeout') + 1]) * 1000;
  expect(Number(p2p!.properties!.partyInfoInterval) * TIMEOUT_SHARE).toBeLessThan(gethTimeoutMs);
});

test('the truststore holds both member CAs when they have the same name', async () => {
  const newCa = () => createCa({ commonName: 'CA', now: new Date(), days: 1 });
  const cas = [(await newCa()).certificatePem, (await newCa()).certificatePem];
  const observation = observe({ caBundles: { ...observe().caBundles, members: cas.join('') } });
  const store = Buffer.from(configSecret(parentOf(observation), planOf(observation)).data!['members.jks']!, 'base64');
  const trusted = readTrustStore(store, MEMBERS_PASSWORD);
  expect(trusted.map((pem) => pem.trim())).toEqual(cas.map((pem) => pem.trim()));
});
