/** Runs the CLI against a real gateway and HSM token. */

import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { createLogger } from '@quorum-operator/signer-sidecar/base/log.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import {
  makeIssuer,
  post,
  rpc,
  TestPki,
  testConfig,
  tokenSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { NetworkHsm } from '@quorum-operator/signer-sidecar/test/network-hsm/network-hsm.ts';
import { makeNetworkKeys } from '@quorum-operator/signer-sidecar/test/token/network-fixture.ts';
import { makeTestToken, type TestToken } from '@quorum-operator/signer-sidecar/test/token/softhsm-fixture.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type Output, runPlugin } from '../../test/plugin.ts';
import { readNewSecret, readSecret } from '../base/secrets.ts';
import { signer } from './command.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorum-signer-cli-'));
let pki: TestPki;
let token: TestToken;
let gateway: RunningGateway;
let issuer: Awaited<ReturnType<typeof makeIssuer>>;
let bearer: string;

function file(name: string, text: string | Buffer): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

const quorum = (args: string[], input = ''): Promise<Output> => runPlugin(args, {}, input);

/** Runs `kubectl quorum signer …` as the given user. Runs in-process, because starting a process takes seconds. */
async function as(user: string, ...args: string[]): Promise<Output> {
  let stdout = '';
  const write = vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    stdout += text;
    return true;
  });
  try {
    const code = await signer([
      ...args,
      ...['--url', `https://127.0.0.1:${gateway.ports.door}`, '--tls-server-name', 'localhost'],
      ...['--ca-file', pki.file('organization-ca.crt'), '--token-file', join(folder, `${user}.jwt`)],
    ]);
    return { code, stdout, stderr: '' };
  } catch (error) {
    return { code: 1, stdout, stderr: messageOf(error) };
  } finally {
    write.mockRestore();
  }
}

beforeAll(async () => {
  [pki, token, issuer] = await Promise.all([TestPki.create(), makeTestToken(), makeIssuer()]);
  const config = testConfig(pki, {
    issuers: issuer.config,
    signer: tokenSigner(token),
  });
  gateway = await startGateway(config, createLogger('silent', 'door'));
  const response = JSON.stringify({ access_token: await issuer.token('admin', 'rpc://eth_* signer:admin') });
  file('admin.jwt', Buffer.from(`\uFEFF${response}\r\n`, 'utf16le'));
  bearer = await issuer.token('alice', 'rpc://eth_*');
  file('alice.jwt', `Bearer ${bearer}\n`);
  file('admin.password', 'the administrator’s words\n');
  file('alice.password', 'the words of alice\n');
});

afterAll(async () => {
  await gateway?.stop();
  pki?.remove();
  for (const each of [folder, token?.directory]) if (each) rmSync(each, { recursive: true, force: true });
});

const signing = (session: string) =>
  post(
    gateway.ports.door,
    pki,
    rpc('eth_signTransaction', [{ from: token.record.keys[0]!.address, to: `0x${'33'.repeat(20)}`, nonce: '0x0' }]),
    { token: bearer, headers: { 'quorum-session': session } },
  );

