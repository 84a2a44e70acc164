/** An audit entry holds names, counts, hashes and the arguments of calls and typed data, never a secret or a plain message. */

import type {
  AuditActor,
  AuditEntry,
  Gap,
  Payment,
  Purpose,
  RecordedArguments,
  RecordedCall,
  TypedDomain,
  Verdict,
} from '@quorum-operator/common/formats/audit/entry.ts';
import type { Intent, TransactionBody } from '../../base/intent.ts';

export interface Origin {
  who: AuditActor & Pick<AuditEntry, 'clientAddress'>;
  method: string;
  verdict: Verdict;
}

/** The contents of a transaction that its entry may record. */
export interface Recorded {
  payment?: Payment | undefined;
  call?: RecordedCall | undefined;
}

/** @param policyVersion replaces the version of an earlier evaluation */
export function withRules(origin: Origin, rules: readonly string[], policyVersion?: string): Origin {
  if (rules.length === 0) return origin;
  const { result, rules: earlier } = origin.verdict;
  return { ...origin, verdict: { policyVersion, result, rules: [...earlier, ...rules] } };
}

export function auditEntry(
  origin: Origin,
  account: { address: string; keyId: string },
  digest: Uint8Array,
  purpose: Purpose,
): AuditEntry {
  return {
    time: new Date().toISOString(),
    who: { issuer: origin.who.issuer, subject: origin.who.subject },
    clientAddress: origin.who.clientAddress,
    account: account.address,
    keyId: account.keyId,
    digest: `0x${Buffer.from(digest).toString('hex')}`,
    method: origin.method,
    purpose: withoutPrivateReference(purpose),
    verdict: origin.verdict,
  };
}

/** A payment without a recipient is private. Its record has the reference only to pay it once, which the log need not do. */
function withoutPrivateReference(purpose: Purpose): Purpose {
  const payment = 'payment' in purpose ? purpose.payment : undefined;
  if (payment?.reference === undefined || payment.recipient !== undefined) return purpose;
  return { ...purpose, payment: { ...payment, reference: undefined } } as Purpose;
}

/** The digest of an entry that involves no signature. */
export const NO_DIGEST: Uint8Array = new Uint8Array(32);

export function refusalEntry(
  who: AuditActor,
  account: { address: string; keyId: string },
  intent: Intent,
  rules: string[],
  { policyVersion, ...recorded }: Recorded & { policyVersion?: string | undefined } = {},
): AuditEntry {
  const origin: Origin = { who, method: intent.method, verdict: { policyVersion, result: 'refused', rules } };
  return auditEntry(origin, account, NO_DIGEST, refusedPurpose(intent, recorded));
}

export function gapEntry(node: string, gap: Gap): AuditEntry {
  const origin = ownOrigin(node, 'gap', 'the database lost committed entries');
  return auditEntry(origin, { address: '', keyId: '' }, NO_DIGEST, { kind: 'gap', ...gap });
}

function refusedPurpose(intent: Intent, { payment, call }: Recorded): Purpose {
  switch (intent.kind) {
    case 'message':
      return { kind: 'refused', what: intent.kind };
    case 'typed-data': {
      const { primaryType, verifyingContract } = intent;
      return {
        kind: 'refused',
        what: intent.kind,
        primaryType: primaryType.slice(0, MAX_TEXT),
        ...(verifyingContract === undefined ? {} : { verifyingContract: verifyingContract.slice(0, MAX_TEXT) }),
      };
    }
    case 'transaction': {
      const { to, value, data } = intent;
      const dataBytes = (data.length - 2) / 2;
      return {
        kind: 'refused',
        what: intent.kind,
        ...(to === undefined ? {} : { to }),
        value: value.toString(),
        ...(to === undefined || dataBytes < 4 || intent.private ? {} : { selector: data.slice(0, 10) }),
        dataBytes,
        private: intent.private,
        payment,
        call,
      };
    }
  }
}

const kindOf: Record<string, Intent['kind']> = {
  eth_signTypedData_v4: 'typed-data',
  eth_sign: 'message',
  personal_sign: 'message',
};

export function wrongAccountEntry(
  who: AuditActor,
  rules: readonly string[],
  method: string,
  address: string,
  reason: string,
): AuditEntry {
  const origin: Origin = { who, method, verdict: { result: 'refused', rules: [...rules, reason] } };
  const account = { address: address.slice(0, MAX_TEXT), keyId: '' };
  return auditEntry(origin, account, NO_DIGEST, { kind: 'refused', what: kindOf[method] ?? 'transaction' });
}

/** The issuer of the signer's own actions. */
export const OWN_ISSUER = 'quorum-operator';

/** Origin of an action that the signer starts itself. `rule` gives the reason. */
export function ownOrigin(
  node: string,
  method: 'anchor' | 'checkpoint' | 'configuration' | 'filler' | 'gap' | 'restore' | 'self-test',
  rule: string,
): Origin {
  const who = { issuer: OWN_ISSUER, subject: `node/${node}` };
  return { who, method, verdict: { result: 'allowed', rules: [rule] } };
}

export function transactionPurpose(body: TransactionBody, nonce: number, { payment, call }: Recorded = {}): Purpose {
  const { type, chainId, to, value, gas, data } = body;
  const dataBytes = (data.length - 2) / 2;
  const isPrivate = body.type === 0 && body.private === true;
  return {
    // Keys are sorted, which speeds up canonicalJson.
    call,
    chainId,
    dataBytes,
    gas: gas.toString(),
    kind: 'transaction',
    nonce,
    payment,
    ...(isPrivate ? { private: true } : {}),
    ...(to === undefined || dataBytes < 4 || isPrivate ? {} : { selector: data.slice(0, 10) }),
    ...(to === undefined ? {} : { to }),
    type,
    value: value.toString(),
  };
}

const domainFields = ['name', 'version', 'chainId', 'verifyingContract', 'salt'] as const;
const MAX_TEXT = 200;

export function typedDataPurpose(
  primaryType: string,
  domain: Record<string, unknown>,
  message: RecordedArguments,
): Purpose {
  const truncated: TypedDomain = {};
  for (const field of domainFields) {
    const value = domain[field];
    if (value !== undefined && value !== null) truncated[field] = String(value).slice(0, MAX_TEXT);
  }
  return { kind: 'typed-data', primaryType: primaryType.slice(0, MAX_TEXT), domain: truncated, ...message };
}
