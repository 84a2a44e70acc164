/** Takes a new signer to the state in which it is upgraded: a token, policies with approval, and the quorum on. */
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField, kubectlWithin, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { expect, vi } from 'vitest';
import { deployTokenThrough } from '../payer.ts';
import type { Administrators } from './administrators.ts';
import { signerTarget } from './network.ts';

export const PAYEE = { name: 'Globex', address: `0x${'ac'.repeat(20)}` } as const;
export const MINT = 'mint(address,uint256)';

export interface SignerSetup {
  readonly administrators: Administrators;
  /** Address of an ERC-20 contract. Payments above 50 base units need approval, and so does each call of `MINT`. */
  readonly token: string;
}

/** Waits for a reason of the HsmSigner's condition ChangesConfirmed. */
export async function untilQuorumReason(cluster: Cluster, organization: string, reason: string): Promise<void> {
  const path = '{.status.conditions[?(@.type=="ChangesConfirmed")].reason}';
  const read = (): Promise<string> => getField(cluster, signerTarget(organization), path);
  await vi.waitFor(async () => expect(await read()).toBe(reason), { timeout: 240_000, interval: 2_000 });
}

export async function setUpSigner(
  cluster: Cluster,
  administrators: Administrators,
  plugin: string,
): Promise<SignerSetup> {
  const { organization, folder, flags, run } = administrators;
  const signer = signerTarget(organization);

  // 1. Deploy the token, and declare its policies.
  await run('adele', plugin, 'signer', 'init');
  const token = await deployTokenThrough(plugin, flags('adele'));
  const approvers = { roles: ['approver'] };
  const policies = [
    { name: 'payments', roles: ['payer'], tokens: [{ address: token, approval: { above: '50', ...approvers } }] },
    { name: 'calls', roles: ['minter'], selectors: [MINT], callApproval: approvers },
  ];
  await mergePatch(cluster, signer, { spec: { policies, payees: [PAYEE] } });

  // 2. Add the second administrator while the gateways load the policies.
  const code = ['--code-file', join(folder, 'code')];
  await run('adele', plugin, 'signer', 'pin', 'rotate');
  await run('adele', plugin, 'signer', 'invite', 'boris', '--role', 'administrator', ...code);
  await run('boris', plugin, 'signer', 'enrol', ...code);
  await kubectlWithin(cluster, 240, ['wait', ...signer, '--for=condition=PoliciesLoaded']);

  // 3. Turn the quorum on.
  for (const user of ['boris', 'adele'] as const) await run(user, plugin, 'signer', 'quorum', '2');
  await untilQuorumReason(cluster, organization, 'ChangesConfirmed');
  return { administrators, token };
}
