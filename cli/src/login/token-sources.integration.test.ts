import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger } from '@quorum-operator/signer-sidecar/base/log.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { makeIssuer, rpc, TestPki, testConfig } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { standInNode } from '../../test/import/stand-in-node.ts';
import { planReport } from '../../test/import/testing.ts';
import { unsignedToken } from '../../test/proxy/clients.ts';
import { reply, startStandInGateway } from '../../test/proxy/stand-in-gateway.ts';
import { DEVICE, startStandInProvider } from '../../test/proxy/stand-in-provider.ts';
import { program } from '../commands.ts';
import { type GatewayValues, withGateway } from '../gateway/options.ts';
import { signer } from '../signer/command.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorum-token-sources-'));
const ESCAPES = '\u001b[2K\n\u009b\u202e';
const ESCAPED = '\\u001b[2K\\u000a\\u009b\\u202e';
let pki: TestPki;
let gateway: RunningGateway;
let valid: string;

beforeAll(async () => {
  const issuer = await makeIssuer();
  pki = await TestPki.create();
  gateway = await startGateway(testConfig(pki, { issuers: issuer.config }), createLogger('silent', 'door'));
  valid = await issuer.token('alice', 'rpc://eth_*');
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  await gateway?.stop();
  pki?.remove();
  rmSync(folder, { recursive: true });
});

/** Returns a command that prints the next token on each run, and a count of the tokens that are left. */
function commandFor(...tokens: string[]): { line: string; left(): number } {
  const file = join(mkdtempSync(join(folder, 'command-')), 'tokens');
  writeFileSync(file, tokens.map((token) => `${token}\n`).join(''));
  const line = `sh -c 'head -n 1 "$0" && tail -n +2 "$0" > "$0.rest" && mv "$0.rest" "$0"' '${file}'`;
  return { line, left: () => readFileSync(file, 'utf8').split('\n').length - 1 };
}

function accounts(values: GatewayValues): Promise<unknown> {
  const route = { url: `https://127.0.0.1:${gateway.ports.door}`, 'ca-file': pki.tls.organizationCaFile };
  return withGateway({ ...route, ...values }, (client) => client.call('POST', '/', rpc('eth_accounts')));
}

test("offers all of the proxy's token options wherever --token-file is accepted", async () => {
  const all = (await program()).commands.flatMap((command) => [command, ...command.commands]);
  const tokenFlags = ({ options }: (typeof all)[number]): unknown[] =>
    options.map(({ long }) => long).filter((flag) => /^--(token|oidc)-/.test(flag!));
  const expected = tokenFlags(all.find((command) => command.name() === 'proxy')!);
  const callers = all.filter((command) => tokenFlags(command).length > 0);
  expect([expected.length, callers.length > 10]).toEqual([7, true]);
  for (const command of callers) expect(tokenFlags(command), command.name()).toEqual(expected);
});

test('runs the token command once, and once more if the gateway refuses its token', async () => {
  const [first, second] = [unsignedToken(2 ** 32), unsignedToken(2 ** 33)];
  for (const tokens of [[valid], [first, valid]]) {
    const { line, left } = commandFor(...tokens, valid);
    expect([await accounts({ 'token-command': line }), left()]).toMatchObject([{ result: [] }, 1]);
  }
  await expect(accounts({ 'token-command': commandFor(first, second, valid).line })).rejects.toMatchObject({
    status: 401,
  });
});

test("logs in with a device code, and escapes the provider's text", async () => {
  const logged = vi.spyOn(console, 'error').mockReturnValue();
  const { issuer, next } = await startStandInProvider(() => valid);
  next.device.push([200, { ...DEVICE, interval: 0.01, verification_uri: issuer, user_code: ESCAPES }]);
  expect(await accounts({ 'oidc-issuer': issuer, 'oidc-client-id': 'kubectl' })).toMatchObject({ result: [] });
  expect(logged.mock.calls).toEqual([[expect.stringContaining(`code ${ESCAPED}`)]]);
});

test.each([{}, { 'token-file': 'a', 'token-command': 'b' }])('refuses the token options %o', async (values) => {
  await expect(accounts(values)).rejects.toThrow(/--token-file.*--token-command.*--oidc-issuer/);
});

test('reports a missing namespace before it starts a login', async () => {
  const { issuer, requests } = await startStandInProvider(() => valid);
  await expect(signer(['users', '--oidc-issuer', issuer, '--oidc-client-id', 'kubectl'])).rejects.toThrow(/ -n/);
  expect(requests).toEqual([]);
});

test("sends a command's token to the nodes of import plan", async () => {
  const node = await standInNode();
  await planReport('--rpc', node.url, '--out', join(folder, 'plan'), '--token-command', commandFor(valid).line);
  expect(new Set(node.requests.map(({ headers }) => headers.authorization))).toEqual(new Set([`Bearer ${valid}`]));
});

test.each(['users', 'sessions', 'disable 1', 'users -o json'])('escapes subjects in signer %s', async (action) => {
  const standIn = await startStandInGateway(pki);
  onTestFinished(standIn.close);
  const listed = [{ id: '1', subject: `bob${ESCAPES}` }];
  standIn.next.push((response) => reply(response, 200, { users: listed, sessions: listed }));
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const route = ['--url', standIn.url, '--ca-file', pki.tls.organizationCaFile];
  await signer([...action.split(' '), ...route, '--token-command', commandFor(valid).line]);
  const printed = write.mock.calls.join('');
  expect(printed.replace('\\n', '\\u000a')).toContain(`bob${ESCAPED}`);
  expect(printed).toMatch(/^[ -~\n]+$/);
});
