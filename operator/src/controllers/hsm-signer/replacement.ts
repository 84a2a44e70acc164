import { isDeepStrictEqual } from 'node:util';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { TokenConfig } from '@quorum-operator/common/contracts/token-config.ts';
import {
  finalSerial,
  type ReplacementRecord,
  type SerialChange,
} from '@quorum-operator/common/contracts/token-file.ts';
import type { PinReading, TokenReading } from './readings.ts';

interface TokenObservation {
  readonly signer: HsmSigner;
  readonly token: TokenReading;
  readonly pin?: PinReading | undefined;
}

const declaredBy = (signer: HsmSigner): SerialChange[] => signer.spec.token.replacements ?? [];
const fileOf = ({ token }: TokenObservation) => (token.kind === 'made' ? token.file : undefined);

/** Prefers the status, so that a Secret written from another device cannot change the known serials. */
function knownSerials(observation: TokenObservation): { account: string | undefined; service: string | undefined } {
  const { status } = observation.signer;
  const file = fileOf(observation);
  return { account: status?.token?.serial ?? file?.serial, service: status?.service?.serial ?? file?.service.serial };
}

/** Returns the serials that were replaced, directly or indirectly, by `serial`. */
export function predecessors(serial: string, changes: readonly SerialChange[]): string[] {
  const found = new Set([serial]);
  for (const { from, to } of changes.toReversed()) if (found.has(to)) found.add(from);
  return [...found].slice(1);
}

/** Returns the serials that the token Job searches for. Undefined means the only token with the label. */
export function expectedSerials(observation: TokenObservation): {
  account: string | undefined;
  service: string | undefined;
} {
  const { token } = observation.signer.spec;
  const known = knownSerials(observation);
  const changes = declaredBy(observation.signer);
  const replaced = changes.length > 0 || accepted(observation) !== undefined;
  const after = (serial: string | undefined) => (serial === undefined ? undefined : finalSerial(serial, changes));
  return {
    account: after(known.account ?? token.serial),
    service: after(replaced ? known.service : token.service.serial),
  };
}

function accepted(observation: TokenObservation): ReplacementRecord | undefined {
  return fileOf(observation)?.replacement ?? observation.signer.status?.replacement;
}

export function replacementRecorded(observation: TokenObservation): boolean {
  const declared = declaredBy(observation.signer);
  return declared.length > 0 && isDeepStrictEqual(fileOf(observation)?.replacement?.declared, declared);
}

/** A replacement is verified again, with signatures, once the account PIN is available. */
export function replacementPending(observation: TokenObservation): boolean {
  if (declaredBy(observation.signer).length === 0) return false;
  if (!replacementRecorded(observation)) return true;
  const hasPin = observation.pin?.kind === 'present' && !observation.pin.missing.includes('account-pin');
  return hasPin && accepted(observation)?.accountProof !== 'Signature';
}

/** Returns a message that names the invalid field, or undefined if the declared replacements are valid. */
export function replacementProblem(observation: TokenObservation): string | undefined {
  const changes = declaredBy(observation.signer);
  if (changes.length === 0 || replacementRecorded(observation)) return undefined;
  const { account, service } = knownSerials(observation);
  if (account === undefined || service === undefined) {
    return `spec.token.replacements is set, but the signer has no addresses to compare. Restore Secret ${observation.signer.metadata.name}-token from your backup, or remove the field for a new signer.`;
  }
  const ends = [account, service].map((serial) => finalSerial(serial, changes));
  const index = changes.findIndex(({ to }, at) => !ends.includes(finalSerial(to, changes.slice(at + 1))));
  if (index === -1) return undefined;
  const current = [...new Set([account, service])].map((serial) => `"${serial}"`).join(' and ');
  return `spec.token.replacements[${index}].from is "${changes[index]!.from}", but the signer uses ${current}. Correct the serial.`;
}

/** Returns the keys that the replacement tokens must hold, or undefined if there is nothing to verify. */
export function replacementConfig(observation: TokenObservation): TokenConfig['replacement'] {
  if (!replacementPending(observation) || replacementProblem(observation) !== undefined) return undefined;
  const { spec, status } = observation.signer;
  const file = fileOf(observation);
  const declared = declaredBy(observation.signer);
  const serial = expectedSerials(observation).account!;
  const earlier = [...(accepted(observation)?.earlierSerials ?? []), ...predecessors(serial, declared)];
  const sealing = file?.service.sealing;
  const sealingKey = status?.service?.sealingKey ?? (sealing?.kind === 'made' ? sealing.publicKey : undefined);
  const inUse = (name: string) => spec.keys.some((key) => key.name === name && !key.retired);
  return {
    declared,
    earlierSerials: [...new Set(earlier)].filter((each) => each !== serial),
    accounts: knownAccounts(observation).map((key) => ({ ...key, required: inUse(key.name) })),
    serviceAddress: status?.service?.address ?? file!.service.keys[0]!.address,
    ...(sealingKey === undefined ? {} : { sealingKey }),
  };
}

type KnownAccount = Omit<NonNullable<TokenConfig['replacement']>['accounts'][number], 'required'>;

/** Merges the accounts from the status with those from the Secret, which also lists keys removed from the spec. */
function knownAccounts(observation: TokenObservation): KnownAccount[] {
  const { spec, status } = observation.signer;
  const recorded = (fileOf(observation)?.keys ?? []).map(({ absent: _, ...key }) => key);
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