describe('the user lifecycle', () => {
  const password = (user: string) => ['--password-file', join(folder, `${user}.password`)];
  const fresh = (user: string) => ['--new-password-file', join(folder, `${user}.password`)];

  test('init, invite, enrol and session produce a session that the gateway accepts', async () => {
    await vi.waitFor(
      async () => {
        const initialized = await as(
          'admin',
          'init',
          ...fresh('admin'),
          '--pin-file',
          file('pin', '\uFEFF48151623\r\n'),
        );
        expect(initialized).toMatchObject({ code: 0, stderr: '' });
      },
      { timeout: 120_000, interval: 500 },
    );
    const code = join(folder, 'alice.code');
    const invited = await as('admin', 'invite', 'alice', ...password('admin'), '--code-file', code);
    expect(invited).toMatchObject({ code: 0, stderr: '' });
    expect(statSync(code).mode & 0o777).toBe(0o600);
    expect(invited.stdout).not.toContain(readFileSync(code, 'utf8').trim());
    const enrolled = await as('alice', 'enrol', '--code-file', code, ...fresh('alice'));
    expect(enrolled.stdout).toMatch(/^alice .*enrolled.* user\b.*kubectl quorum signer session/);
    const secret = join(folder, 'alice.session');
    expect(await as('alice', 'session', ...password('alice'), '--secret-file', secret)).toMatchObject({ code: 0 });
    const session = readFileSync(secret, 'utf8').trim();
    // There is no node, so node_unavailable shows that the session was accepted.
    expect((await signing(session)).body.error.data.reason).toBe('node_unavailable');
    expect((await signing('x'.repeat(43))).body.error.data.reason).toBe('session_invalid');
    expect((await as('alice', 'sessions')).stdout).toContain('alice');
    expect(await as('alice', 'session', 'close', '--session-file', secret)).toMatchObject({ code: 0 });
    expect((await signing(session)).body.error.data.reason).toBe('session_invalid');
  });

  test("rotates the PIN with an administrator's session, and manages users and passwords", async () => {
    const secret = join(folder, 'admin.session');
    await as('admin', 'session', ...password('admin'), '--secret-file', secret);
    const rotated = await as('admin', 'pin', 'rotate', '--session-file', secret);
    expect(rotated.stdout).toMatch(/PIN .*version 2\b/);
    const { stdout } = await as('admin', 'users', '-o', 'json');
    const { users } = JSON.parse(stdout) as { users: { subject: string; state: string }[] };
    expect(users.map(({ subject, state }) => [subject, state])).toEqual([
      ['admin', 'active'],
      ['alice', 'active'],
    ]);
    expect((await as('admin', 'disable', 'alice')).stdout).toMatch(/^alice .*disabled/);
    const refused = await as('alice', 'session', ...password('alice'));
    expect(refused).toMatchObject({ code: 1, stdout: '' });
    expect(refused.stderr).toMatch(/\(401\).*this user is disabled/);
    expect((await as('admin', 'enable', 'alice', ...password('admin'))).code).toBe(0);
    expect((await as('alice', 'session', ...password('alice'), '-o', 'json')).stdout).toContain('"secret"');
    file('alice.next', 'other words of alice\n');
    const changed = ['--new-password-file', join(folder, 'alice.next')];
    expect((await as('alice', 'password', ...password('alice'), ...changed)).code).toBe(0);
    expect((await as('alice', 'session', ...password('alice'))).code).toBe(1);
    expect((await as('alice', 'session', '--password-file', join(folder, 'alice.next'))).code).toBe(0);
    expect((await as('admin', 'delete', 'alice')).stderr).toContain('--password-file');
    expect((await as('admin', 'delete', 'admin', ...password('admin'))).stderr).toContain('last administrator');
  });

  test('delete --force without a password removes nobody, and names init --force', async () => {
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    onTestFinished(() => write.mockRestore());
    expect((await as('admin', 'delete', 'admin', '--force')).code).toBe(1);
    expect(write.mock.calls.join()).toContain('signer init --force');
    expect((await as('admin', 'users')).stdout).toContain('administrator  active  admin');
  });

  test('refuses administration without the signer:admin scope, and names the scope', async () => {
    expect((await as('alice', 'users')).stderr).toContain('signer:admin');
  });
});

