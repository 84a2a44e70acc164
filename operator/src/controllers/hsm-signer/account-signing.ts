/** Whether accounts can sign, from the gateways' reports. The token Job's record shows only that a key existed. */
import type { HsmSigner, HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import { isProtected } from '@quorum-operator/common/contracts/hsm-keys.ts';
import { reasons } from '../../domain/reasons/hsm-signer.ts';
import type { Verdict } from '../../runtime/conditions.ts';
import type { GatewayPolicies } from './policies.ts';

type Account = NonNullable<HsmSignerStatus['accounts']>[number];

type Report = { readonly kind: 'signs' | 'untested' } | { readonly kind: 'fails'; readonly problem: string };

/**
 * Adds `verified` or `problem` to an account. A restarted gateway cannot test a key until a user logs in, so `verified` is
 * kept until a gateway reports a problem.
 */
export function withSigning(account: Account, signer: HsmSigner, gateways: readonly GatewayPolicies[]): Account {
  if (account.retired) return account;
  const reports = gateways.map((gateway) => reportOf(gateway, account, signer.spec.token.exportable));
  const [problem] = reports.flatMap((report) => (report.kind === 'fails' ? [report.problem] : [])).sort();
  if (problem !== undefined) return { ...account, problem: problem.slice(0, 1024) };
  const before = signer.status?.accounts?.find(({ address }) => address === account.address);
  const verified = before?.verified === true || reports.some(({ kind }) => kind === 'signs');
  return verified ? { ...account, verified } : account;
}

function reportOf({ node, signing }: GatewayPolicies, account: Account, exportable: boolean | undefined): Report {
  const isAccount = ({ address }: { address: string }) => address.toLowerCase() === account.address.toLowerCase();
  const reported = signing?.accounts?.find(isAccount);
  if (signing === undefined || reported === undefined) return { kind: 'untested' };
  const fails = (problem: string): Report => ({ kind: 'fails', problem: `gateway ${node} reports ${problem}` });
  if (reported.problem !== undefined) return fails(reported.problem);
  // A key with the account's id but another address passes its test signature, and so has no `problem`.
  if (signing.hsmReady && !reported.ready) return fails('KEY_NOT_FOUND: The token has no key with this address.');
  const key = signing.keys?.find(isAccount);
  if (account.imported && key !== undefined && !isProtected(key.attributes, exportable)) {
    return fails('KEY_EXPORTABLE: The imported key can be exported.');
  }
  return { kind: reported.verified ? 'signs' : 'untested' };
}

export function accountsVerdict(accounts: readonly Account[] = []): Verdict | undefined {
  const failing = accounts.filter(({ problem }) => problem !== undefined);
  if (failing.length === 0) return undefined;
  const causes = failing.map(({ name, address, problem }) => `Account ${name} (${address}) cannot sign: ${problem}`);
  const message = `${causes.join(' ')} Send no assets to it. Restore the key in the token, or retire it in spec.keys.`;
  return { kind: 'stalled', reason: reasons.AccountCannotSign, message };
}
