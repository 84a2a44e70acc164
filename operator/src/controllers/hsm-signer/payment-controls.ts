/** Conditions that exist only while an account is frozen or stuck, or a policy can be bypassed. None affects `Ready`. */
import type { HsmSigner, HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import { allBypasses, describeBypass } from '@quorum-operator/common/policies/bypasses.ts';
import { withAddresses } from '@quorum-operator/common/policies/payees.ts';
import { reasons } from '../../domain/reasons/hsm-signer.ts';
import type { NewCondition } from '../../runtime/conditions.ts';
import type { GatewayPolicies } from './policies.ts';

type Account = NonNullable<HsmSignerStatus['accounts']>[number];
type Warning = Omit<NewCondition, 'observedGeneration'>;

export const WARNING_TYPES = ['SigningAllowed', 'TransactionsMined', 'PoliciesEffective'] as const;

const MAX_LISTED = 6;

/** Adds `frozenSince`. The last known state is kept while no gateway has read the database. */
export function withFreeze(account: Account, signer: HsmSigner, gateways: readonly GatewayPolicies[]): Account {
  const reports = gateways.map(({ signing }) => signing?.controls?.frozen).filter((frozen) => frozen !== undefined);
  const isAccount = ({ address }: { address: string }): boolean =>
    address.toLowerCase() === account.address.toLowerCase();
  const frozenSince =
    reports.length === 0
      ? signer.status?.accounts?.find(isAccount)?.frozenSince
      : reports.flat().find(isAccount)?.since;
  return frozenSince === undefined ? account : { ...account, frozenSince };
}

export function paymentWarnings(
  signer: HsmSigner,
  accounts: readonly Account[] = [],
  gateways: readonly GatewayPolicies[] = [],
  gasHasPrice = false,
): Warning[] {
  return [
    ...freezeWarning(accounts),
    ...stuckWarning(signer, gateways, gasHasPrice),
    ...bypassWarning(signer.spec, gasHasPrice),
  ];
}

function freezeWarning(accounts: readonly Account[]): Warning[] {
  const frozen = accounts.filter(({ frozenSince }) => frozenSince !== undefined);
  if (frozen.length === 0) return [];
  const each = frozen.map(({ name, frozenSince }) => `Account ${name} has been frozen since ${frozenSince}.`);
  const message = [...each, 'To resume signing, run kubectl quorum unfreeze.'].join(' ');
  return [{ type: 'SigningAllowed', status: 'False', reason: reasons.AccountFrozen, message }];
}

function stuckWarning({ metadata }: HsmSigner, gateways: readonly GatewayPolicies[], gasHasPrice: boolean): Warning[] {
  const reports = gateways.flatMap(({ signing }) => signing?.stuck ?? []);
  if (reports.length === 0) return [];
  const each = [...Map.groupBy(reports, ({ address }) => address)].slice(0, MAX_LISTED).map(([address, stuck]) => {
    // A gateway whose node lags reports a nonce that is mined.
    const nonce = Math.max(...stuck.map((report) => report.nonce));
    const advice = gasHasPrice
      ? `If the chain is running, run: kubectl quorum replace ${address}:${nonce} --following --signer ${metadata.name} -n ${metadata.namespace}`
      : 'Check that the chain is running, and that the node has a validator as its peer';
    const cause = stuck.some((report) => report.nonce === nonce && report.isStranded)
      ? ' The node has it, but validators seal blocks without it.'
      : '';
    return `Nonce ${nonce} of account ${address} is not mined, and blocks its later transactions.${cause} ${advice}`;
  });
  return [{ type: 'TransactionsMined', status: 'False', reason: reasons.TransactionStuck, message: each.join('; ') }];
}

function bypassWarning({ policies, payees }: HsmSigner['spec'], gasHasPrice: boolean): Warning[] {
  const bypasses = allBypasses(withAddresses(policies, payees), gasHasPrice);
  if (bypasses.length === 0) return [];
  const more = bypasses.length > MAX_LISTED ? [`There are ${bypasses.length - MAX_LISTED} more.`] : [];
  const message = [...bypasses.slice(0, MAX_LISTED).map(describeBypass), ...more].join(' ');
  return [{ type: 'PoliciesEffective', status: 'False', reason: reasons.PolicyBypassPossible, message }];
}
