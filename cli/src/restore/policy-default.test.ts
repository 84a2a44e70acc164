import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CONFIRM_POLICY_DEFAULT } from '@quorum-operator/common/policies/access.ts';
import { expect, onTestFinished, test } from 'vitest';
import { removeDefaultedAllow } from './policy-default.ts';

const signer = (name: string, policyDefault?: string, annotations?: object) => ({
  kind: 'HsmSigner',
  metadata: { name, annotations },
  spec: { organization: 'alpha', policyDefault },
});

test('removes only an Allow that no user has confirmed, and says so', () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-restore-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'resources.json');
  const kept = [signer('chosen', 'Allow', { [CONFIRM_POLICY_DEFAULT]: 'Allow' }), signer('strict', 'Deny')];
  writeFileSync(file, JSON.stringify({ kind: 'List', items: [signer('stored', 'Allow'), ...kept] }));
  expect(removeDefaultedAllow(file)).toEqual([expect.stringMatching(/^HsmSigner stored: /)]);
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({ kind: 'List', items: [signer('stored'), ...kept] });
});
