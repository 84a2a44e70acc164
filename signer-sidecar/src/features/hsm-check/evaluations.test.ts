import { type CheckProgress, checkProgressSchema } from '@quorum-operator/common/contracts/signer-check.ts';
import { expect, it } from 'vitest';
import { evaluateAttributes, evaluateLatency, evaluateLibraries, loadAdvice, selectToken } from './evaluations.ts';
import { terminationMessage } from './termination-message.ts';

const key = {
  sensitive: true,
  alwaysSensitive: true,
  extractable: false,
  neverExtractable: true,
  local: true,
  sign: true,
  derive: false,
  modifiable: true,
  signOnly: true,
};

it.each([
  [{}, false, 'pass'],
  [{ signOnly: false }, false, 'warn'],
  [{ local: false }, false, 'fail'],
  [{ extractable: true, neverExtractable: false }, false, 'fail'],
  [{ extractable: true, neverExtractable: false }, true, 'pass'],
  [{ extractable: true, sensitive: false }, true, 'fail'],
])('a key with %j and exportable %s gets the result %s', (changes, exportable, result) => {
  expect(evaluateAttributes({ ...key, ...changes }, exportable)[0]).toBe(result);
});

it('a key whose other uses are not reported gets a warning that does not ask to restrict it', () => {
  const { signOnly: _, ...unknown } = key;
  expect(evaluateAttributes(unknown, false).join()).toMatch(/^warn,The module does not report(?!.*Restrict)/);
});

it.each([
  [[2, 3, 4], 0, /^pass,Median 3.0 ms, slowest 4.0 ms/],
  [[2, 3, 3_000], 0, /^warn.*signTimeoutSeconds to 12/],
  [[6_000], 0, /^fail/],
  [[2], 16, /^warn.*allows 16 sessions/],
])('rates signing times of %j ms with a session limit of %i', (times, limit, expected) => {
  expect(evaluateLatency(times, limit, { sessions: 64, signTimeoutMs: 5_000 }).join()).toMatch(expected);
});

it.each([
  ['', 'cannot be loaded: libx.so.1: cannot open shared object file', /^fail,Missing: libx.so.1\./],
  ['', 'cannot be loaded: /etc/quorum/hsm/m.so: cannot open shared object file', /^pass/],
  ["libc.so.6: version `GLIBC_2.38' not found (required by m.so)", '', /^fail,.*GLIBC_2\.38/],
  ['\tlibc.musl-x86_64.so.1 => not found', '', /^fail,.* musl\b/],
])('evaluates the loader trace %j and the error %j', (trace, error, expected) => {
  expect(evaluateLibraries(trace, error).join()).toMatch(expected);
});

it.each([
  ['m.so: wrong ELF class: ELFCLASS32', false, /spec.module.path/],
  ['C_Initialize: CKR_DEVICE_ERROR', true, /container hsm-daemon/],
  ['C_Initialize: CKR_GENERAL_ERROR', false, /config.mountPath/],
])('gives advice for %s', (problem, daemon, expected) => {
  expect(loadAdvice(problem, daemon)).toMatch(expected);
});

const tokens = [
  { label: 'hsm', serial: '' },
  { label: 'twin', serial: '1' },
  { label: 'twin', serial: '2' },
];
it.each([
  [{ label: 'hsm' }, /^pass/],
  [{ label: 'hsm', serial: '' }, /^pass/],
  [{ label: 'twin', serial: '2' }, /^pass.*"2"/],
  [{ label: 'twin' }, /^fail.*spec\.token\.service\.serial/],
  [{ label: 'other' }, /^fail.*reports "hsm" \(serial ""\), "twin"/],
])('evaluates the token selector %j', (selector, expected) => {
  expect(selectToken(tokens, selector, 'service', false).evaluation.join()).toMatch(expected);
});

it('a long report fits a termination message with all its findings', () => {
  const finding = { step: 'load', result: 'fail', message: 'é\u0001'.repeat(2_000), advice: 'x'.repeat(500) } as const;
  const pins = { account: 'refused', service: 'unknown' } as const;
  const progress: CheckProgress = { complete: true, pins, findings: Array(20).fill(finding) };
  const text = terminationMessage(progress);
  expect(Buffer.byteLength(text)).toBeLessThan(4_096);
  expect(checkProgressSchema.parse(JSON.parse(text))).toMatchObject({ pins, findings: { length: 20 } });
});
