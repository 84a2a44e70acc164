import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { parseKeyPair } from '@quorum-operator/common/formats/key-file.ts';
import { sealedKeySchema } from '@quorum-operator/common/formats/sealed-key.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { ReadDeps } from '../deps.ts';
import type { Caches } from '../directory/accepted.ts';
import { secretText } from '../pki/secrets.ts';
import { readObject } from '../read-object.ts';
import { baseSecretName, generationName, generationOf, KEY_LABEL, ROTATED_FOR_ANNOTATION } from './key-names.ts';
import { vaultSecrets } from './vaults.ts';

type KeyDeps = ReadDeps<'now'>;
type SpecKey = TesseraNode['spec']['keys'][number];

/** Falls back to the API server, so that an uncached Secret is not reported as missing. */
export async function readSecret(deps: ReadDeps, namespace: string, name: string): Promise<Secret | undefined> {
  return readObject(deps, SECRETS, { namespace, name });
}

/**
 * Reads every generation of every entry in `spec.keys`, with its creation time.
 * @param used names of the keys that an earlier TesseraNode of this name used
 */
export async function readKeys(
  deps: KeyDeps,
  tessera: TesseraNode,
  used: readonly string[] = [],
): Promise<KeyReading[]> {
  const read = await readKeySecrets(deps, tessera, used);
  return read.map((key) => (key.kind === 'ok' ? { ...key, createdAt: knownSince(tessera, key, deps.now()) } : key));
}

/** Like `readKeys`, but uses only the Secrets, so a vault key has no creation time. */
export async function readKeySecrets(
  deps: ReadDeps,
  tessera: TesseraNode,
  used: readonly string[] = [],
): Promise<KeyReading[]> {
  const read = await Promise.all(tessera.spec.keys.map((key) => readLineage(deps, tessera, key, used)));
  return read.flat();
}

/** Returns the earliest known time of a key. A restored Secret is newer than its key, and a vault reports no age. */
function knownSince({ status }: TesseraNode, key: KeyInUse, now: Date): string {
  // A changed vault entry is a new key. A Secret that holds a different key is a fault, and does not reset the age.
  const isSame = ({ name, publicKey }: { readonly name: string; readonly publicKey: string }) =>
    publicKey === key.publicKey || (key.source !== 'vault' && name === key.name);
  const recorded = (status?.keys ?? []).filter(isSame).map(({ createdAt }) => createdAt);
  const [earliest] = [key.createdAt, ...recorded].filter((time) => time !== undefined).sort();
  return earliest ?? now.toISOString();
}

async function readLineage(
  deps: ReadDeps,
  tessera: TesseraNode,
  key: SpecKey,
  used: readonly string[],
): Promise<KeyReading[]> {
  const base = baseSecretName(tessera.metadata.name, key);
  if (base === undefined) return [await readVault(deps, tessera, key)];
  const generations = knownGenerations(deps, tessera, key.name, base, used);
  return Promise.all(generations.map((generation) => readGeneration(deps, tessera, key, { base, generation })));
}

/** Returns all generations up to the newest one in the cached Secrets or the status, so that a gap is detected. */
function knownGenerations(
  deps: ReadDeps,
  tessera: TesseraNode,
  name: string,
  base: string,
  used: readonly string[],
): number[] {
  const { namespace, name: instance } = tessera.metadata;
  const cachedGenerations = deps.informers
    .of(SECRETS)
    .list(namespace)
    .filter(({ metadata }) => metadata.labels?.[labels.instance] === instance)
    .filter(({ metadata }) => metadata.labels?.[KEY_LABEL] === name)
    .filter(({ metadata }) => metadata.name.startsWith(`${base}-g`))
    .map(({ metadata }) => generationOf(metadata.name).generation);
  const recorded = (tessera.status?.keys?.map((key) => key.name) ?? used)
    .map(generationOf)
    .filter(({ lineage }) => lineage === name)
    .map(({ generation }) => generation);
  const last = Math.max(1, ...cachedGenerations, ...recorded);
  return Array.from({ length: last }, (_, index) => index + 1);
}

async function readGeneration(
  deps: ReadDeps,
  tessera: TesseraNode,
  spec: SpecKey,
  { base, generation }: { readonly base: string; readonly generation: number },
): Promise<KeyReading> {
  const name = generationName(spec.name, generation);
  const source = spec.hsmSealed ? 'hsmSealed' : 'secretRef';
  const of = { name, lineage: spec.name, generation, source } as const;
  const secretName = generationName(base, generation);
  const secret = await readSecret(deps, tessera.metadata.namespace, secretName);
  if (!secret) {
    const generate = spec.hsmSealed !== undefined || spec.secretRef?.generate === true;
    return { kind: 'missing', ...of, secretName, generate };
  }
  const found = spec.hsmSealed ? sealedPublicKey(secret, tessera, name) : plainPublicKey(secret);
  if ('problem' in found) return { kind: 'invalid', ...of, secretName, problem: found.problem };
  return {
    kind: 'ok',
    ...of,
    secretName,
    publicKey: found.publicKey,
    createdAt: secret.metadata.creationTimestamp,
    rotatedFor: secret.metadata.annotations?.[ROTATED_FOR_ANNOTATION],
  };
}

