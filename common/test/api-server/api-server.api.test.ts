import { readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { readAuditLog, writes } from './audit.ts';
import { Rest, restOf } from './rest.ts';
import { apiServer } from './worker-api-server.ts';

const connect = async () => restOf(await readFile(apiServer().kubeconfig, 'utf8'));

test("serves an administrator's writes and reads, and logs each write once in the audit log", async () => {
  const rest = await connect();
  const name = `t-${Date.now().toString(36)}`;
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
  expect((await rest.request('POST', '/api/v1/namespaces', { body: namespace })).status).toBe(201);
  await rest.apply(`/api/v1/namespaces/${name}/configmaps/one`, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'one' },
    data: { key: 'value' },
  });
  const read = await rest.request('GET', `/api/v1/namespaces/${name}/configmaps/one`);
  expect(read.json().data).toEqual({ key: 'value' });

  const entries = (await readAuditLog(apiServer().auditLog)).filter(
    (entry) => entry.namespace === name || entry.name === name,
  );
  expect(writes(entries).map(({ verb, resource, user, code }) => [verb, resource, user, code])).toEqual([
    ['create', 'namespaces', 'admin', 201],
    ['patch', 'configmaps', 'admin', 201],
  ]);
  expect(entries.some((entry) => entry.verb === 'get' && entry.resource === 'configmaps')).toBe(true);
});

test('enforces namespace admission and name validation', async () => {
  const rest = await connect();
  const missing = await rest.request('POST', '/api/v1/namespaces/no-such-namespace/configmaps', {
    body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'one' } },
  });
  expect(missing.status).toBe(404);
  const invalid = await rest.request('POST', '/api/v1/namespaces', {
    body: { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'Not_a_name' } },
  });
  expect(invalid.status).toBe(422);
});

test('refuses a client certificate from another CA', async () => {
  const { createCa } = await import('./certificates.ts');
  const config = parse(await readFile(apiServer().kubeconfig, 'utf8'));
  const untrusted = createCa('stranger').issue({
    subject: { commonName: 'admin', organizations: ['system:masters'] },
    usage: 'client',
  });
  const ca = Buffer.from(config.clusters[0].cluster['certificate-authority-data'], 'base64').toString();
  const rest = new Rest({ server: config.clusters[0].cluster.server, ca, user: untrusted });
  expect((await rest.request('GET', '/api/v1/namespaces')).status).toBe(401);
});
