import { MAX_KEYS, type TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { KeyInUse, KeyReading } from '../../domain/tessera/gather-keys.ts';
import { isRotatable, ROTATE_KEY_ANNOTATION } from '../../domain/tessera/key-names.ts';
import type { TesseraObservation } from './observation.ts';
import { payloadAccess } from './payloads.ts';

/**
 * Key rotation. The operator never writes the spec, so an entry of `spec.keys` stands for a lineage: the first key and
 * every later generation, each in its own immutable Secret. The newest key is used once every pod has it, and older
 * keys only decrypt.
 */

const isOk = (key: KeyReading): key is KeyInUse => key.kind === 'ok';

interface KeysByUse {
  /** One key per entry of `spec.keys`, in order. Peers may send to these, and the first is the default sender. */
  readonly current: readonly KeyInUse[];
  /** Decrypt-only keys, newest first. */
  readonly decrypting: readonly KeyInUse[];
}

/** Splits the keys so that the newest of each entry is current. */
function byAge({ tessera, keys }: Pick<TesseraObservation, 'tessera' | 'keys'>): KeysByUse {
  const ok = keys.filter(isOk);
  const current = tessera.spec.keys.flatMap(({ name }) => ok.findLast((key) => key.lineage === name) ?? []);
  return { current, decrypting: ok.filter((key) => !current.includes(key)).reverse() };
}

/**
 * Splits the keys into current and decrypt-only. A new key becomes current only once every pod was created with it,
 * because a pod without the key would treat its payloads as belonging to other parties. The pods need not be Ready,
 * since a pod serves only with all its keys. So a pod that fails for another reason causes no delay.
 */
export function keysInUse({ tessera, keys, pods }: Pick<TesseraObservation, 'tessera' | 'keys' | 'pods'>): KeysByUse {
  const held = pods.flatMap((pod) => {
    const has = payloadAccess(pod)?.keys;
    return has ? [new Set(has)] : [];
  });
  const ok = keys.filter(isOk);
  const everywhere = ok.filter(({ publicKey }) => held.every((has) => has.has(publicKey)));
  // If no key is on every pod, the old pods are stopped before new ones start.
  const { current } = byAge({ tessera, keys: everywhere.length > 0 ? everywhere : ok });
  return { current, decrypting: ok.filter((key) => !current.includes(key)).reverse() };
}

/**
 * Returns all keys for the next start, with the default sender first. The order of the others does not depend on
 * whether they are current, so only a change of sender causes a restart.
 */
export function keysAtStart(
  observation: Pick<TesseraObservation, 'tessera' | 'keys' | 'pods' | 'database'>,
): readonly KeyInUse[] {
  const { current, decrypting } = byAge(observation);
  const all = [...current, ...decrypting];
  // With an embedded database, two pods never run side by side.
  if (observation.database.kind === 'embedded') return all;
  const sender = keysInUse(observation).current.slice(0, 1);
  return [...sender, ...all.filter((key) => !sender.includes(key))];
}

export interface NewKey {
  readonly lineage: string;
  readonly generation: number;
  readonly why: string;
  /** Value of the rotation annotation that requested this key. */
  readonly request?: string | undefined;
}

/** Parses the rotation annotation: `<value>` for all keys, or `<key>@<value>` for one. */
export function rotationRequest({
  metadata,
  spec,
}: TesseraNode): { readonly value: string; readonly keys: readonly string[] } | undefined {
  const value = metadata.annotations?.[ROTATE_KEY_ANNOTATION];
  if (!value) return undefined;
  const at = value.indexOf('@');
  return { value, keys: at > 0 ? [value.slice(0, at)] : spec.keys.map(({ name }) => name) };
}

const DAY_MS = 86_400_000;

export function rotationsDue(observation: Pick<TesseraObservation, 'tessera' | 'keys'>, now: Date): NewKey[] {
  const { tessera, keys } = observation;
  const request = rotationRequest(tessera);
  const days = tessera.spec.keyRotation?.scheduleDays;
  const room = MAX_KEYS - keys.length;
  const due = tessera.spec.keys.filter(isRotatable).flatMap(({ name }): NewKey[] => {
    const own = keys.filter(({ lineage }) => lineage === name);
    const newest = own.at(-1);
    // Do not rotate a lineage with a gap. The gap is reported as a lost key.
    if (!newest || !own.every(isOk)) return [];
    const generation = newest.generation + 1;
    const requested = request?.keys.includes(name) && !own.some((key) => isOk(key) && key.rotatedFor === request.value);
    if (requested) return [{ lineage: name, generation, why: 'a rotation was requested', request: request!.value }];
    const createdAtMs = newest.kind === 'ok' ? Date.parse(newest.createdAt ?? '') : Number.NaN;
    if (days === undefined || !(now.getTime() - createdAtMs >= days * DAY_MS)) return [];
    return [{ lineage: name, generation, why: `the current key is older than ${days} days` }];
  });
  return due.slice(0, Math.max(0, room));
}

export function secondsUntilRotation(
  observation: Pick<TesseraObservation, 'tessera' | 'keys'>,
  now: Date,
): number | undefined {
  const days = observation.tessera.spec.keyRotation?.scheduleDays;
  if (days === undefined) return undefined;
  const ends = byAge(observation).current.flatMap(({ source, createdAt }) =>
    source === 'vault' || !createdAt ? [] : [Date.parse(createdAt) + days * DAY_MS],
  );
  if (ends.length === 0) return undefined;
  return Math.max(60, Math.ceil((Math.min(...ends) - now.getTime()) / 1000));
}
