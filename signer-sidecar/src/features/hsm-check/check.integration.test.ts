import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HSM_WORKING_DIR } from '@quorum-operator/common/contracts/hsm-environment.ts';
import type { CheckConfig, CheckProgress } from '@quorum-operator/common/contracts/signer-check.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type DeviceOptions, deviceOf, PINS } from '../../../test/check/check-fixture.ts';
import { findP11KitClient, hasP11KitServer, P11KitServer } from '../../../test/hsm/p11-kit-fixture.ts';
import { makeTestToken, SOFTHSM_MODULE, type TestToken } from '../../../test/token/softhsm-fixture.ts';
import { checkModule } from './check.ts';
import { CHECK_TIMES } from './load-step.ts';

let token: TestToken;
beforeAll(async () => {
  token = await makeTestToken(['default'], PINS.account);
});
afterAll(() => rmSync(token.directory, { recursive: true }));

const check = (config: CheckConfig): Promise<CheckProgress> => checkModule(config, CHECK_TIMES, () => {});

const problems = ({ findings }: CheckProgress): string[] =>
  findings
    .filter(({ result, message }) => result !== 'pass' && message !== 'Withheld.')
    .map(({ result, step, message, advice }) => `${result} ${step}: ${message} ${advice}`);

const ALL_STEPS = new Set(['load', 'libraries', 'token', 'login', 'mechanisms', 'attributes', 'separation', 'latency']);
const stepsOf = ({ findings }: CheckProgress): Set<string> => new Set(findings.map(({ step }) => step));

describe('a healthy module', () => {
  it('SoftHSM passes every step with one login per token, and keeps no object', async () => {
    const device = await deviceOf(token);
    const before = device.objects();
    expect(before).not.toEqual([]);
    const saved: string[] = [];
    const result = await checkModule(device.config, CHECK_TIMES, ({ pins }) =>
      saved.push(`${pins.service} after ${device.logins()}`),
    );
    expect(problems(result)).toEqual([]);
    expect(stepsOf(result)).toEqual(ALL_STEPS);
    expect(result).toMatchObject({ complete: true, pins: { account: 'accepted', service: 'accepted' } });
    expect(device.logins()).toBe(2);
    expect(device.objects()).toEqual(before);
    expect(saved).toContain('unknown after 0');
  });

  it.skipIf(!hasP11KitServer() || findP11KitClient() === undefined)(
    'p11-kit passes before any key exists',
    async () => {
      const { config, directory } = await deviceOf(token, { newSigner: true, accountOnly: true });
      const server = await P11KitServer.start(config.environment.SOFTHSM2_CONF!, join(directory, 'socket'), [
        'accounts',
        'service',
      ]);
      try {
        const result = await check({
          ...config,
          modulePath: findP11KitClient()!,
          environment: server.environment,
          daemon: true,
        });
        expect(problems(result)).toEqual([]);
        expect(stepsOf(result)).toEqual(ALL_STEPS);
      } finally {
        await server.stop();
      }
    },
  );

  it('a packed SoftHSM token is checked in a copy, and one that does not exist yet is skipped', async () => {
    const { config, directory } = await deviceOf(token, { accountOnly: true });
    const packed = (archiveFile: string): Promise<CheckProgress> =>
      check({
        ...config,
        modulePath: SOFTHSM_MODULE,
        environment: {},
        softhsm: { archiveFile, directory: join(directory, String(archiveFile.length)) },
      });
    expect((await packed(token.options.softhsm!.archiveFile)).pins.account).toBe('accepted');
    expect(problems(await packed(join(directory, 'absent.tar.gz.not')))).toEqual([
      expect.stringMatching(/^skip token/),
    ]);
  });
});

describe('PINs', () => {
  it('a wrong PIN is tried once, and not again while the token reports a low count', async () => {
    const device = await deviceOf(token, { newSigner: true, accountOnly: true, pins: { account: 'wrong-pin' } });
    const [first, second] = [await check(device.config), await check(device.config)];
    expect(problems(first)).toEqual([expect.stringMatching(/^fail login: .*CKR_PIN_INCORRECT.*user:password/)]);
    expect(problems(second)).toEqual([expect.stringMatching(/^fail login: account-pin .*not tried.*wrong PIN/)]);
    expect([first.pins.account, second.pins.account, device.logins()]).toEqual(['refused', 'untried', 1]);
  });

  it('a token without flags gets one attempt when both of its PINs are wrong', async () => {
    const pins = { account: 'wrong-1', service: 'wrong-2' };
    const device = await deviceOf(token, { fault: 'no-flags', oneToken: true, pins });
    expect((await check(device.config)).pins).toEqual({ account: 'untried', service: 'refused' });
    expect(device.logins()).toBe(1);
  });

  it("a PIN that differs from the operator's recorded fingerprint is not tried", async () => {
    const device = await deviceOf(token, { accountOnly: true });
    writeFileSync(join(device.directory, 'account-pin'), 'another');
    expect((await check(device.config)).pins.account).toBe('untried');
    expect(device.logins()).toBe(0);
  });
});

