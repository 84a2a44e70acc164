/** Events about key custody that the Ready condition does not show. */
import { isDeepStrictEqual } from 'node:util';
import type { HsmSigner, HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import { type Reason, reasons } from '../../domain/reasons/hsm-signer.ts';
import { KEYS_EXPORTABLE } from './key-backup.ts';

interface CustodyEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: Reason;
  readonly message: string;
}

const PROOFS = {
  Signature: 'The account keys were matched by signatures.',
  PublicKey: 'The account keys were matched by public keys; gateways sign with them at the first login.',
  FirstLogin: 'The account keys are not visible without account-pin; gateways match them at the first login.',
} as const;

export function tokenEvents(
  { metadata, spec, status }: HsmSigner,
  { token, accounts = [] }: HsmSignerStatus,
): CustodyEvent[] {
  if (status?.token || !token) return [];
  const addresses = accounts.map(({ address }) => address).join(', ');
  const pins = spec.token.pinSecretRef?.name ?? objectNames.pin(metadata.name);
  const message = `Token ${token.label} (serial ${token.serial}) holds ${addresses}. Back up Secrets ${objectNames.token(metadata.name)} and ${pins}.`;
  return [{ type: 'Normal', reason: reasons.TokenMade, message }];
}

export function custodyEvents(before: HsmSignerStatus | undefined, after: HsmSignerStatus): CustodyEvent[] {
  const events: CustodyEvent[] = [];
  const { replacement, token, service, accounts = [] } = after;
  if (replacement && !isDeepStrictEqual(before?.replacement, replacement)) {
    const changes = replacement.declared.map(({ from, to }) => `"${from}" to "${to}"`).join(', ');
    const addresses = accounts.flatMap(({ address, retired }) => (retired ? [] : [address])).join(', ');
    const message = `Token replacement accepted (${changes}): "${token?.serial}" holds ${addresses}, and "${service?.serial}" holds the service key. ${PROOFS[replacement.accountProof]}`;
    events.push({ type: 'Normal', reason: reasons.TokenReplaced, message });
  }
  const [previous, current] = [before, after].map((status) =>
    status?.conditions?.find(({ type }) => type === KEYS_EXPORTABLE),
  );
  if (current && current.message !== previous?.message) {
    events.push({ type: 'Warning', reason: current.reason as Reason, message: current.message });
  }
  return events;
}
