/** A customer's side of a tenant: an office outside the cluster, with real Keycloak and Chromium. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { type Ca, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests, namespace } from '@quorum-operator/tools/demo/install.ts';
import type { Browser } from 'playwright-core';
import { blocksUnder } from '../docs/page.ts';
import { startKeycloak } from '../identity/keycloak.ts';
import { launchBrowser } from '../page/tab.ts';
import { OFFICE, Office } from './office.ts';

export const PAGE_HOST = 'acme.provider.example';
/** The cluster has no DNS for other hosts, so a Service names the customer's Keycloak. */
export const LOGIN_HOST = 'keycloak.acme-login.svc';
export const LOGIN_PASSWORD = 'the password at Keycloak';

const [LOGIN_ADDRESS] = OFFICE.servers;
/** Runs in the office's network namespace, and passes its listening socket to the parent. */
const LISTENER = `const server = net.createServer().listen(443, '${LOGIN_ADDRESS}', () => process.send('', server, () => process.exit()))`;

export interface Customer {
  readonly office: Office;
  /** Reaches Keycloak, and the load balancer from the office's address. */
  readonly browser: Browser;
}

/** @param roles the realm role of each user of Keycloak */
export async function startCustomer(
  stack: AsyncDisposableStack,
  cluster: Cluster,
  ca: Ca,
  roles: Readonly<Record<string, string>>,
): Promise<Customer> {
  const office = await Office.open(stack, cluster, [PAGE_HOST]);
  const loginPort = await startRealm(stack, ca, roles);
  await publishLogin(stack, cluster, office, loginPort);
  const page = createServer().listen(0, '127.0.0.1');
  await once(page, 'listening');
  forward(stack, page, () => office.connect(OFFICE.workstation, OFFICE.balancer, 443));
  const ports = { [PAGE_HOST]: (page.address() as AddressInfo).port, [LOGIN_HOST]: loginPort };
  return { office, browser: stack.use(await launchBrowser(ports)) };
}

/** Starts Keycloak with the client of docs/identity.md, and returns its port on loopback. */
async function startRealm(stack: AsyncDisposableStack, ca: Ca, roles: Readonly<Record<string, string>>) {
  const names = { commonName: LOGIN_HOST, dnsNames: [LOGIN_HOST], ipAddresses: ['127.0.0.1'] };
  const { certificatePem, keyPem } = await issueCertificate({
    ca,
    now: new Date(),
    days: 1,
    ...names,
    usages: ['server'],
  });
  const tls = { ca: ca.certificatePem, cert: certificatePem, key: keyPem };
  const keycloak = stack.adopt(await startKeycloak(tls), ({ stop }) => stop());
  const users = Object.entries(roles).map(([username, role]) => ({
    ...{ username, enabled: true, email: `${username}@acme.example`, firstName: username, lastName: 'Acme' },
    ...{ realmRoles: [role], credentials: [{ type: 'password', value: LOGIN_PASSWORD }] },
  }));
  const realm = [...new Set(Object.values(roles))].map((name) => ({ name }));
  await keycloak.admin('', { body: { realm: 'acme', enabled: true, roles: { realm }, users } });
  const [client] = blocksUnder('identity.md', 'Keycloak', 'json');
  await keycloak.admin('/acme/clients', { body: JSON.parse(client!.replaceAll('signer.bank.example', PAGE_HOST)) });
  return Number(keycloak.host.split(':')[1]);
}

/** Serves Keycloak's loopback port at an address in the office, which pods reach as `LOGIN_HOST`. */
async function publishLogin(stack: AsyncDisposableStack, cluster: Cluster, office: Office, port: number) {
  const inOffice = ['--target', `${office.outside.pid}`, '--net', '--', process.execPath, '-e', LISTENER];
  const listener = spawn('nsenter', inOffice, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  const [, server] = await once(listener, 'message', { signal: AbortSignal.timeout(20_000) });
  forward(stack, server, async () => connect(port, '127.0.0.1'));
  const metadata = { name: 'keycloak', namespace: 'acme-login', labels: { 'kubernetes.io/service-name': 'keycloak' } };
  const ports = [{ port: 443 }];
  stack.defer(async () => void (await cluster.kubectl(['delete', 'namespace', metadata.namespace])));
  await applyManifests(cluster, [
    namespace(metadata.namespace),
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports } },
    {
      ...{ apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', metadata },
      ...{ addressType: 'IPv4', ports, endpoints: [{ addresses: [LOGIN_ADDRESS] }] },
    },
  ]);
}

function forward(stack: AsyncDisposableStack, server: Server, dial: () => Promise<Socket>): void {
  stack.defer(() => void server.close());
  server.on('connection', (client) => {
    // Either side may reset its connection, which the other then sees.
    client.on('error', () => undefined);
    dial().then(
      (upstream) => pipeline(client, upstream, client, () => upstream.destroy()),
      () => client.destroy(),
    );
  });
}
