import { createHash } from 'node:crypto';
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import { reportFault, type SignedReport } from '@quorum-operator/common/formats/audit/report.ts';
import { computeAddress, SigningKey } from 'ethers';
import { expect, test } from 'vitest';
import type { RestRequest } from '../../base/rest-route.ts';
import { Scopes } from '../../base/scopes.ts';
import { checkScope, parseRestBody } from '../../server/gateway/rest.ts';
import type { CheckpointKey } from '../audit/checkpoints.ts';
import { reportRoutes } from './routes.ts';

const secret = new SigningKey(`0x${'77'.repeat(32)}`);
const report = '<!doctype html><title>checklist</title>';
const digestOf = (text: string) => createHash('sha256').update(text).digest('hex');
const steps: string[] = [];
const entries: AuditEntry[] = [];

const key: CheckpointKey = {
  name: () => ({
    use: 'service',
    address: computeAddress(secret.publicKey).toLowerCase(),
    keyId: '01',
    publicKey: secret.publicKey,
  }),
  sign: async (digest) => {
    steps.push('sign');
    const { r, s, v } = secret.sign(digest);
    return { r, s, yParity: (v - 27) as 0 | 1 } as never;
  },
};
const audit = {
  write: async (entry: AuditEntry) => {
    steps.push('entry');
    entries.push(entry);
  },
};
const [route] = reportRoutes(
  { audit: audit as never, node: 'alpha-member', chainConfig: { chainId: 83210 } as never },
  'alpha',
  key,
);
const auditor = { issuer: 'https://login.alpha.example', subject: 'auditor', scopes: new Scopes(['reports:sign']) };

async function signed(text: string): Promise<SignedReport> {
  const body = parseRestBody(route!, JSON.stringify({ sha256: digestOf(text) }));
  const request = { body, caller: { identity: auditor, rules: ['scope reports:sign'] } } as unknown as RestRequest;
  return (await route!.handle(request)).body as SignedReport;
}

test('signs a statement of the requester and organization, after writing the audit entry', async () => {
  const response = await signed(report);
  expect(response.statement).toMatchObject({
    organization: 'alpha',
    chainId: 83210,
    node: 'alpha-member',
    requestedBy: { issuer: 'https://login.alpha.example', subject: 'auditor' },
  });
  expect(reportFault(response, digestOf(report))).toBeUndefined();
  expect(steps).toEqual(['entry', 'sign']);
  expect(entries[0]).toMatchObject({
    method: 'POST /v1/reports/sign',
    purpose: { kind: 'report', sha256: digestOf(report) },
    verdict: { result: 'allowed', rules: ['scope reports:sign'] },
  });
});

test('detects a changed report, statement or signature', async () => {
  const response = await signed(report);
  expect(reportFault(response, digestOf(`${report} `))).toMatch(
    new RegExp(`${digestOf(`${report} `)}.*${digestOf(report)}`),
  );
  const { statement, signature } = response;
  for (const change of [
    { time: '2020-01-01T00:00:00.000Z' },
    { organization: 'bravo' },
    { chainId: 1 },
    { requestedBy: { issuer: 'https://login.alpha.example', subject: 'mallory' } },
  ]) {
    expect(reportFault({ statement: { ...statement, ...change }, signature }, digestOf(report))).toBeDefined();
  }
  const order = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n;
  const highS = (order - BigInt(`0x${signature.slice(66, 130)}`)).toString(16).padStart(64, '0');
  const v = signature.endsWith('1b') ? '1c' : '1b';
  for (const forged of [
    `${signature.slice(0, 66)}${highS}${v}`,
    signature.toUpperCase(),
    signature.slice(0, -1),
    '0x',
  ]) {
    expect(reportFault({ statement, signature: forged }, digestOf(report))).toBeDefined();
  }
});

test('requires exactly the scope reports:sign and a body with only a digest', () => {
  for (const scope of ['signer:admin', 'rpc://*_*', 'reports:*']) {
    const identity = { ...auditor, scopes: new Scopes([scope]) } as never;
    expect(() => checkScope(route!, { identity }, '/v1/reports/sign')).toThrow(
      expect.objectContaining({ data: expect.objectContaining({ reason: 'missing_scope' }) }),
    );
  }
  for (const body of [{}, { sha256: 'A'.repeat(64) }, { sha256: 'a'.repeat(64), digest: '0x' }]) {
    expect(() => parseRestBody(route!, JSON.stringify(body))).toThrow(
      expect.objectContaining({ data: expect.objectContaining({ reason: 'invalid_params' }) }),
    );
  }
});

test('returns hsm_unavailable while the service token is not logged in', async () => {
  const [locked] = reportRoutes({ audit: audit as never, node: 'n', chainConfig: { chainId: 1 } as never }, 'alpha', {
    ...key,
    name: () => undefined,
  });
  const request = { body: { sha256: digestOf(report) }, caller: { identity: auditor, rules: [] } } as never;
  await expect(locked!.handle(request)).rejects.toMatchObject({ data: { reason: 'hsm_unavailable' } });
});
