/** The provider's side of docs/tenants.md, with the Production customer's entry. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Ca, issueCertificate } from '@quorum-operator/common/formats/x509.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { REGION } from '@quorum-operator/tools/cluster/local/layout.ts';
import { applyManifests, installChart, namespace, REPOSITORY } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE } from '@quorum-operator/tools/demo/network.ts';
import { onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { editValues } from '../docs/network-values.ts';
import { commandsUnder } from '../docs/page.ts';
import { LOGIN_HOST, PAGE_HOST } from './journey-customer.ts';
import { OFFICE } from './office.ts';

/** Restarts the operator with the hosts from which it may fetch issuers' keys. */
export function allowIssuerHosts(cluster: Cluster, hosts: readonly string[]): Promise<void> {
  return installChart(cluster, ['--reuse-values', '--set-json', `issuerKeys.allowedHosts=${JSON.stringify(hosts)}`]);
}

/**
 * Adds the customer's entry, with this test's addresses and region, to a values file. SoftHSM and a provisioned Postgres
 * stand in for the HSM and the database, and there is no bucket for backups.
 */
export async function addCustomer(file: string): Promise<void> {
  const text = (await readFile(join(REPOSITORY, 'examples/tenants/customer.yaml'), 'utf8'))
    .replaceAll('login.acme.example', LOGIN_HOST)
    .replace('203.0.113.0/24', OFFICE.range)
    .replace('eu-central-1', REGION);
  const { acme } = parse(text);
  Object.assign(acme.signer, { module: undefined, database: undefined });
  acme.signer.issuers[0].caConfigMapRef = { name: 'login-ca' };
  await editValues(file, ({ organizations }) => Object.assign(organizations, { acme: { ...acme, backup: false } }));
}

/** Creates the PINs and certificates that the filled-in entry names. */
export async function createCustomerSecrets(cluster: Cluster, ca: Ca): Promise<void> {
  const subject = { commonName: PAGE_HOST, dnsNames: [PAGE_HOST], usages: ['server'] } as const;
  const { certificatePem, keyPem } = await issueCertificate({ ...subject, ca, now: new Date(), days: 90 });
  const pins = ['account-pin', 'service-pin', 'so-pin'].map((key) => [key, randomBytes(12).toString('hex')]);
  const object = (kind: string, name: string) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name, namespace: 'shared-acme' },
  });
  await applyManifests(cluster, [
    { ...object('Secret', 'hsm-pins'), stringData: Object.fromEntries(pins) },
    {
      ...object('Secret', 'page-tls'),
      type: 'kubernetes.io/tls',
      stringData: { 'tls.crt': certificatePem, 'tls.key': keyPem },
    },
    { ...object('ConfigMap', 'login-ca'), data: { 'ca.crt': ca.certificatePem } },
  ]);
}

/** Runs the page's chat forwarder until the test ends, and returns once it follows the signer's events. */
export async function startForwarder(cluster: Cluster, env: NodeJS.ProcessEnv, webhookUrl: string): Promise<void> {
  await applyManifests(cluster, [namespace(CLIENT_NAMESPACE)]);
  await writeFile(join(env.HOME!, 'acme-slack.url'), webhookUrl, { mode: 0o600 });
  // With exec, the signal reaches the plugin as it does at a terminal.
  const script = commandsUnder('tenants.md', "Post to the customer's chat").replace('kubectl quorum', 'exec $&');
  const forwarder = spawn('bash', ['-ec', script], { env, stdio: ['ignore', 'inherit', 'inherit'] });
  const exited = once(forwarder, 'exit');
  onTestFinished(async () => {
    forwarder.kill('SIGINT');
    await exited;
    await cluster.kubectl(['delete', 'serviceaccount', 'webhooks-acme', '-n', CLIENT_NAMESPACE]);
  });
  await until(async () => existsSync(join(env.HOME!, 'acme-cursor.json')), 'the forwarder has a cursor', 120_000);
}
