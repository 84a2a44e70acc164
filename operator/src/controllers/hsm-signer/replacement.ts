/** Handles `spec.token.replacements`: selects the tokens to use, and defines what the token Job must find on them. */
import { isDeepStrictEqual } from 'node:util';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { TokenConfig } from '@quorum-operator/common/contracts/token-config.ts';
import {
  finalSerial,
  type ReplacementRecord,
  type SerialChange,
} from '@quorum-operator/common/contracts/token-file.ts';
import type { PinReading, TokenReading } from './readings.ts';

interface Seen {
  readonly signer: HsmSigner;
  readonly token: TokenReading;
  readonly pin?: PinReading | undefined;
}

const declaredBy = (signer: HsmSigner): SerialChange[] => signer.spec.token.replacements ?? [];
const fileOf = ({ token }: Seen) => (token.kind === 'made' ? token.file : undefined);

/** Prefers the status, so that a Secret written from another device cannot change the known serials. */
function knownSerials(seen: Seen): { account: string | undefined; service: string | undefined } {
  const { status } = seen.signer;
  const file = fileOf(seen);
  return { account: status?.token?.serial ?? file?.serial, service: status?.service?.serial ?? file?.service.serial };
}

/** Returns the serials that were replaced, directly or indirectly, by `serial`. */
export function predecessors(serial: string, changes: readonly SerialChange[]): string[] {
  const found = new Set([serial]);
  for (const { from, to } of changes.toReversed()) if (found.has(to)) found.add(from);
  return [...found].slice(1);
}

/** Returns the serials that the token Job searches for. Undefined means the only token with the label. */
export function wantedSerials(seen: Seen): { account: string | undefined; service: string | undefined } {
  const { token } = seen.signer.spec;
  const known = knownSerials(seen);
  const changes = declaredBy(seen.signer);
  const replaced = changes.length > 0 || accepted(seen) !== undefined;
  const after = (serial: string | undefined) => (serial === undefined ? undefined : finalSerial(serial, changes));
  return {
    account: after(known.account ?? token.serial),
    service: after(replaced ? known.service : token.service.serial),
  };
}

function accepted(seen: Seen): ReplacementRecord | undefined {
  return fileOf(seen)?.replacement ?? seen.signer.status?.replacement;
}

/** Whether the Secret records the declared replacement. */
export function replacementRecorded(seen: Seen): boolean {
  const declared = declaredBy(seen.signer);
  return declared.length > 0 && isDeepStrictEqual(fileOf(seen)?.replacement?.declared, declared);
}

/**
 * Whether the token Job must verify a replacement. It verifies again, with signatures, once the account PIN is
 * available.
 */
export function replacementPending(seen: Seen): boolean {
  if (declaredBy(seen.signer).length === 0) return false;
  if (!replacementRecorded(seen)) return true;
  const hasPin = seen.pin?.kind === 'present' && !seen.pin.missing.includes('account-pin');
  return hasPin && accepted(seen)?.accountProof !== 'Signature';
}

/**
 * Validates the declared replacements.
 * @returns a message that names the invalid field, or undefined
 */
export function replacementProblem(seen: Seen): string | undefined {
  const changes = declaredBy(seen.signer);
  if (changes.length === 0 || replacementRecorded(seen)) return undefined;
  const { account, service } = knownSerials(seen);
  if (account === undefined || service === undefined) {
    return `spec.token.replacements is set, but the signer has no addresses to compare. Restore Secret ${seen.signer.metadata.name}-token from your backup, or remove the field for a new signer.`;
  }
  const ends = [account, service].map((serial) => finalSerial(serial, changes));
  const index = changes.findIndex(({ to }, at) => !ends.includes(finalSerial(to, changes.slice(at + 1))));
  if (index === -1) return undefined;
  const current = [...new Set([account, service])].map((serial) => `"${serial}"`).join(' and ');
  return `spec.token.replacements[${index}].from is "${changes[index]!.from}", but the signer uses ${current}. Correct the serial.`;
}

/** Returns the keys that the replacement tokens must hold, or undefined if there is nothing to verify. */
export function replacementConfig(seen: Seen): TokenConfig['replacement'] {
  if (!replacementPending(seen) || replacementProblem(seen) !== undefined) return undefined;
  const { spec, status } = seen.signer;
  const file = fileOf(seen);
  const declared = declaredBy(seen.signer);
  const serial = wantedSerials(seen).account!;
  const earlier = [...(accepted(seen)?.earlierSerials ?? []), ...predecessors(serial, declared)];
  const sealing = file?.service.sealing;
  const sealingKey = status?.service?.sealingKey ?? (sealing?.kind === 'made' ? sealing.publicKey : undefined);
  const inUse = (name: string) => spec.keys.some((key) => key.name === name && !key.retired);
  return {
    declared,
    earlierSerials: [...new Set(earlier)].filter((each) => each !== serial),
    accounts: knownAccounts(seen).map((key) => ({ ...key, required: inUse(key.name) })),
    serviceAddress: status?.service?.address ?? file!.service.keys[0]!.address,
    ...(sealingKey === undefined ? {} : { sealingKey }),
  };
}

type KnownAccount = Omit<NonNullable<TokenConfig['replacement']>['accounts'][number], 'required'>;

/** Merges the accounts from the status with those from the Secret, which also lists keys removed from the spec. */
function knownAccounts(seen: Seen): KnownAccount[] {
  const { spec, status } = seen.signer;
  const recorded = (fileOf(seen)?.keys ?? []).map(({ absent: _, ...key }) => key);
  const fromStatus = (status?.accounts ?? [])
    .filter(({ name, address }) => !recorded.some((key) => key.name === name && key.address === address))
    .map(({ name, address, publicKey, keyId, attributes, restored }) => ({
      name,
      label: spec.keys.find((key) => key.name === name)?.label ?? name,
      id: keyId,
      address,
      publicKey: publicKey as KnownAccount['publicKey'],
      attributes: attributes as KnownAccount['attributes'],
      ...(restored ? { restored } : {}),
    }));
  return [...fromStatus, ...recorded.filter(({ name }) => !fromStatus.some((key) => key.name === name))];
}
