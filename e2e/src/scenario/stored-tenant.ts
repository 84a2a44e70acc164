/** A tenant with the administrator quorum, whose change and payment file wait when its release is upgraded. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ChangeList } from '@quorum-operator/common/contracts/changes.ts';
import type { PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { getField, kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { CONSORTIUM, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { ADMIN_SCOPE, createIssuer, createLoginKey, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';
import { expect, vi } from 'vitest';
import { pluginJson } from './kubectl-quorum.ts';
import { deployTokenThrough } from './payer.ts';

const [TENANT, HOST] = ['acme', 'delta'];
const SIGNER = ['hsmsigner/signer', '-n', organizationNamespace(TENANT)];
const SOON = { timeout: 240_000, interval: 2_000 };
/** Both are administrators. Adele pays, and Boris approves. */
const ROLES = { adele: ['developer', 'payer'], boris: ['approver'] } as const;
type Administrator = keyof typeof ROLES;

export const PAYEE = { name: 'Globex', confirmed: `0x${'ac'.repeat(20)}`, waiting: `0x${'66'.repeat(20)}` } as const;

export interface StoredTenant {
  readonly token: string;
  /** The output of the released `signer changes`. Adele has confirmed its one change, the payee's new address. */
  readonly changes: ChangeList;
  /** The request of a file that pays 110 base units to the payee. */
  readonly fileRequest: string;
  /** Runs a command of the plugin with the given main file, and returns its JSON output. */
  as<T = object>(user: Administrator, plugin: string, ...args: string[]): Promise<T>;
  payFile(plugin: string): Promise<PaymentFile>;
  /** The reason of the HsmSigner's condition ChangesConfirmed. */
  quorumReason(): Promise<string>;
  close(): Promise<void>;
}

/** Adds a tenant to the example's network, and a member without Tessera that serves it. */
async function addTenant(cluster: Cluster, issuer: { issuer: string; jwks: string }): Promise<void> {
  const namespace = organizationNamespace(TENANT);
  const labels = { 'quorum-operator.io/consortium': CONSORTIUM, 'quorum-operator.io/organization': TENANT };
  const resource = (kind: string, name: string, organization: string, spec: object): object => ({
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind,
    metadata: { name, namespace: organizationNamespace(organization) },
    spec: { consortiumRef: { name: CONSORTIUM }, organization, environment: 'Development', ...spec },
  });
  const storage = { size: '1Gi' };
  const items = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } },
    resource('QuorumNode', `${HOST}-member`, HOST, { role: 'Member', storage, tenants: { organizations: [TENANT] } }),
    resource('HsmSigner', 'signer', TENANT, {
      placement: 'Deployment',
      host: { organization: HOST },
      database: { provision: { storage } },
      rpc: { clients: [{ namespace: 'default' }] },
      issuers: [issuer],
      payees: [{ name: PAYEE.name, address: PAYEE.confirmed }],
      policyDefault: 'Deny',
      policies: [{ name: 'developers', roles: ['developer'], contractCreation: true }],
    }),
  ];
  await patch(cluster, [`consortium/${CONSORTIUM}`], 'add', '/spec/organizations/-', { name: TENANT });
  await cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) });
  await kubectlWithin(cluster, 420, ['wait', ...SIGNER, '--for=condition=Ready']);
}

async function patch(cluster: Cluster, target: string[], op: string, path: string, value: unknown): Promise<void> {
  await cluster.kubectl(['patch', ...target, '--type=json', '--patch', JSON.stringify([{ op, path, value }])]);
}

/** Needs release 0.6.0 or later. */
export async function storeTenant(cluster: Cluster, releasedPlugin: string): Promise<StoredTenant> {
  const issuer = await createIssuer(CONSORTIUM, TENANT, await createLoginKey());
  await addTenant(cluster, { issuer: issuer.issuer, jwks: JSON.stringify(issuer.jwks) });
  const folder = await mkdtemp(join(tmpdir(), 'upgrade-tenant-'));
  for (const [user, roles] of Object.entries(ROLES)) {
    await writeFile(
      join(folder, `${user}.jwt`),
      await issuer.token(user, `${USER_SCOPE} ${ADMIN_SCOPE}`, 7_200, roles),
    );
    await writeFile(join(folder, user), `test-only password of ${user}`, { mode: 0o600 });
  }
  const flags = (user: Administrator, args: readonly string[]): string[] => [
    ...args,
    ...['-n', organizationNamespace(TENANT), '--kubeconfig', cluster.kubeconfig],
    ...['--token-file', join(folder, `${user}.jwt`)],
    ...[['init', 'enrol'].includes(args[1]!) ? '--new-password-file' : '--password-file', join(folder, user)],
  ];
  const released = (user: Administrator, ...args: string[]) =>
    run(process.execPath, [releasedPlugin, ...flags(user, args)]);
  const as: StoredTenant['as'] = (user, plugin, ...args) => pluginJson(plugin, flags(user, args));
  const quorumReason = (): Promise<string> =>
    getField(cluster, SIGNER, '{.status.conditions[?(@.type=="ChangesConfirmed")].reason}');
  const untilReason = (reason: string): Promise<void> =>
    vi.waitFor(async () => expect(await quorumReason()).toBe(reason), SOON);

  // 1. Deploy a token, whose payments above 50 base units need approval.
  await released('adele', 'signer', 'init');
  const token = await deployTokenThrough(releasedPlugin, flags('adele', []));
  const tokens = [{ address: token, approval: { above: '50', count: 1, roles: ['approver'] } }];
  await patch(cluster, SIGNER, 'add', '/spec/policies', [{ name: 'payments', roles: ['payer'], tokens }]);
  await kubectlWithin(cluster, 180, ['wait', ...SIGNER, '--for=condition=PoliciesLoaded']);

  // 2. Turn the quorum on.
  const code = ['--code-file', join(folder, 'code')];
  await released('adele', 'signer', 'pin', 'rotate');
  await released('adele', 'signer', 'invite', 'boris', '--role', 'administrator', ...code);
  await released('boris', 'signer', 'enrol', ...code);
  for (const user of ['boris', 'adele'] as const) await released(user, 'signer', 'quorum', '2');
  await untilReason('ChangesConfirmed');

  // 3. Leave a file waiting for approval.
  const file = join(folder, 'invoices.csv');
  await writeFile(file, `recipient,amount,reference\n${PAYEE.name},0.00008,Order-1\n${PAYEE.name},0.00003,Order-2`);
  const payFile: StoredTenant['payFile'] = (plugin) =>
    as('adele', plugin, 'pay', '--file', file, '--token', token, '--yes');
  const pending = await payFile(releasedPlugin);
  expect(pending).toMatchObject({ state: 'awaiting_approval' });

  // 4. Leave an edit of the payee with one of its two confirmations.
  await patch(cluster, SIGNER, 'replace', '/spec/payees/0/address', PAYEE.waiting);
  await untilReason('ChangesPending');
  const list = (): Promise<ChangeList> => as('adele', releasedPlugin, 'signer', 'changes');
  await released('adele', 'signer', 'confirm', (await list()).changes[0]!.id, '--yes');
  const changes = await list();
  expect(changes).toMatchObject({ required: 2, changes: [{ state: 'pending', confirmations: [{}] }] });

  const close = (): Promise<void> => rm(folder, { recursive: true });
  return { token, changes, fileRequest: pending.approval!.id!, as, payFile, quorumReason, close };
}
