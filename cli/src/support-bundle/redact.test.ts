import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { expect, test } from 'vitest';
import { gatewayLog } from '../../test/gateway-log.ts';
import { credentialsIn, redactObject } from './redact-object.ts';
import { Redactor } from './redact-text.ts';
import { secretValues } from './secret-values.ts';

const CANARY = 'Canary7Canary7Canary7';

test.each([
  `{"password":"a \\" ${CANARY}"}`,
  `{"log":"{\\"clientSecret\\":\\"${CANARY}\\"}"}`,
  `{"accountPin":"${CANARY}"}`,
  `{"account-pin": "${CANARY}"}`,
  `jdbc:postgresql://db/tessera?user=t&password=${CANARY}&ssl=true`,
  `postgres://signer:${CANARY}@db:5432/signer`,
  `https://${CANARY}@git.example/repository`,
  `PGPASSWORD=${CANARY} psql`,
  `AWS_SECRET_ACCESS_KEY='a ${CANARY}'`,
  `password="a, ${CANARY}"`,
  `pkcs11:token=alpha;pin-value=${CANARY}`,
  `geth --nodekeyhex ${CANARY}`,
  `Authorization: Bearer ${CANARY}`,
  `X-Vault-Token: ${CANARY}`,
  `client_secret: ${CANARY}`,
  `STATEMENT:  ALTER ROLE signer PASSWORD '${CANARY}'`,
  `refused eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhIn0.${CANARY}`,
  `AGE-SECRET-KEY-1${CANARY}`,
  `{"kty":"EC","x":"public","d":"${CANARY}"}`,
  `-----BEGIN EC PRIVATE KEY-----\n2026-06-01T12:00:00Z ${CANARY}\n2026-06-01T12:00:00Z -----END EC PRIVATE KEY-----`,
  `{"err":"-----BEGIN PRIVATE KEY-----\\n${CANARY}`,
])('removes the credential from %s', (text) => {
  expect(new Redactor().redact(text)).not.toContain('Canary');
});

test.each([
  ...gatewayLog(),
  `enode://${'ab'.repeat(64)}@10.0.0.1:30303`,
  `registry.example/quorum@sha256:${'ab'.repeat(32)}`,
  '{"subject":"oidc:alice@example.com","reason":"invalid_token","msg":"the Bearer token has expired"}',
  'invalid token: expired',
  'Secret alpha-pin lacks the key account-pin',
])('keeps text without credentials (%#)', (text) => {
  expect(new Redactor().redact(text)).toBe(text);
});

test("removes the revert reasons and revert data from geth's log", () => {
  const json = (reason: string, data: string) =>
    `{"err":"execution reverted: ${reason}","errdata":"${data}","lvl":"warn","msg":"Served eth_call"}`;
  const text = (reason: string, data: string) => `Served eth_call err="execution reverted: ${reason}" errdata=${data}`;
  for (const line of [json, text])
    expect(new Redactor().redact(line('\\"Acme\\" owes 4711', '0x08c379a0'))).toBe(line('[redacted]', '[redacted]'));
});

test('removes the values of a Secret in each encoding, and keeps its public entries', () => {
  const [nodekey, password, address] = ['5a'.repeat(32), 'p@ss "word"/1', `0x${'cd'.repeat(20)}`];
  const entries = {
    nodekey: `0x${nodekey}\n`,
    password,
    pin: '4711',
    address,
    'tls.key': `-----BEGIN PRIVATE KEY-----\n${CANARY}\n-----END PRIVATE KEY-----\n`,
    'tm.key': '{"data":{"bytes":"c2VhbGVkc2VhbGVk"},"type":"unlocked"}',
  };
  const data = Object.fromEntries(Object.entries(entries).map(([name, value]) => [name, btoa(value)]));
  const redactor = new Redactor();
  for (const value of secretValues({ data } as Secret)) redactor.add(value);
  const forms = [
    ...[nodekey, nodekey.toUpperCase(), '4711', CANARY, 'c2VhbGVkc2VhbGVk'],
    ...[password, JSON.stringify(password).slice(1, -1), encodeURIComponent(password), btoa(password)],
  ];
  for (const form of forms) expect(redactor.redact(`got ${form}.`), form).toMatch(/^got \[redacted\]=*\.$/);
  const kept = `${address} block 147110 unlocked`;
  expect(redactor.redact(kept)).toBe(kept);
});

const container = {
  env: [
    { name: 'HSM_LOGIN', value: CANARY },
    { name: 'HSM_PIN', value: '9876' },
    { name: 'LOG_LEVEL', value: 'debug' },
  ],
  args: ['--cache=2048', '--mine', '--pin=1234', '--password', CANARY, '--ethstats=node:hunter22@stats:3000'],
};

test('keeps only the names of variables and flags, numbers, and the annotations of the operator', () => {
  const annotations = { 'example.com/login': CANARY, 'quorum-operator.io/allow-halt': 'true' };
  expect(redactObject({ metadata: { annotations, managedFields: [] }, ...container }, new Redactor())).toEqual({
    metadata: { annotations: { ...annotations, 'example.com/login': '[redacted]' } },
    env: [{ name: 'HSM_LOGIN', value: '[redacted]' }, { name: 'HSM_PIN', value: '[redacted]' }, container.env[2]],
    args: ['--cache=2048', '--mine', '--pin=[redacted]', '--password', '[redacted]', '--ethstats=[redacted]'],
  });
});

test('finds the credentials in variables and arguments', () => {
  expect(credentialsIn([{ spec: { containers: [container] } }])).toEqual(['9876', '1234', CANARY, 'hunter22']);
});
