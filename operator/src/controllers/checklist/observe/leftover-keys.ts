import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import type { ConfigMap, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { generationOf, KEY_LABEL } from '../../../domain/tessera/key-names.ts';
import { publicKeyOf } from '../../../domain/tessera/keys.ts';
import type { Declared, KeyObservation } from '../observations.ts';
import type { Readings } from './readings.ts';

/** Minimum interval between listings of all Secrets in a namespace: once per round, however often pods change. */
const INTERVAL_SECONDS = 15;

/** 32 bytes in base64. */
const KEY = /(?<![A-Za-z0-9+/])[A-Za-z0-9+/]{43}=(?!=)/g;

/**
 * Finds Secrets and ConfigMaps with a plaintext Tessera private key that `spec.keys` now keeps elsewhere or no longer
 * lists. Searches the whole namespace, and returns only object names.
 * @param keys the keys that the Tessera should serve
 */
export function observeLeftoverKeys(
  { client }: Pick<ReadDeps, 'client'>,
  readings: Readings,
  tessera: Declared<TesseraNode>,
  keys: Reading<readonly KeyObservation[]>,
): Promise<Reading<readonly string[]>> {
  const { name, namespace = '' } = tessera.metadata;
  return readings.readCached(`left keys ${namespace}/${name}`, INTERVAL_SECONDS, async () => {
    if ('error' in keys) throw new Error(keys.error);
    const lists = await Promise.all([
      client.listAll(SECRETS, { namespace }),
      client.listAll(CONFIGMAPS, { namespace }),
    ]);
    return lists.flatMap(({ items }) =>
      items
        .filter((one) => holdsLeftoverKey(one, tessera, keys.value))
        .map(({ kind, metadata }) => `${kind} ${metadata.name}`),
    );
  });
}

export function holdsLeftoverKey(
  object: Secret | ConfigMap,
  { metadata, spec }: Declared<TesseraNode>,
  keys: readonly KeyObservation[],
): boolean {
  const plain = new Set(spec.keys.flatMap((key) => (key.secretRef ? [key.name] : [])));
  const isNotPlain = (lineage: string) => !plain.has(lineage);
  const known = new Set(
    keys.flatMap(({ name, publicKey }) =>
      isNotPlain(generationOf(name).lineage) && publicKey !== undefined ? [publicKey] : [],
    ),
  );
  const lineage = object.metadata.labels?.[KEY_LABEL];
  const isOwn = object.metadata.labels?.[labels.instance] === metadata.name && lineage !== undefined;
  const found = new Set(textsOf(object).flatMap((text) => text.match(KEY) ?? []));
  return [...found].some((one) => {
    const publicKey = publicKeyOf(one);
    // A key that is no longer listed is recognized by the public key stored next to it.
    return known.has(publicKey) || (isOwn && isNotPlain(lineage) && found.has(publicKey));
  });
}

/** Also decodes each value as a UTF-16 key file. kubectl puts such a file in a ConfigMap's `binaryData`. */
function textsOf(object: Secret | ConfigMap): string[] {
  const decode = (values: Record<string, string> | undefined, encoding: BufferEncoding): Buffer[] =>
    Object.values(values ?? {}).map((value) => Buffer.from(value, encoding));
  const files =
    object.kind === 'Secret'
      ? decode(object.data, 'base64')
      : [...decode(object.data, 'utf8'), ...decode(object.binaryData, 'base64')];
  return files.flatMap((file) => [file.toString('latin1'), ...(file.includes(0) ? [decodeTrimmed(file)] : [])]);
}
