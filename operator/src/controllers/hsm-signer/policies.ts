import type { HsmSigner, HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import type { SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import { closedAccounts } from '@quorum-operator/common/policies/access.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import {
  ACCOUNTS_FILE,
  accountsDocument,
  PAYEES_FILE,
  POLICIES_FILE,
  PoliciesInvalidError,
  policiesDocument,
  policiesHash,
  policySettings,
  STATEMENT_TOKENS_FILE,
} from '@quorum-operator/common/policies/document.ts';
import { payeesProblem } from '@quorum-operator/common/policies/payees.ts';
import { type Reason, reasons } from '../../domain/reasons/hsm-signer.ts';
import type { DnsReport } from '../../domain/workload/networking/dns.ts';
import { IGNORED_ALLOW } from './policy-default.ts';

export interface GatewayPolicies {
  /** Name of the node, or of the pod with placement Deployment. */
  readonly node: string;
  readonly pod?: string;
  /** Absent if the gateway is unreachable or reports no policies. */
  readonly policies?: SignerStatus['policies'] | undefined;
  readonly signing?: (Pick<SignerStatus, 'accounts' | 'hsmReady'> & Partial<SignerStatus>) | undefined;
  readonly dns?: DnsReport;
  /** Reason why the gateway is unreachable. */
  readonly error?: string | undefined;
  /** Whether the gateway responds with a status that the operator cannot parse. */
  readonly unreadable?: boolean | undefined;
  /** Reason why no node responds to the gateway. */
  readonly nodeError?: string | undefined;
}

export function policyFiles(spec: HsmSigner['spec']): Record<string, string> {
  const settings = policySettings(spec);
  const tokens = spec.statements?.tokens ?? [];
  return {
    [POLICIES_FILE]: policiesDocument(spec.policies, settings),
    ...(settings.payees && { [PAYEES_FILE]: JSON.stringify(settings.payees) }),
    [ACCOUNTS_FILE]: accountsDocument(spec.keys),
    ...(tokens.length > 0 && { [STATEMENT_TOKENS_FILE]: JSON.stringify(tokens) }),
  };
}

/** A ConfigMap holds 1 MiB, of which the signer's other files need a little. */
const MAX_FILE_BYTES = 1024 * 1024 - 1024;

/** Finds policy errors that the schema cannot, such as an unknown time zone. */
export function policiesProblem({ spec }: Pick<HsmSigner, 'spec'>): string | undefined {
  const problem = payeesProblem(spec.payees);
  if (problem !== undefined) return `spec.payees: ${problem}`;
  try {
    compilePolicies(spec.policies, policySettings(spec));
    const bytes = Buffer.byteLength(Object.values(policyFiles(spec)).join(''));
    if (bytes <= MAX_FILE_BYTES) return undefined;
    return `spec.policies and spec.payees need ${bytes} bytes, and their ConfigMap holds ${MAX_FILE_BYTES}; list fewer recipients or payees`;
  } catch (error) {
    if (error instanceof PoliciesInvalidError) return `spec.policies: ${error.message}`;
    throw error;
  }
}

export function policyStatus(
  { spec }: Pick<HsmSigner, 'spec'>,
  gateways: readonly GatewayPolicies[],
): NonNullable<HsmSignerStatus['policies']> {
  const hash = policiesHash(spec.policies, policySettings(spec));
  // `rotate account` waits for this list, which must not show a key before the gateway knows its predecessor.
  const isCurrent = ({ name, succeeds }: SignerStatus['accounts'][number]): boolean =>
    (spec.keys.find((key) => key.name === name)?.succeeds ?? succeeds) === succeeds;
  // With the administrator quorum, the policies in force may not be those of the spec.
  const enforced = gateways.flatMap(({ policies }) => (policies?.hash === undefined ? [] : [policies]));
  const active = spec.keys.filter(({ retired }) => !retired).map(({ name }) => name);
  const closed =
    enforced.length === 0
      ? closedAccounts(spec, active)
      : active.filter((name) => enforced.some((each) => each.closedAccounts?.includes(name)));
  return {
    hash,
    count: spec.policies.length,
    ...(closed.length > 0 && { closedAccounts: closed }),
    doors: [...gateways]
      .sort((a, b) => (a.node < b.node ? -1 : 1))
      .map(({ node, policies, signing, error }) => {
        const waits = signing?.quorum?.waiting.some(({ kind }) => kind === 'configuration');
        const lag = waits ? 'waits for the administrator quorum' : 'has not loaded them yet';
        const message = error ?? policies?.error ?? (policies?.hash === hash ? undefined : lag);
        return {
          node,
          ...(policies?.hash === undefined ? {} : { hash: policies.hash }),
          ...(signing?.accounts && { accounts: signing.accounts.filter(isCurrent).map(({ name }) => name) }),
          ...(message === undefined ? {} : { message: message.slice(0, 1024) }),
        };
      }),
  };
}

export interface PoliciesCondition {
  readonly type: 'PoliciesLoaded';
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: Reason;
  readonly message: string;
}

export function policiesCondition(
  signer: Pick<HsmSigner, 'spec'>,
  status: NonNullable<HsmSignerStatus['policies']>,
  observed: readonly GatewayPolicies[] = [],
  ignoresAllow = false,
): PoliciesCondition {
  const condition = loadedCondition(signer, status, observed);
  if (status.closedAccounts === undefined) return condition;
  const closed = `These accounts are closed until a policy in force names them: ${status.closedAccounts.join(', ')}.`;
  return { ...condition, message: [condition.message, closed, ...(ignoresAllow ? [IGNORED_ALLOW] : [])].join(' ') };
}

function loadedCondition(
  signer: Pick<HsmSigner, 'spec'>,
  status: NonNullable<HsmSignerStatus['policies']>,
  observed: readonly GatewayPolicies[],
): PoliciesCondition {
  const type = 'PoliciesLoaded';
  const problem = policiesProblem(signer);
  if (problem !== undefined) {
    const message = `${problem}. The gateways keep enforcing the previous policies.`;
    return { type, status: 'False', reason: reasons.PoliciesInvalid, message };
  }
  const gateways = status.doors ?? [];
  if (gateways.length === 0) {
    return { type, status: 'Unknown', reason: reasons.PoliciesPending, message: 'No signing gateway is ready.' };
  }
  const others = gateways.filter(({ hash, message }) => hash !== status.hash || message !== undefined);
  const conflicting = new Set(observed.flatMap(({ policies }) => policies?.conflictingPayees ?? []));
  if (others.length === 0 && conflicting.size > 0) {
    const names = [...conflicting].slice(0, 8).map((name) => JSON.stringify(name));
    const message = `spec.payees: the organization's own payees have the name, a similar name or the address of ${names.join(', ')}. Neither entry is used until one of them is removed. The other rules are in force.`;
    return { type, status: 'False', reason: reasons.PoliciesInvalid, message };
  }
  if (others.length === 0) {
    const message = `${gateways.length === 1 ? 'The gateway enforces' : `All ${gateways.length} gateways enforce`} the ${status.count} ${status.count === 1 ? 'policy' : 'policies'} in spec.policies.`;
    return { type, status: 'True', reason: reasons.PoliciesLoaded, message };
  }
  const which = others.slice(0, 8).map(({ node, message }) => `${node} (${message})`);
  return {
    type,
    status: 'False',
    reason: reasons.PoliciesPending,
    message: `Some gateways do not enforce the current spec.policies: ${which.join('; ')}.`,
  };
}
