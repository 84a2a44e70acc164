import { hsmSignerSpec, hsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import { parseGatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import { tokenConfigSchema } from '@quorum-operator/common/contracts/token-config.ts';
import { LOGINS_NOT_SEPARATED, REPLACEMENT_REFUSED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import type { SerialChange, TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import { describe, expect, it } from 'vitest';
import { account, createdToken, job, observation, pins, signer } from '../../../test/hsm-signer/fixtures.ts';
import { gatewayConfig } from '../../domain/gateway/config.ts';
import { gatewaySigner } from '../../domain/gateway/signer.ts';
import { custodyEvents, tokenEvents } from './custody-events.ts';
import { decide, tokenStep } from './decide.ts';
import { GENERATION_ANNOTATION, type SignerObservation } from './observation.ts';
import { parentOf } from './parent.ts';
import { expectedSerials, replacementConfig } from './replacement.ts';
import { status, tokenStatus } from './status.ts';

const now = new Date('2026-01-01T00:00:30Z');
const noAccountPin = { ...pins, missing: ['so-pin', 'account-pin'] } as const;
const changes = (...serials: string[]): SerialChange[] =>
  serials.slice(1).map((to, index) => ({ from: serials[index]!, to }));

/** Builds a reading of one token that the account and service users share. */
function on(serial: string, more: Partial<TokenFile> = {}): SignerObservation['token'] {
  return {
    kind: 'made',
    file: { ...createdToken.file, serial, service: { ...createdToken.file.service, serial }, ...more },
  };
}

const verified = (serials: string[], accountProof: 'Signature' | 'FirstLogin' = 'Signature') =>
  on(serials.at(-1)!, {
    replacement: { declared: changes(...serials), earlierSerials: serials.slice(0, -1), accountProof },
  });

/** @param known the token recorded in the status, or undefined for a new signer */
function reconciled(
  token: object,
  known: SignerObservation['token'] | undefined,
  overrides: Partial<SignerObservation> = {},
  path = '/lib/vendor.so',
) {
  const spec = {
    module: { image: 'vendor:1', path },
    token: { pinSecretRef: { name: 'pins' }, ...token },
    database: { embedded: {} },
  };
  const before = known && tokenStatus(observation({ token: known }), []);
  const observed = observation({
    signer: signer(spec, before),
    token: known ?? { kind: 'absent' },
    pin: pins,
    postgres: undefined,
    ...overrides,
  });
  const findings = decide(observed);
  const step = tokenStep(observed, findings, now);
  const after = status(observed, findings, step, now);
  const condition = (type: string) => after.conditions?.find((each) => each.type === type);
  return {
    observed,
    step: step.kind,
    after,
    ready: condition('Ready')!,
    condition,
    events: custodyEvents(before, after),
  };
}

function gatewayOf({ observed, after }: ReturnType<typeof reconciled>) {
  const limits = { requestsPerSecond: 1, burst: 1, concurrency: 1, maxBodyBytes: 1024, maxBatch: 1 };
  const chain = { chainId: 2, genesisSha256: 'g', configHash: 'c' };
  const plan = { chain, issuers: [], cors: [], limits, signer: gatewaySigner({ ...observed.signer, status: after }) };
  return parseGatewayConfig(
    gatewayConfig({ ...parentOf(observed.signer), role: 'Member' } as never, plan as never),
    'test',
  ).signer!;
}

describe('a token replacement', () => {
  const declared = { serial: 'A', replacements: changes('A', 'B') };

  it.each([
    ["the old token's Secret", on('A')],
    ['a lost Secret', { kind: 'absent' } as const],
    ['an unverified Secret from the new device', on('B')],
  ])('starts the Job without the account PIN and keeps the old token in the status, given %s', (_, token) => {
    const { observed, step, ready, after } = reconciled(declared, on('A'), { token, pin: noAccountPin });
    expect([step, ready.reason, after.token?.serial]).toEqual(['make', 'ReplacementPending', 'A']);
    expect(expectedSerials(observed)).toEqual({ account: 'B', service: 'B' });
    expect(tokenConfigSchema.shape.replacement.parse(replacementConfig(observed))).toMatchObject({
      earlierSerials: ['A'],
      accounts: [{ address: account.address, id: account.keyId, required: true }],
      serviceAddress: createdToken.file.service.keys[0]!.address,
      sealingKey: expect.stringContaining('PUBLIC KEY'),
    });
  });

  it('updates the status and the gateways, and emits an event, once it is verified', () => {
    const result = reconciled(declared, on('A'), { token: verified(['A', 'B']) });
    expect([result.step, result.ready.reason]).toEqual(['none', 'Usable']);
    expect(gatewayOf(result)).toMatchObject({
      hsm: { tokenSerial: 'B', earlierSerials: ['A'] },
      service: { hsm: { tokenSerial: 'B' } },
      replacements: declared.replacements,
    });
    expect(result.events).toMatchObject([
      { reason: 'TokenReplaced', message: expect.stringContaining(account.address) },
    ]);
    expect(reconciled(declared, verified(['A', 'B'])).events).toEqual([]);
  });

  it.each([
    ['appended', changes('A', 'B', 'C'), 'C', ['A', 'B']],
    ['overwriting the first entry', changes('B', 'C'), 'C', ['A', 'B']],
    ['returning to the first device', changes('A', 'B', 'A'), 'A', ['B']],
  ])('keeps every earlier serial after a second replacement: %s', (_, replacements, serial, earlierSerials) => {
    const { observed, step } = reconciled({ serial: 'A', replacements }, verified(['A', 'B']));
    expect([step, expectedSerials(observed).account]).toEqual(['make', serial]);
    expect(replacementConfig(observed)?.earlierSerials).toEqual(earlierSerials);
  });

  it('stays in force when the field is removed', () => {
    const result = reconciled({ serial: 'A', service: { serial: 'A' } }, verified(['A', 'B']));
    expect([result.ready.reason, gatewayOf(result).hsm.earlierSerials]).toEqual(['Usable', ['A']]);
    expect(expectedSerials(result.observed)).toEqual({ account: 'B', service: 'B' });
  });

  it('verifies the replacement again with signatures once the account PIN is available', () => {
    const token = verified(['A', 'B'], 'FirstLogin');
    expect(reconciled(declared, token, { pin: noAccountPin }).step).toBe('none');
    expect(reconciled(declared, token).step).toBe('make');
  });

  it.each([
    ['a serial that the signer never used', changes('X', 'B'), on('A'), /replacements\[0\]\.from.*"X".*"A"/],
    ['a signer with no known addresses', changes('A', 'B'), undefined, /no addresses/],
  ])('refuses a replacement without a Job for %s', (_, replacements, known, message) => {
    const { step, ready } = reconciled({ replacements }, known);
    expect([step, ready.reason, ready.message]).toEqual(['none', 'ReplacementRefused', expect.stringMatching(message)]);
  });

  it("reports the Job's refusal, and a stale account PIN", () => {
    const jobMessage = `${REPLACEMENT_REFUSED}the token lacks key default`;
    expect(reconciled(declared, on('A'), { job: job(), jobMessage }).ready).toMatchObject({
      reason: 'ReplacementRefused',
      message: jobMessage,
    });
    const { ready } = reconciled(declared, on('A'), { job: job('Failed', undefined, 'PodFailurePolicy') });
    expect(ready).toMatchObject({
      reason: 'PinRefused',
      message: expect.stringContaining('account-pin'),
    });
  });

  it('suggests a replacement in the KeyLost message when the serial differs', () => {
    const { ready } = reconciled({}, on('A'), { token: on('B') });
    expect(ready).toMatchObject({ reason: 'KeyLost', message: expect.stringContaining('{from: "A", to: "B"}') });
  });

  it('accepts a restored key that is not marked as imported', () => {
    const attributes = { ...account.attributes, local: false };
    const token = on('A', { keys: [{ ...createdToken.file.keys[0]!, attributes, restored: true }] });
    expect(reconciled({}, token).ready.reason).toBe('Usable');
  });
});

describe('a service PIN that can sign for the accounts of a new signer', () => {
  function refused(generation: string, more: Partial<SignerObservation> = {}) {
    const failed = job('Failed', undefined, 'PodFailurePolicy');
    failed.metadata.annotations![GENERATION_ANNOTATION] = generation;
    failed.status!.conditions![0]!.message =
      'Container token-init for pod a/b failed with exit code 65 matching FailJob rule at index 0';
    return reconciled({}, undefined, { token: { kind: 'empty' }, job: failed, ...more });
  }

  it("stalls the signer with the Job's message, and keeps it stalled after the Job's pod is gone", () => {
    const jobMessage = `${LOGINS_NOT_SEPARATED}its login signed with key default.`;
    expect(refused('1', { jobMessage }).ready.message).toContain(jobMessage);
    expect(refused('1')).toMatchObject({ step: 'none', ready: { reason: 'LoginsNotSeparated' } });
  });

  it('tests the PIN again when the spec or the PINs change', () => {
    expect([refused('0').step, refused('1', { pin: { ...pins, version: '8' } }).step]).toEqual(['retry', 'retry']);
  });
});

describe('condition KeysExportable', () => {
  const exportable = <Key extends { attributes: object }>(key: Key): Key => ({
    ...key,
    attributes: { ...key.attributes, extractable: true, neverExtractable: false },
  });
  const { keys, service } = createdToken.file;
  const accountsOnly = on('A', { keys: keys.map(exportable) });
  const all = on('A', {
    keys: keys.map(exportable),
    service: { ...service, keys: service.keys.map(exportable), sealing: exportable(service.sealing as never) },
  });
  const YUBICO = '/usr/lib/yubihsm_pkcs11.so';

  it.each([
    ['a YubiHSM without spec.token.exportable', {}, on('A'), YUBICO, 'KeysNotExportable', /YubiHSM.*lost/],
    [
      'keys that predate spec.token.exportable',
      { exportable: true },
      accountsOnly,
      YUBICO,
      'KeysNotExportable',
      /: [\w ]*service key, [\w ]*sealing key\./,
    ],
    ['exportable keys', { exportable: true }, all, undefined, 'KeysExportable', /sign.*policy/],
  ])('warns of %s while the signer stays Ready', (_, token, known, path, reason, message) => {
    const { events, condition, ready } = reconciled(token, known, {}, path);
    expect(events).toEqual([{ type: 'Warning', reason, message: expect.stringMatching(message) }]);
    expect([condition('KeysExportable')?.reason, ready.reason]).toEqual([reason, 'Usable']);
  });

  it('omits the condition for other HSMs without spec.token.exportable', () => {
    expect(reconciled({}, on('A')).condition('KeysExportable')).toBeUndefined();
  });
});

it.each(['', '#12:34/56', '\u{fffd}\u{1}'.repeat(8)])(
  'the serial %j passes status, gateway and replacement schemas',
  (serial) => {
    const result = reconciled({}, on(serial));
    expect(hsmSignerStatus.parse(result.after)).toMatchObject({ token: { serial }, service: { serial } });
    expect(gatewayOf(result).hsm.tokenSerial).toBe(serial);
    const { observed, step } = reconciled({ replacements: changes(serial, 'B') }, on(serial));
    expect([step, tokenConfigSchema.shape.replacement.parse(replacementConfig(observed))?.earlierSerials]).toEqual([
      'make',
      [serial],
    ]);
  },
);

it('a signer without replacements or exportable keys has neither in its gateway configuration', () => {
  expect(JSON.stringify(gatewayOf(reconciled({}, on('A'))))).not.toMatch(/earlierSerials|replacements|exportable/);
});

it('replacements are refused for SoftHSM, and when they change nothing', () => {
  const { spec } = reconciled({}, on('A')).observed.signer;
  expect(() => signer({ token: { replacements: changes('A', 'B') } })).toThrow(/token\.replacements.*SoftHSM/);
  expect(() => hsmSignerSpec.parse({ ...spec, token: { ...spec.token, replacements: changes('A', 'A') } })).toThrow(
    /from.*to.*differ/,
  );
});

it("the event for a new token is emitted once and names the user's PIN Secret", () => {
  const first = reconciled({}, undefined, { token: createdToken });
  expect(tokenEvents(first.observed.signer, first.after)).toMatchObject([
    { reason: 'TokenMade', message: expect.stringMatching(/Secrets \S+-token.* pins\b/) },
  ]);
  const later = reconciled({}, createdToken);
  expect(tokenEvents(later.observed.signer, later.after)).toEqual([]);
});
