/** The payments and the freeze that a released signer stores before an upgrade. */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { RECEIVER } from '@quorum-operator/tools/demo/commands.ts';
import { ADMINISTRATOR, enrolUsers } from '@quorum-operator/tools/demo/enrolment.ts';
import type { Images } from '@quorum-operator/tools/demo/install.ts';
import { jsonLines } from '@quorum-operator/tools/demo/jobs.ts';
import { organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { ADMIN_SCOPE, type Issuer, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';
import { expect } from 'vitest';
import { pluginJson } from './kubectl-quorum.ts';
import { deployTokenThrough } from './payer.ts';

export const [PAID, WAITING] = ['Invoice-1', 'Invoice-2'];

/** By role, with each user's organization and subject. */
const USERS = {
  developer: ['alpha', 'alice'],
  payer: ['alpha', 'paula'],
  approver: ['alpha', 'anton'],
  accountant: ['alpha', 'alice'],
  freezer: ['bravo', ADMINISTRATOR],
} as const;
type Role = keyof typeof USERS;
const SCOPES: Record<string, string> = { accountant: 'signer:payments:read', freezer: `${USER_SCOPE} ${ADMIN_SCOPE}` };

/** A payment file of 110 tokens, which needs approval. */
export const FILE_ROWS = ['60', '30', '20'].map((amount, row) => ({ amount, reference: `Salary-${'ABC'[row]}` }));
export const FILE_PAYEE = `0x${'12'.repeat(20)}`;

export interface StoredPayments {
  readonly token: string;
  readonly waitingId: string;
  /** Runs a command of the plugin with the given main file, and returns its JSON output. */
  as(role: Role, plugin: string, ...args: string[]): Promise<object>;
  pay(plugin: string, amount: string, reference: string): Promise<object>;
  payFile(plugin: string): Promise<PaymentFile>;
  /** Starts `kubectl quorum events`. Returns a function that lists the events printed so far. */
  readEvents(plugin: string, ...args: string[]): () => Record<string, unknown>[];
  close(): Promise<void>;
}

/** Alpha pays one invoice and leaves another waiting for approval. Bravo freezes its account. */
export async function storePayments(
  cluster: Cluster,
  images: Images,
  issuers: ReadonlyMap<string, Issuer>,
  releasedPlugin: string,
): Promise<StoredPayments> {
  const folder = await mkdtemp(join(tmpdir(), 'upgrade-'));
  for (const [role, [organization, user]] of Object.entries(USERS)) {
    const issuer = issuers.get(organization)!;
    const others = user === ADMINISTRATOR ? [] : ['alice', 'paula', 'anton'];
    const passwords = await enrolUsers(cluster, images, issuer, `${organization}-member`, others);
    const scope = SCOPES[role] ?? USER_SCOPE;
    await writeFile(join(folder, `${role}.jwt`), await issuer.token(user, scope, 7_200, [role]), { mode: 0o600 });
    await writeFile(join(folder, role), passwords.get(user)!, { mode: 0o600 });
  }
  const flags = (role: Role, args: readonly string[]): string[] => [
    ...args,
    ...['-n', organizationNamespace(USERS[role][0]), '--kubeconfig', cluster.kubeconfig],
    ...['--token-file', join(folder, `${role}.jwt`)],
    ...(['freeze', 'payments', 'events'].includes(args[0]!) ? [] : ['--password-file', join(folder, role)]),
  ];
  const as: StoredPayments['as'] = (role, plugin, ...args) => pluginJson(plugin, flags(role, args));

  const token = await deployTokenThrough(releasedPlugin, flags('developer', []));
  await requireApproval(cluster, token);
  const pay: StoredPayments['pay'] = (plugin, amount, reference) =>
    as('payer', plugin, 'pay', amount, RECEIVER, '--token', token, '--units', 'token', '--reference', reference);

  expect(await pay(releasedPlugin, '10', PAID)).toMatchObject({ state: 'mined' });
  const waiting = (await pay(releasedPlugin, '75', WAITING)) as { id: string };
  expect(waiting).toMatchObject({ state: 'awaiting_approval' });
  expect(await as('freezer', releasedPlugin, 'freeze', 'default')).toHaveProperty('frozen');

  const file = join(folder, 'salaries.csv');
  const rows = FILE_ROWS.map(({ amount, reference }) => `${FILE_PAYEE},${amount},${reference}`);
  await writeFile(file, ['recipient,amount,reference', ...rows].join('\n'));
  const readers: ChildProcess[] = [];
  return {
    token,
    waitingId: waiting.id,
    as,
    pay,
    payFile: (plugin) => as('payer', plugin, 'pay', '--file', file, '--token', token, '--yes') as Promise<PaymentFile>,
    readEvents(plugin, ...args) {
      const command = [plugin, ...flags('accountant', ['events', ...args]), '-o', 'json'];
      const reader = spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'inherit'] });
      const chunks: string[] = [];
      reader.stdout.setEncoding('utf8').on('data', (chunk: string) => chunks.push(chunk));
      readers.push(reader);
      return () => jsonLines(chunks.join(''));
    },
    async close() {
      for (const reader of readers) reader.kill();
      await rm(folder, { recursive: true });
    },
  };
}

async function requireApproval(cluster: Cluster, address: string): Promise<void> {
  const signer = ['hsmsigner/alpha-signer', '-n', organizationNamespace('alpha')];
  const tokens = [{ address, approval: { above: '50000000', count: 1, roles: ['approver'] } }];
  const patch = [{ op: 'add', path: '/spec/policies/-', value: { name: 'payments', roles: ['payer'], tokens } }];
  await cluster.kubectl(['patch', ...signer, '--type=json', '--patch', JSON.stringify(patch)]);
  const wait = ['wait', ...signer, '--for=condition=PoliciesLoaded', '--timeout=180s'];
  await cluster.kubectl(wait, { timeoutMs: 200_000 });
}
