import { hsmSignerSpec } from '@quorum-operator/common/api/hsm-signer.ts';
import { expect, test } from 'vitest';
import { ledgerSettings } from './ledger.ts';

const GI = 2 ** 30;

test.each([
  ['no size limit for an embedded database', {}, { retentionDays: 400 }],
  ['half of the default volume', { database: { provision: {} } }, { retentionDays: 400, maxBytes: 2.5 * GI }],
  [
    'half of a larger volume',
    { database: { provision: { storage: { size: '20Gi' } } } },
    { retentionDays: 400, maxBytes: 10 * GI },
  ],
  [
    'the declared settings',
    {
      database: { provision: { storage: { size: '20Gi' } } },
      ledger: { retentionDays: 30, startBlock: 9, maxSize: '1.5Gi' },
    },
    { retentionDays: 30, startBlock: 9, maxBytes: 1.5 * GI },
  ],
])('gives the gateway %s', (_, declared, expected) => {
  const spec = hsmSignerSpec.parse({
    consortiumRef: { name: 'demo' },
    organization: 'alpha',
    environment: 'Development',
    ...declared,
  });
  expect(ledgerSettings(spec)).toEqual(expected);
});
