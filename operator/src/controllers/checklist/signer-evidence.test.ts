import type { SeparationObservation, SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import { describe, expect, it } from 'vitest';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { attributes as ATTRIBUTES } from '../../../test/hsm-signer/fixtures.ts';
import { pending } from './control.ts';
import { evaluate } from './evaluate.ts';
import type { Observations } from './observations.ts';
import { reportOf, withPending } from './report.ts';

const verdictOf = (observed: Observations, id: string) =>
  evaluate(observed).find(({ control }) => control.id === id)!.verdict;

function withSignerStatus(change: Partial<SignerStatus>): Observations {
  const observed = structuredClone(passingObservations());
  for (const gateway of observed.signers[0]!.gateways) {
    const { signer } = (gateway.status as unknown as { value: { signer: SignerStatus } }).value;
    Object.assign(signer, change);
  }
  return observed;
}

it('hsm.keys-in-hsm is NotApplicable before any login, and stays so while a gateway restarts', () => {
  const observed = withSignerStatus({ keys: [] });
  const verdict = verdictOf(observed, 'hsm.keys-in-hsm');
  expect(verdict).toMatchObject({
    verdict: 'NotApplicable',
    reason: expect.stringContaining('logged in'),
  });
  const before = reportOf(evaluate(observed), NOW);
  const failing = evaluate(passingObservations()).map((row) => ({ ...row, verdict: pending('not seen', 'Wait.') }));
  const kept = withPending(failing, before, NOW).find(({ control }) => control.id === 'hsm.keys-in-hsm');
  expect(kept?.verdict).toMatchObject({ verdict: 'NotApplicable', reason: verdict.reason });
});

it('a key that can do more than sign passes with a hint to rotate it', () => {
  const check = (signOnly: boolean | undefined) => {
    const keys = [{ id: '01', address: '0x1', attributes: { ...ATTRIBUTES, signOnly } }];
    return verdictOf(withSignerStatus({ keys: keys as never }), 'hsm.keys-in-hsm');
  };
  const hint = /sign: first\b.*docs\/hsm\.md/;
  const plain = { verdict: 'Pass', reason: expect.stringMatching(/^all keys[^;]*$/) };
  expect(check(false)).toMatchObject({
    verdict: 'Pass',
    reason: expect.stringMatching(hint),
    evidence: expect.stringContaining('signOnly false'),
  });
  expect(check(true)).toMatchObject(plain);
  expect(check(undefined), 'the module does not tell').toMatchObject(plain);
});

it('a retired key may be missing or do more than sign, but must not be extractable', () => {
  const check = (change: object) => {
    const first = { id: '01', address: '0x1', attributes: ATTRIBUTES };
    const retired = [{ name: 'old', address: '0x2', keyId: '02' }];
    const old = { id: '02', address: '0x2', attributes: { ...ATTRIBUTES, ...change } };
    return [[first, old], [first]].map((keys) =>
      verdictOf(withSignerStatus({ keys: keys as never, retired }), 'hsm.keys-in-hsm'),
    );
  };
  const plain = { verdict: 'Pass', reason: expect.stringMatching(/^all keys[^;]*$/) };
  expect(check({ signOnly: false })).toMatchObject([plain, plain]);
  expect(check({ extractable: true })).toMatchObject([{ reason: expect.stringMatching(/key old.*exported/) }, plain]);
});

it('a database without visible replicas needs an attestation that names it', () => {
  const time = passingObservations().now.toISOString();
  for (const replication of [undefined, { time, connected: 0, following: 0 }, { time, connected: 2, following: 0 }]) {
    const observed = withSignerStatus({ replication: replication as never });
    expect(verdictOf(observed, 'hsm.redundancy')).toMatchObject({
      verdict: 'Attested',
      reason: expect.stringMatching(/database.*HSM.*replicated/),
    });
    Object.assign(observed.consortium.declared.spec, { attestations: [] });
    expect(verdictOf(observed, 'hsm.redundancy')).toMatchObject({
      verdict: 'Fail',
      reason: expect.stringMatching(/no attestation.*database.*HSM/),
    });
  }
  expect(verdictOf(passingObservations(), 'hsm.redundancy')).toMatchObject({ verdict: 'Pass' });
});

describe('an imported key', () => {
  const attributes = { ...ATTRIBUTES, local: false, alwaysSensitive: false, neverExtractable: false };
  const optIn = { name: 'first', imported: { address: '0x1' } };

  function check(entry: object, { attested = false, extractable = false, loggedIn = true } = {}) {
    const keys = loggedIn ? [{ id: '01', address: '0x1', attributes: { ...attributes, extractable } }] : [];
    const observed = withSignerStatus({ keys });
    Object.assign(observed.signers[0]!.declared.spec, { keys: [entry] });
    const { attestations = [] } = observed.consortium.declared.spec;
    if (attested) attestations.push({ ...attestations[0]!, control: 'hsm.keys-in-hsm' });
    return verdictOf(observed, 'hsm.keys-in-hsm');
  }

  it.each([
    ['fails without the opt-in', { name: 'first' }, { attested: true }, 'Fail', /^key first.*not always/],
    ['fails without an attestation', optIn, {}, 'Fail', /^imported.* first.*no attestation/],
    ['is reported before any login', optIn, { loggedIn: false }, 'Fail', /^imported/],
    ['is Attested, never Pass', optIn, { attested: true }, 'Attested', /^imported.* first/],
    ['fails when it is extractable', optIn, { attested: true, extractable: true }, 'Fail', /key first.*exported/],
    ['is still named when retired', { ...optIn, retired: true }, {}, 'Pass', /retired: first$/],
    [
      'is not covered by the opt-in of another address',
      { name: 'first', imported: { address: '0x2' } },
      { attested: true },
      'Fail',
      /not always/,
    ],
  ])('%s', (_, entry, observations, verdict, reason) => {
    expect(check(entry, observations)).toMatchObject({ verdict, reason: expect.stringMatching(reason) });
  });
});

describe('keys with backups', () => {
  const exportable = { extractable: true, neverExtractable: false };
  const restored = { local: false, alwaysSensitive: false, neverExtractable: false };
  const replaced = { replacements: [{ from: '0001', to: '0123' }] };

  function check(token: object, attributes: object, attested = false, control = 'hsm.keys-in-hsm') {
    const observed = withSignerStatus({
      keys: [{ id: '01', address: '0x1', attributes: { ...ATTRIBUTES, ...attributes } }],
    });
    Object.assign(observed.signers[0]!.declared.spec.token, token);
    const { attestations = [] } = observed.consortium.declared.spec;
    if (attested) attestations.push({ ...attestations[0]!, control });
    return verdictOf(observed, control);
  }

  it.each([
    ['exportable without the opt-in', {}, exportable, true, 'Fail', /key first.*exported/],
    [
      'exportable, not attested',
      { exportable: true },
      exportable,
      false,
      'Fail',
      /^spec.token.exportable .*no attestation/,
    ],
    ['exportable, attested', { exportable: true }, exportable, true, 'Attested', /^spec.token.exportable/],
    [
      'not sensitive despite the opt-in',
      { exportable: true },
      { sensitive: false },
      true,
      'Fail',
      /key first.*exported/,
    ],
    ['restored, not attested', replaced, restored, false, 'Fail', /^restored.* first.*no attestation/],
    ['restored, attested', replaced, restored, true, 'Attested', /^restored.* first/],
    [
      'restored as exportable without the opt-in',
      replaced,
      { ...restored, ...exportable },
      true,
      'Fail',
      /key first.*exported/,
    ],
    ['cloned with their attributes', replaced, {}, false, 'Pass', /^all keys/],
  ])(
    'hsm.keys-in-hsm has the expected verdict for keys that are %s',
    (_, token, attributes, attested, verdict, reason) => {
      expect(check(token, attributes, attested)).toMatchObject({ verdict, reason: expect.stringMatching(reason) });
    },
  );

  it('hsm.token-lookup expects the declared replacement', () => {
    expect(check({ serial: '0001', ...replaced }, {}, false, 'hsm.token-lookup')?.verdict).toBe('Pass');
    const later = { serial: '0123', replacements: [{ from: '0123', to: '9999' }] };
    expect(check(later, {}, false, 'hsm.token-lookup')?.reason).toContain('another token');
  });
});

it('hsm.trust fails while the service PIN can sign for an account, and is pending before the first test', () => {
  const trust = (separation: SeparationObservation) => verdictOf(withSignerStatus({ separation }), 'hsm.trust');
  expect(trust({ state: 'separate' })?.verdict).toBe('Pass');
  expect(trust({ state: 'shared', accounts: ['first'] })).toMatchObject({
    verdict: 'Fail',
    reason: expect.stringContaining('service PIN'),
    evidence: expect.stringMatching(/signed.* first/),
  });
  expect(trust({ state: 'unchecked', problem: 'no login' })).toMatchObject({ verdict: 'Fail', pending: true });
});

it.each([
  [{ required: 2, accepted: true, waiting: [] }, 'on, 2'],
  [
    { required: 2, accepted: true, waiting: [], knownPin: 'adele' },
    'on, 2 must confirm; the account PIN is known to adele',
  ],
  [{ required: 0, accepted: true, waiting: [] }, 'off'],
  [undefined, 'off'],
  [null, 'unknown'],
])('the evidence of hsm.trust shows the administrator quorum %j as %s', (quorum, text) => {
  expect(verdictOf(withSignerStatus({ quorum }), 'hsm.trust').evidence).toContain(`administrator quorum: ${text}`);
});
