import type { HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import { type CheckProgress, checkFingerprint } from '@quorum-operator/common/contracts/signer-check.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import { signer } from '../../../test/hsm-signer/fixtures.ts';
import { checkOutcome, reportOf } from './decide.ts';
import { afterRun, grantPin } from './pin-memory.ts';

const NOW = new Date('2026-01-01T00:10:00Z');
const metadataAged = (seconds: number) => ({
  name: 'any',
  creationTimestamp: new Date(NOW.getTime() - seconds * 1000).toISOString(),
});
const jobWith = (status: Job['status'], ageSeconds = 0) => partial<Job>({ metadata: metadataAged(ageSeconds), status });
const podWith = (status: object) => partial<Pod>({ metadata: metadataAged(0), status });
const ended = (terminated: object): Pod => podWith({ containerStatuses: [{ state: { terminated } }] });
const waiting = (name: string, reason: string): Pod =>
  podWith({ initContainerStatuses: [{ name, state: { waiting: { reason } } }] });
const progress: CheckProgress = { complete: false, pins: { account: 'untried', service: 'accepted' }, findings: [] };
const failed = { conditions: [{ type: 'Failed', status: 'True', message: 'Job was active too long' }] };

describe('the outcome of a signer check', () => {
  it.each([
    ['the Job is gone', undefined, undefined, 'unknown', /deleted/],
    ['the pod is gone', jobWith(failed), undefined, 'unknown', /active too long/],
    [
      'the container was killed after writing a report',
      jobWith({}),
      ended({ reason: 'OOMKilled', message: JSON.stringify(progress) }),
      'accepted',
      /OOMKilled/,
    ],
    [
      'the container was killed while writing its report',
      jobWith({}),
      ended({ reason: 'Error', message: '{"comp' }),
      'unknown',
      /interrupted/,
    ],
    [
      'copying the module failed',
      jobWith(failed),
      podWith({ initContainerStatuses: [{ state: { terminated: { exitCode: 1, message: 'cp: no libx.so' } } }] }),
      'untried',
      /libx.so.*spec.module.libraries/,
    ],
    [
      'the image cannot be pulled',
      jobWith({}, 100),
      waiting('hsm-module', 'ImagePullBackOff'),
      'untried',
      /imagePullSecrets.*"stop":true/,
    ],
    [
      'the daemon crashes',
      jobWith({}, 100),
      waiting('hsm-daemon', 'CrashLoopBackOff'),
      'untried',
      /spec.module.daemon/,
    ],
  ])('fails the check when %s', (_, job, pod, service, text) => {
    const outcome = checkOutcome(job, pod, NOW);
    expect(outcome?.pins.service).toBe(service);
    expect(JSON.stringify(outcome)).toMatch(text);
    expect(reportOf(signer(), outcome!.findings, NOW).passed).toBe(false);
  });

  it.each([
    ['no pod yet', jobWith({}, 5), undefined],
    ['a first failed pull', jobWith({}, 20), waiting('hsm-module', 'ErrImagePull')],
    ['a slow image pull', jobWith({}, 200), waiting('hsm-module', 'PodInitializing')],
    ['a running check', jobWith({}, 400), podWith({ containerStatuses: [{ state: { running: {} } }] })],
  ])('keeps the check open with %s', (_, job, pod) => expect(checkOutcome(job, pod, NOW)).toBeUndefined());
});

describe('the PINs that a check may try', () => {
  const memory = { salt: 'salt', spent: [checkFingerprint('salt', 'hsm', 'wrong')] };
  const withKeys = { token: { label: 'hsm', serial: '1' } };
  const refused = { conditions: [{ type: 'Ready', reason: 'PinRefused' }] };

  it.each([
    ['service', 'right', {}, 'granted'],
    ['service', 'wrong', withKeys, 'fail'],
    ['account', 'wrong', {}, 'fail'],
    ['account', 'wrong', withKeys, 'warn'],
    ['account', '', {}, 'fail'],
    ['account', '', withKeys, 'skip'],
    ['service', 'right', refused, 'fail'],
  ] as const)('%s PIN %j with signer status %j results in %s', (role, pin, status, expected) => {
    const grant = grantPin(signer({}, status as HsmSignerStatus), memory, role, 'hsm', pin);
    expect(grant.kind === 'granted' ? grant.kind : grant.finding.result).toBe(expected);
  });

  it.each([
    ['accepted', []],
    ['untried', []],
    ['refused', ['f']],
    ['unknown', ['f']],
  ] as const)('an attempt with result %s leaves the spent fingerprints %j', (service, spent) => {
    const run = { request: '1', granted: { service: 'f' }, findings: [] };
    expect(afterRun({ salt: 's', spent: [], run }, { account: 'unknown', service })).toEqual({ salt: 's', spent });
  });
});
