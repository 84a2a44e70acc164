/** The requests and the change that wait for a second person while a signer is upgraded. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ChangeList } from '@quorum-operator/common/contracts/changes.ts';
import type { PaymentFile } from '@quorum-operator/common/contracts/payment-file.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { expect } from 'vitest';
import { signerTarget } from './network.ts';
import { MINT, PAYEE, type SignerSetup, untilQuorumReason } from './signer-setup.ts';

const [SUPPLIER, HOLDER] = [`0x${'5a'.repeat(20)}`, `0x${'4b'.repeat(20)}`];

/** The payee's address once the waiting change is confirmed. */
export const NEW_ADDRESS = `0x${'66'.repeat(20)}`;

/** For each kind of request: its state once it is approved, and the base units of the transfers that it then makes. */
export const REQUESTS = [
  { kind: 'payment', state: 'mined', receiver: SUPPLIER, amounts: [75] },
  { kind: 'call', state: 'mined', receiver: HOLDER, amounts: [9] },
  { kind: 'file', state: 'paid', receiver: PAYEE.address, amounts: [80, 30] },
] as const;
type Kind = (typeof REQUESTS)[number]['kind'];

export interface WaitingWork {
  /** The id of each approval request. */
  readonly ids: Readonly<Record<Kind, string>>;
  /** The output of `signer changes`. Adele has confirmed its one change, the payee's new address. */
  readonly changes: ChangeList;
  /** Repeats the command that made a request, with the plugin of the given main file. */
  request<T>(kind: Kind, plugin: string): Promise<T>;
}

export async function leaveWorkWaiting(cluster: Cluster, setup: SignerSetup, plugin: string): Promise<WaitingWork> {
  const { administrators, token } = setup;
  const { organization, folder, json, run } = administrators;
  const file = join(folder, 'invoices.csv');
  await writeFile(file, `recipient,amount,reference\n${PAYEE.name},0.00008,Order-1\n${PAYEE.name},0.00003,Order-2`);
  const commands: Record<Kind, string[]> = {
    payment: [
      ...['pay', '75', SUPPLIER, '--token', token, '--units', 'base'],
      ...['--reference', 'Invoice-1', '--idempotency-key', 'invoice'],
    ],
    call: ['call', token, MINT, HOLDER, '9', '--idempotency-key', 'mint'],
    file: ['pay', '--file', file, '--token', token, '--yes'],
  };
  const request: WaitingWork['request'] = (kind, main) => json('adele', main, ...commands[kind]);

  const payment = await request<{ id: string }>('payment', plugin);
  const call = await request<{ id: string }>('call', plugin);
  const pending = await request<PaymentFile>('file', plugin);
  const state = 'awaiting_approval';
  expect([payment, call, pending]).toMatchObject([{ state }, { state, call: { function: MINT } }, { state }]);

  await mergePatch(cluster, signerTarget(organization), { spec: { payees: [{ ...PAYEE, address: NEW_ADDRESS }] } });
  await untilQuorumReason(cluster, organization, 'ChangesPending');
  const list = (): Promise<ChangeList> => json('adele', plugin, 'signer', 'changes');
  await run('adele', plugin, 'signer', 'confirm', (await list()).changes[0]!.id, '--yes');
  const changes = await list();
  expect(changes).toMatchObject({ required: 2, changes: [{ state: 'pending', confirmations: [{}] }] });

  return { ids: { payment: payment.id, call: call.id, file: pending.approval!.id! }, changes, request };
}
