import { MAX_KEYS, type TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { reasons } from '../../domain/reasons/tessera-node.ts';
import type { KeyInUse, KeyReading } from '../../domain/tessera/gather-keys.ts';
import { generationOf, isRotatable } from '../../domain/tessera/key-names.ts';
import { vaultKind } from '../../domain/tessera/vaults.ts';
import { stalled, waiting } from '../../runtime/finding.ts';
import type { Finding, Policy } from './finding.ts';
import { rotationRequest } from './lineage.ts';
import type { TesseraObservation } from './observation.ts';
import { organizationNamespaceOf } from './organization-namespace.ts';

/** Returns a key's public key as recorded in the status. A stored status can have only `publicKeys`. */
function recordedKey({ tessera }: Pick<TesseraObservation, 'tessera'>, key: KeyReading): string | undefined {
  const { keys, publicKeys } = tessera.status ?? {};
  if (keys) return keys.find(({ name }) => name === key.name)?.publicKey;
  if (key.generation > 1) return undefined;
  return publicKeys?.[tessera.spec.keys.findIndex(({ name }) => name === key.lineage)];
}

/** Returns the recorded public key, which must never change. Undefined for a vault key: the spec decides there. */
export function pinnedPublicKey(observation: Pick<TesseraObservation, 'tessera'>, key: KeyReading): string | undefined {
  return key.source === 'vault' ? undefined : recordedKey(observation, key);
}

export function needsGenerating(observation: TesseraObservation, key: KeyReading): boolean {
  const later = observation.keys.some((other) => other.lineage === key.lineage && other.generation > key.generation);
  return key.kind === 'missing' && key.generate && !later && recordedKey(observation, key) === undefined;
}

export const keysUsable: Policy = (observation) => {
  const { tessera, consortium, keys } = observation;
  if (!consortium) return undefined;
  for (const key of keys) {
    const field = `spec.keys[${tessera.spec.keys.findIndex(({ name }) => name === key.lineage)}]`;
    const finding = keyFinding(observation, key, field);
    if (finding) return finding;
  }
  return undefined;
};

function keyFinding(observation: TesseraObservation, key: KeyReading, field: string): Finding | undefined {
  const recorded = recordedKey(observation, key);
  if (key.kind === 'ok') {
    if ((pinnedPublicKey(observation, key) ?? key.publicKey) === key.publicKey) return undefined;
    return stalled(
      'template',
      reasons.KeyInvalid,
      `Secret ${key.secretName} contains key ${key.publicKey}, but key ${key.name} is recorded as ${recorded}. No other key can decrypt the payloads sent to the recorded key. Restore the Secret from your backup.`,
    );
  }
  const { secretName, name } = key;
  if (key.source === 'vault') {
    const description = key.kind === 'missing' ? 'does not exist' : `cannot be used: ${key.problem}`;
    return waiting(
      'template',
      reasons.VaultCredentialsNotFound,
      `Secret ${secretName}, named by ${field} (${name}) for its vault, ${description}.`,
    );
  }
  if (key.kind === 'invalid') {
    const description = key.source === 'hsmSealed' ? 'a usable sealed key' : 'a valid key pair';
    return stalled(
      'template',
      reasons.KeyInvalid,
      `Secret ${secretName}, used by ${field} (${name}), does not contain ${description}: ${key.problem}.`,
    );
  }
  if (needsGenerating(observation, key)) return undefined;
  if (recorded !== undefined || key.generate) {
    const held = recorded === undefined ? 'an earlier generation of a rotated key' : `key ${recorded}`;
    return stalled(
      'template',
      reasons.KeyLost,
      `Secret ${secretName} is missing. It held ${held}. No other key can decrypt the payloads sent to that key, so the operator never regenerates it. Restore the Secret from your backup.`,
    );
  }
  return waiting(
    'template',
    reasons.KeyNotFound,
    `Secret ${secretName}, named by ${field}, does not exist. Create it with privateKey and publicKey, or set generate: true.`,
  );
}

/** Payloads encrypted to a key that was removed from the spec would become unreadable. */
export const keysKept: Policy = (observation) => {
  const { tessera, consortium } = observation;
  const removed = consortium ? removedKeys(observation) : [];
  const [first] = removed;
  if (!first) return undefined;
  const { lineage } = generationOf(first.name);
  if (!tessera.spec.keys.some(({ name }) => name === lineage)) {
    return stalled(
      'template',
      reasons.KeyRemoved,
      `Key ${lineage} was removed from spec.keys, which would make the payloads sent to it unreadable. List it again after the other keys, or set annotation ${FORGET_KEY_ANNOTATION}: ${lineage} to abandon those payloads.`,
    );
  }
  const publicKeys = removed.filter(({ name }) => generationOf(name).lineage === lineage).map((key) => key.publicKey);
  return stalled(
    'template',
    reasons.KeyRemoved,
    `spec.keys (${lineage}) now refers to a different key, which would make the payloads sent to ${publicKeys.join(', ')} unreadable. Restore the entry and list the new key before it under a different name, or set annotation ${FORGET_KEY_ANNOTATION}: ${publicKeys.join(',')} to abandon those payloads.`,
  );
};

/**
 * Returns the recorded keys that were removed from the spec and not forgotten. Keys in Secrets are matched by name, and
 * their loss is reported separately. Vault keys and removed entries are matched by public key.
 */
export function removedKeys({ tessera, keys }: Pick<TesseraObservation, 'tessera' | 'keys'>) {
  const entries = new Map(tessera.spec.keys.map((key) => [key.name, key]));
  const present = new Set([
    ...keys.flatMap((key) => (key.kind === 'ok' ? key.publicKey : [])),
    ...tessera.spec.keys.flatMap(({ vault }) => vault?.publicKey ?? []),
  ]);
  const forgotten = new Set(forgetRequests(tessera));
  return (tessera.status?.keys ?? []).filter(({ name, publicKey }) => {
    const { lineage } = generationOf(name);
    const entry = entries.get(lineage);
    if (present.has(publicKey) || forgotten.has(publicKey)) return false;
    // If the entry still exists, its name refers to the new key, so it cannot forget the old one.
    return entry ? entry.vault !== undefined : !forgotten.has(lineage);
  });
}

export function forgetRequests({ metadata }: TesseraNode): string[] {
  return (metadata.annotations?.[FORGET_KEY_ANNOTATION] ?? '').split(',').map((one) => one.trim());
}

/** Returns the public keys abandoned with `FORGET_KEY_ANNOTATION`, except those that are still loaded. */
export function forgottenKeys({ tessera, keys }: Pick<TesseraObservation, 'tessera' | 'keys'>): string[] {
  const requests = forgetRequests(tessera);
  const byName = (tessera.status?.keys ?? []).filter(({ name }) => requests.includes(generationOf(name).lineage));
  const named = [...byName.map(({ publicKey }) => publicKey), ...requests.filter((one) => PUBLIC_KEY.test(one))];
  const loaded = keys.flatMap((key) => (key.kind === 'ok' ? key.publicKey : []));
  return [...new Set(named)].filter((key) => !loaded.includes(key)).sort();
}

const PUBLIC_KEY = /^[A-Za-z0-9+/]{43}=$/;

/** Annotation with a comma-separated list of removed entry names and public keys that the user abandons. */
export const FORGET_KEY_ANNOTATION = 'quorum-operator.io/forget-key';

export const keySourcesAgree: Policy = ({ tessera }) => sameSecret(tessera) ?? otherVault(tessera);

function sameSecret({ spec }: TesseraNode): Finding | undefined {
  const seen = new Map<string, string>();
  for (const { name, secretRef, hsmSealed } of spec.keys) {
    const secret = hsmSealed?.secretRef?.name ?? secretRef?.name;
    if (secret === undefined) continue;
    const other = seen.get(secret);
    if (other !== undefined) {
      return stalled(
        'template',
        reasons.KeyInvalid,
        `spec.keys ${other} and ${name} refer to the same Secret ${secret}. Use a separate Secret for each key.`,
      );
    }
    seen.set(secret, name);
  }
  return undefined;
}

/** Must run after `keysUsable`, or a Secret overwritten with another entry's key would be reported as a duplicate. */
export const keysDiffer: Policy = ({ keys }) => {
  const seen = new Map<string, KeyInUse>();
  for (const key of keys) {
    if (key.kind !== 'ok') continue;
    const other = seen.get(key.publicKey);
    if (other !== undefined) {
      return stalled(
        'template',
        reasons.KeyInvalid,
        `Key ${key.publicKey} has two sources in spec.keys: ${other.lineage} (${other.source}) and ${key.lineage} (${key.source}). A key must have exactly one source. Remove one of the entries.`,
      );
    }
    seen.set(key.publicKey, key);
  }
  return undefined;
};

function otherVault({ spec }: TesseraNode): Finding | undefined {
  const vaults = spec.keys.flatMap(({ name, vault }) => (vault ? [{ name, kind: vaultKind(vault) }] : []));
  for (const { name, kind } of vaults) {
    const first = vaults.find((other) => other.kind.type === kind.type)!;
    if (JSON.stringify(first.kind) === JSON.stringify(kind)) continue;
    return stalled(
      'template',
      reasons.KeySourceUnsupported,
      `spec.keys ${first.name} and ${name} use different vaults of the same type, or different credentials for one vault. Tessera supports only one vault per type.`,
    );
  }
  return undefined;
}

/** A signer must be ready only to generate a key: unsealing is left to its gateways. */
export const signersUsable: Policy = (observation) => {
  const { tessera, consortium, signers } = observation;
  if (!consortium) return undefined;
  for (const { name, hsmSealed } of tessera.spec.keys) {
    if (!hsmSealed) continue;
    const signer = hsmSealed.signerRef.name;
    const reading = signers[signer];
    if (reading?.kind === 'foreign') {
      return stalled(
        'template',
        reasons.SignerMismatch,
        `HsmSigner ${signer}, named by spec.keys (${name}), belongs to organization ${reading.organization}. Use an HsmSigner of the organization that owns this TesseraNode.`,
      );
    }
    const exists = observation.keys.some((key) => key.lineage === name && !needsGenerating(observation, key));
    if (exists || reading?.kind === 'ok') continue;
    const why =
      reading?.kind === 'noSealingKey'
        ? `has no sealing key yet${reading.problem ? `: ${reading.problem}` : ': its token is being initialized'}.`
        : `does not exist in namespace ${organizationNamespaceOf(observation)}. Create it, or correct spec.keys[].hsmSealed.signerRef.`;
    return waiting(
      'template',
      reading?.kind === 'noSealingKey' ? reasons.SealingKeyNotReady : reasons.SignerNotFound,
      `Key ${name} is sealed by HsmSigner ${signer}, which ${why}`,
    );
  }
  return undefined;
};

export function rotationProblem(observation: TesseraObservation): string | undefined {
  const { tessera, keys } = observation;
  const request = rotationRequest(tessera);
  if (!request) return undefined;
  const handled = keys.some((key) => key.kind === 'ok' && key.rotatedFor === request.value);
  if (handled) return undefined;
  const requested = tessera.spec.keys.filter(({ name }) => request.keys.includes(name));
  if (requested.length === 0) return `spec.keys has no key named ${request.keys.join(', ')}`;
  if (!requested.some(isRotatable)) {
    return `the operator does not rotate keys from a vault or a user-provided Secret (${requested.map(({ name }) => name).join(', ')}). Create the new key there, and list it in spec.keys before the old one`;
  }
  return keys.length >= MAX_KEYS
    ? `this TesseraNode has ${keys.length} keys, and at most ${MAX_KEYS} can be loaded at startup`
    : undefined;
}
