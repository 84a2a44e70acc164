import { dnsFailure } from '@quorum-operator/common/contracts/dns.ts';
import { IMPORTED_KEY_REFUSED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import {
  account,
  createdToken,
  job,
  knownStatus,
  observation,
  pins,
  signer,
} from '../../../test/hsm-signer/fixtures.ts';
import { gatewayConfig } from '../../domain/gateway/config.ts';
import { modulePlan } from '../../domain/gateway/module.ts';
import { gatewaySigner } from '../../domain/gateway/signer.ts';
import { tokenConfig } from './build/token-job.ts';
import { decide, tokenStep } from './decide.ts';
import { importRefusal } from './imported-keys.ts';
import { desiredKeys, type SignerObservation } from './observation.ts';
import { parentOf } from './parent.ts';
import { status } from './status.ts';

const now = new Date('2026-01-01T00:00:30Z');
const OWNER = '0x00000000000000000000000000000000000000B1';
const OTHER = '0x00000000000000000000000000000000000000B2';
const attributes = { ...account.attributes, local: false, alwaysSensitive: false, neverExtractable: false };
const ownerKey = { ...createdToken.file.keys[0]!, name: 'owner', id: '01', address: OWNER, attributes };
const token = { ...createdToken, file: { ...createdToken.file, keys: [...createdToken.file.keys, ownerKey] } };
const generated = { name: 'default' };
const imported = (name: string, address: string) => ({ name, imported: { address } });

function reconciled(keys: readonly object[], changes: Partial<SignerObservation> = {}) {
  const observed = observation({
    signer: signer({ keys }, knownStatus),
    token,
    pin: pins,
    postgres: undefined,
    ...changes,
  });
  const findings = decide(observed);
  const step = tokenStep(observed, findings, now);
  const { accounts, conditions } = status(observed, findings, step, now);
  return { step, accounts, ready: conditions?.find(({ type }) => type === 'Ready') };
}

it('the status marks only the imported account as imported', () => {
  const { accounts, ready } = reconciled([generated, imported('owner', OWNER.toLowerCase())]);
  expect(ready?.status).toBe('True');
  expect(accounts).toEqual([account, expect.objectContaining({ address: OWNER, imported: true, attributes })]);
});

it("the token Job's configuration marks only the imported key", () => {
  const declared = signer({ keys: [generated, imported('owner', OWNER)] });
  const tokens = { token: { label: 'accounts' }, service: { label: 'service' } };
  const plan = { ...tokens, sidecarImage: 'sidecar:1', module: modulePlan(declared, 'softhsm:1'), pinSecret: 'pins' };
  expect(tokenConfig(parentOf(declared), { ...plan, keys: desiredKeys(declared) }).account.keys).toStrictEqual([
    { name: 'default', label: 'default' },
    { name: 'owner', label: 'owner', imported: { address: OWNER } },
  ]);
});

it('the gateway configuration marks only the imported account, and names its predecessor', () => {
  const keys = [generated, { ...imported('owner', OWNER), succeeds: 'default' }];
  const declared = signer({ keys }, { ...knownStatus, accounts: reconciled(keys).accounts });
  expect(
    gatewayConfig({} as never, { cors: [], signer: gatewaySigner(declared) } as never).signer?.accounts,
  ).toStrictEqual([
    { name: 'default', address: account.address, keyId: account.keyId },
    { name: 'owner', address: OWNER, keyId: '01', succeeds: 'default', imported: true },
  ]);
});

it.each([
  [
    'the imported field is removed',
    [generated, { name: 'owner' }],
    `Key owner.*spec.keys\\[1].imported.address.*${OWNER}`,
  ],
  ['the address is changed', [generated, imported('owner', OTHER)], `${OTHER}.*key owner.*${OWNER}`],
  [
    'a generated key is redeclared as imported',
    [imported('default', OTHER)],
    `${OTHER}.*key default.*${account.address}`,
  ],
  [
    'an imported key gets a second name',
    [imported('owner', OWNER), imported('alias', OWNER)],
    'spec.keys\\[1].imported.address',
  ],
  [
    'a generated key gets a second name',
    [generated, imported('alias', account.address)],
    `${account.address}.*key default`,
  ],
  ['two new entries have the same address', [imported('one', OTHER), imported('two', OTHER)], `${OTHER}.*key two`],
])('no Job runs and the accounts are unchanged when %s', (_, keys, message) => {
  expect(reconciled(keys)).toMatchObject({
    step: { kind: 'none' },
    accounts: [account],
    ready: { status: 'False', reason: 'ImportedKeyRefused', message: expect.stringMatching(message) },
  });
});

describe("the token Job's refusal of an imported key", () => {
  const refusal = `${IMPORTED_KEY_REFUSED}spec.keys[1].imported.address is ${OWNER}, but the token has no such key.`;
  const keys = [generated, imported('owner', OWNER)];
  const pod = (finishedAt: string, message?: string, uid = 'uid-of-job') =>
    partial<Pod>({
      metadata: { ownerReferences: [{ uid }] },
      status: { containerStatuses: [{ state: { terminated: { finishedAt, message } } }] },
    });

  it("reads the refusal from the Job's last terminated pod", () => {
    const [early, late] = ['2026-01-01T00:00:01Z', '2026-01-01T00:00:02Z'];
    expect(importRefusal(job(), [pod(late, refusal), pod(early)])).toBe(refusal);
    expect(importRefusal(job(), [pod(late, 'out of memory'), pod(early, refusal)])).toBeUndefined();
    expect(importRefusal(job(), [pod(late, refusal, 'uid-of-another-job')])).toBeUndefined();
  });

  it('appears in the Ready condition, while the Job is retried and other accounts are kept', () => {
    expect(reconciled(keys, { token: createdToken, job: job('Failed'), importRefusal: refusal })).toMatchObject({
      step: { kind: 'retry' },
      accounts: [account],
      ready: { reason: 'ImportedKeyRefused', message: refusal },
    });
  });

  it('reports DnsUnreachable when DNS failed, until the key is found', () => {
    const failed = { job: job('Failed'), jobDnsFailure: dnsFailure('token-x', ['10.96.0.10']) };
    expect(reconciled(keys, { ...failed, token: createdToken })).toMatchObject({
      step: { kind: 'retry' },
      ready: { reason: 'DnsUnreachable', message: expect.stringContaining('networkPolicy.dns') },
    });
    expect(reconciled(keys, failed).ready?.status).toBe('True');
  });

  it('drops the refusal once the key is found', () => {
    expect(reconciled(keys, { job: job(), importRefusal: refusal }).ready?.status).toBe('True');
  });
});