type Found = { readonly publicKey: string } | { readonly problem: string };

function plainPublicKey(secret: Secret): Found {
  const { privateKey, publicKey } = secret.data ?? {};
  if (!privateKey || !publicKey) return { problem: 'it is missing privateKey or publicKey' };
  try {
    const pair = parseKeyPair({
      privateKey: Buffer.from(privateKey, 'base64'),
      publicKey: Buffer.from(publicKey, 'base64'),
    });
    pair.privateKey.fill(0);
    return { publicKey: pair.publicKey };
  } catch (error) {
    return { problem: messageOf(error) };
  }
}

/** Validates a sealed key's format and owner, and returns its public key. Only the signer can unseal it. */
function sealedPublicKey(secret: Secret, { metadata, spec }: TesseraNode, name: string): Found {
  const item = `${name}.json`;
  const text = secretText(secret, item);
  if (text === undefined) return { problem: `it is missing ${item}` };
  const input = parseJson(text);
  if (input === undefined) return { problem: `${item} is not JSON` };
  const parsed = sealedKeySchema.safeParse(input);
  if (!parsed.success) {
    const fields = [...new Set(parsed.error.issues.map((issue) => issue.path.join('.') || issue.code))];
    return { problem: `${item} is not a valid sealed key (check ${fields.join(', ')})` };
  }
  const sealed = parsed.data;
  if (sealed.organization !== spec.organization || sealed.tesseraNode !== metadata.name || sealed.name !== name) {
    const sealedFor = `${sealed.organization}/${sealed.tesseraNode}/${sealed.name}`;
    return {
      problem: `${item} was sealed for ${sealedFor}, and the signer unseals it only for that organization, TesseraNode and key name`,
    };
  }
  return { publicKey: sealed.publicKey };
}

/** Checks the Secrets that the pod mounts for a vault and cannot start without. Does not contact the vault. */
async function readVault(deps: ReadDeps, tessera: TesseraNode, { name, vault }: SpecKey): Promise<KeyReading> {
  const of = { name, lineage: name, generation: 1, source: 'vault' } as const;
  for (const { secretName, keys } of vaultSecrets(vault!)) {
    const secret = await readSecret(deps, tessera.metadata.namespace, secretName);
    if (!secret) return { kind: 'missing', ...of, secretName, generate: false };
    const missing = keys.filter((key) => !secretText(secret, key));
    if (missing.length > 0)
      return { kind: 'invalid', ...of, secretName, problem: `it is missing ${missing.join(', ')}` };
  }
  return { kind: 'ok', ...of, publicKey: vault!.publicKey };
}

/** @param namespace the organization's namespace */
export function readSigners(
  deps: { readonly informers: Caches },
  tessera: TesseraNode,
  namespace: string,
): Record<string, SignerReading> {
  const names = new Set(tessera.spec.keys.flatMap(({ hsmSealed }) => hsmSealed?.signerRef.name ?? []));
  const readings = [...names].map((name): [string, SignerReading] => {
    const key = { name, namespace };
    const signer = deps.informers.of(HSMSIGNERS).get(key);
    return [name, readSigner(signer, tessera.spec.organization)];
  });
  return Object.fromEntries(readings);
}

function readSigner(signer: HsmSigner | undefined, organization: string): SignerReading {
  if (!signer) return { kind: 'missing' };
  if (signer.spec.organization !== organization) return { kind: 'foreign', organization: signer.spec.organization };
  const { sealingKey, sealingKeyProblem: problem } = signer.status?.service ?? {};
  return sealingKey ? { kind: 'ok', sealingKey } : { kind: 'noSealingKey', problem };
}

export type KeySource = 'secretRef' | 'hsmSealed' | 'vault';

interface KeyIdentity {
  /** The name from `spec.keys`, with a suffix such as `-g2` for a rotated generation. */
  readonly name: string;
  /** Name of the entry in `spec.keys`. */
  readonly lineage: string;
  readonly generation: number;
  readonly source: KeySource;
}

export interface KeyInUse extends KeyIdentity {
  readonly kind: 'ok';
  /** Absent for a vault key. */
  readonly secretName?: string | undefined;
  readonly publicKey: string;
  /** RFC 3339 creation time. For a vault key, the time at which the operator first saw it. */
  readonly createdAt?: string | undefined;
  /** Value of the rotation annotation that requested this key. */
  readonly rotatedFor?: string | undefined;
}

export type KeyReading =
  | KeyInUse
  | (KeyIdentity & { readonly kind: 'missing'; readonly secretName: string; readonly generate: boolean })
  | (KeyIdentity & { readonly kind: 'invalid'; readonly secretName: string; readonly problem: string });

export type SignerReading =
  | { readonly kind: 'missing' }
  | { readonly kind: 'foreign'; readonly organization: string }
  | { readonly kind: 'noSealingKey'; readonly problem?: string | undefined }
  | { readonly kind: 'ok'; readonly sealingKey: string };