type Fault = [name: string, DeviceOptions, problem: RegExp, pin: string, logins: number];

async function expectFault(...[, options, problem, pin, logins]: Fault): Promise<void> {
  const device = await deviceOf(token, { accountOnly: true, ...options });
  const before = device.objects();
  expect(before).not.toEqual([]);
  const slow = options.fault === 'sign-slow';
  const result = await check({ ...device.config, ...(slow && { signTimeoutMs: 100 }) });
  expect(problems(result)).toContainEqual(expect.stringMatching(problem));
  expect([result.complete, result.pins.account, device.logins()]).toEqual([true, pin, logins]);
  expect(device.objects()).toEqual(before);
  expect(JSON.stringify(result)).not.toContain(PINS.account);
}

describe('a faulty module', () => {
  const sharedLogin = { oneToken: true, accountOnly: false, pins: { service: PINS.account }, fault: 'no-rsa' };
  it.each<Fault>([
    ['a crash in C_Login', { fault: 'login-crash' }, /^fail login: .*crashed \(SIGKILL\) during C_Login/, 'unknown', 1],
    ['a kill while a test key exists', { fault: 'sign-crash' }, /^fail mechanisms: .*during C_Sign/, 'accepted', 1],
    ['a PIN on its final try', { fault: 'final-try' }, /^fail login: .*will lock/, 'untried', 0],
    [
      'session keys that persist on the token',
      { fault: 'stores-keys' },
      /^warn mechanisms: .*ignores CKA_TOKEN/,
      'accepted',
      1,
    ],
    [
      'a service PIN that can sign for an account',
      sharedLogin,
      /^fail separation: service-pin can sign for default/,
      'accepted',
      2,
    ],
  ])('reports %s with advice and leaves no object', expectFault);

  it.skipIf(process.env.QUORUM_NIGHTLY !== '1').each<Fault>([
    ['a crash at start', { fault: 'init-crash' }, /^fail load: .*crashed/, 'untried', 0],
    ['a read-only log', { fault: 'init-log' }, /^fail load: .*vendor\/run.*writablePaths/, 'untried', 0],
    ['a locked PIN', { fault: 'locked' }, /^fail login: .*is locked.*unlock/, 'untried', 0],
    ['a device error in C_Login', { fault: 'login-error' }, /^fail login: .*CKR_DEVICE_ERROR/, 'unknown', 1],
    ['a rotated account PIN', { pins: { account: 'outdated' } }, /^warn login: .*pin rotate/, 'refused', 1],
    ['missing ECDSA support', { fault: 'no-ecdsa' }, /^fail mechanisms: .*CKM_ECDSA/, 'accepted', 1],
    ['missing secp256k1 support', { fault: 'no-curve' }, /^fail mechanisms: No secp256k1 key.*FIPS/, 'accepted', 1],
    ['missing RSA support', { fault: 'no-rsa', accountOnly: false }, /^warn mechanisms: Tessera/, 'accepted', 2],
    ['missing session key support', { fault: 'no-session-keys' }, /^warn mechanisms: .*session keys/, 'accepted', 1],
    ['failing signatures', { fault: 'sign-error' }, /^fail mechanisms: Signing/, 'accepted', 1],
    ['extractable keys', { fault: 'extractable' }, /^fail attributes: .*CKA_EXTRACTABLE/, 'accepted', 1],
    ['slow signatures', { fault: 'sign-slow' }, /^fail latency: .*signTimeoutSeconds/, 'accepted', 1],
  ])('reports %s with advice and leaves no object (QUORUM_NIGHTLY=1)', expectFault);

  it('reports a missing working directory', async () => {
    const { config } = await deviceOf(token);
    const result = await check({ ...config, environment: { [HSM_WORKING_DIR]: '/nonexistent' } });
    expect(problems(result)).toEqual([expect.stringMatching(/^fail load: .*nonexistent.*spec.module.workingDir/)]);
  });

  it('reports a hang while loading', async () => {
    const { config } = await deviceOf(token, { fault: 'init-hang' });
    const result = await checkModule(config, { callMs: 200, daemonMs: 0 }, () => {});
    expect(problems(result)).toEqual([expect.stringMatching(/^fail load: .* 0\.2 s/)]);
  });

  it('reports all missing libraries', async () => {
    const { config, directory } = await deviceOf(token);
    const library = (name: string, ...flags: string[]) =>
      run('gcc', ['-shared', '-x', 'c', '/dev/null', '-o', join(directory, name), ...flags]);
    await Promise.all([library('libone.so'), library('libtwo.so')]);
    await library('module.so', '-Wl,--no-as-needed', `-L${directory}`, '-lone', '-ltwo');
    expect(problems(await check({ ...config, modulePath: join(directory, 'module.so'), daemon: true }))).toEqual([
      expect.stringMatching(/^fail load/),
      expect.stringMatching(/^fail libraries: Missing: libone.so, libtwo.so\. .*spec.module.libraries/),
    ]);
  });
});
