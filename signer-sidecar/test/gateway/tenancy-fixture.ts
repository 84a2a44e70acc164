/** The files that the operator gives a host and its tenants. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { TENANTS_FILE, type TenantsFile } from '@quorum-operator/common/contracts/tenants.ts';
import { nodeUri, type TestPki } from './gateway-fixture.ts';

export function mount(pki: TestPki, name: string, text: string): string {
  writeFileSync(pki.file('mount.new'), text);
  renameSync(pki.file('mount.new'), pki.file(name));
  return pki.file(name);
}

const bundleOf = (pki: TestPki): string => readFileSync(pki.tls.organizationCaFile, 'utf8');

export async function issueGatewayCertificate(
  pki: TestPki,
  organization: string,
  ca = pki.organization,
): Promise<void> {
  const { certificatePem, keyPem } = await pki.issue(ca, nodeUri('node', organization));
  mount(pki, 'tls.key', keyPem);
  mount(pki, 'tls.crt', certificatePem);
}

export function listTenants(
  host: TestPki,
  tenants: Record<string, TestPki>,
  limits?: Partial<TenantsFile['limits']>,
  others: TenantsFile['tenants'] = [],
): void {
  const listed = Object.entries(tenants).map(([organization, pki]) => ({ organization, ca: bundleOf(pki) }));
  mount(host, TENANTS_FILE, JSON.stringify({ tenants: [...others, ...listed], limits }));
}

/** Returns the tenant's `doorsFile`. The host is alpha. */
export function nameHost(tenant: TestPki, host: TestPki, ports: readonly number[]): string {
  const doors = ports.map((port) => ({ name: `node-${port}`, url: `https://127.0.0.1:${port}` }));
  return mount(tenant, 'doors.json', JSON.stringify({ doors, host: { organization: 'alpha', ca: bundleOf(host) } }));
}