describe('files with a byte order mark', () => {
  const rest = async (user: string, path: string, body: object, headers = {}) => {
    const token = await issuer.token(user, 'rpc://eth_* signer:admin');
    return (await post(gateway.ports.door, pki, body, { path, token, headers })).status;
  };
  const admin = ['--password-file', join(folder, 'admin.password')];

  test('a password that was set with the mark still works, and a new one is set without it', async () => {
    const marked = '\uFEFFthe marked words';
    expect(await rest('alice', '/v1/password', { password: 'other words of alice', newPassword: marked })).toBe(204);
    const path = file('marked', `${marked}\r\n`);
    expect((await as('alice', 'session', '--password-file', path)).code).toBe(0);
    expect((await as('alice', 'password', '--password-file', path, '--new-password-file', path)).code).toBe(0);
    expect(await rest('alice', '/v1/sessions', { password: 'the marked words' })).toBe(201);
  });

  test('a new password in Windows-1252 is refused', async () => {
    const path = file('latin', Buffer.from('the wörds of alice', 'latin1'));
    expect((await as('admin', 'password', ...admin, '--new-password-file', path)).stderr).toContain('UTF-8');
  });

  test('a PIN that was set with the mark recovers the signer without a failed login, and is replaced without the mark', async () => {
    const partition = { label: 'partition', serial: '0042', pin: '31415926' };
    const device = await NetworkHsm.create([partition]);
    const keys = await makeNetworkKeys(device, partition, ['default']);
    const options = { ...device.options(partition), pinFile: device.pinFile(partition.serial) };
    const config = testConfig(pki, { issuers: issuer.config, signer: tokenSigner({ options, record: { keys } }) });
    const withSoftHsm = gateway;
    gateway = await startGateway(config, createLogger('silent', 'door'), { hsmTuning: { passwordIterations: 1_000 } });
    onTestFinished(async () => {
      await gateway.stop();
      gateway = withSoftHsm;
      device.remove();
    });
    const init = ['init', '--new-password-file', join(folder, 'admin.password')];
    const first = ['--pin-file', file('first.pin', Buffer.from('\uFEFF31415926\r\n', 'utf16le'))];
    await expect.poll(async () => (await as('admin', ...init, ...first)).stderr, { timeout: 120_000 }).toBe('');

    const proof = { 'quorum-password': encodeURIComponent('the administrator’s words') };
    expect(await rest('admin', '/v1/pin', { pin: '\uFEFF27182818 ' }, proof)).toBe(200);
    const pin = ['--pin-file', file('marked.pin', '\uFEFF27182818 \r\n')];
    const encodingPrompt = /^--pin-file .*--pin-encoding raw.*--pin-encoding text/;
    expect((await as('admin', 'pin', 'rotate', '--changed-at-token', ...admin, ...pin)).stderr).toMatch(encodingPrompt);
    expect((await as('admin', ...init, ...pin, '--pin-encoding', 'raw', '--force')).stderr).toBe('');
    expect((await as('admin', 'delete', 'admin', '--force', ...admin)).stderr).toBe('');
    expect((await as('admin', ...init, ...pin)).stderr).toMatch(encodingPrompt);
    expect((await as('admin', ...init, ...pin, '--pin-encoding', 'raw')).stderr).toBe('');

    expect((await as('admin', 'pin', 'rotate', ...admin, ...pin)).stderr).toBe('');
    expect(readFileSync(join(device.directory, 'tokens', '0042', 'token'), 'utf8').split('\n')[1]).toBe('27182818');
    expect(device.log()).not.toContain('refused 0042');
  });
});

test('names missing options, and refuses a password as an argument', async () => {
  await expect(signer(['session'])).rejects.toThrow(/^--token-file .*required/);
  await expect(signer(['session', '--token-file', join(folder, 'alice.jwt')])).rejects.toThrow(/ -n\b.*--url/);
  await expect(signer(['nothing'])).rejects.toThrow(/signer nothing\b.*--help/);
  const argument = await quorum(['signer', 'session', '--password', 'x']);
  expect(argument).toMatchObject({ code: 1, stdout: '' });
  expect(argument.stderr).toContain("'--password'");
  const noTerminal = await as('alice', 'session');
  expect(noTerminal.stderr).toMatch(/terminal.*--password-file FILE/);
  const withWrongCa = signer([
    ...['sessions', '--url', `https://127.0.0.1:${gateway.ports.door}`],
    ...['--ca-file', pki.file('operator-ca.crt'), '--token-file', join(folder, 'alice.jwt')],
  ]);
  await expect(withWrongCa).rejects.toThrow(/CA of --ca-file/);
});

describe('terminal prompts', () => {
  function terminal() {
    const raw: boolean[] = [];
    const input = Object.assign(new PassThrough(), { isTTY: true, setRawMode: (mode: boolean) => raw.push(mode) });
    const output = new PassThrough();
    return { input, output, raw, shown: () => String(output.read() ?? '') };
  }

  test('a password is not shown while it is typed, and can be corrected', async () => {
    const { input, output, raw, shown } = terminal();
    const reading = readSecret({ prompt: 'your password', option: '--password-file' }, input, output);
    input.write('secrex\u007ft wörds\r');
    expect(await reading).toBe('secret wörds');
    expect(shown()).toBe('your password: \n');
    expect(raw).toEqual([true, false]);
  });

  test('a new password is refused if its two entries differ', async () => {
    const { input, output } = terminal();
    const source = { prompt: 'new', option: '--new-password-file' };
    const reading = readNewSecret(source, input, output);
    input.write('first\r');
    setTimeout(() => input.write('second\r'), 20);
    await expect(reading).rejects.toThrow('match');
  });

  test('Ctrl-C aborts the prompt and restores the terminal', async () => {
    const { input, output, raw } = terminal();
    const reading = readSecret({ prompt: 'your password', option: '--password-file' }, input, output);
    input.write('abc\u0003');
    await expect(reading).rejects.toThrow('interrupted');
    expect(raw).toEqual([true, false]);
  });
});
