import { MAX_KEYS, type TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import type { KeyInUse, KeyReading } from '../../domain/tessera/gather-keys.ts';
import { isRotatable, ROTATE_KEY_ANNOTATION } from '../../domain/tessera/key-names.ts';
import type { TesseraObservation } from './observation.ts';
import { payloadAccess } from './payloads.ts';

/**
 * Keys that rotation makes. Spec is the user's and is never written: an entry of `spec.keys` stands for the first key and for
 * all that rotation made of it since, each in an immutable Secret of its own. The newest is used as soon as every pod has it, the others decrypt.
 */

const isOk = (key: KeyReading): key is KeyInUse => key.kind === 'ok';

interface KeysByUse {
  /** Of each entry one, in the order of spec.keys: others may send to it, and the first is the default sender. */
  readonly current: readonly KeyInUse[];
  /** Those that decrypt only, the newest first. */
  readonly decrypting: readonly KeyInUse[];
}

/** The newest key of each entry is the current one. */
function byAge({ tessera, keys }: Pick<TesseraObservation, 'tessera' | 'keys'>): KeysByUse {
  const ok = keys.filter(isOk);
  const current = tessera.spec.keys.flatMap(({ name }) => ok.findLast((key) => key.lineage === name) ?? []);
  return { current, decrypting: ok.filter((key) => !current.includes(key)).reverse() };
}

/**
 * The keys that can be used. A new one decrypts only until every pod was made with it: one without it would call what is sent to it, or by it, a payload of
 * others. None of them need be Ready for that, since a pod serves only when it has all of its keys; so one that fails for another reason is not waited for.
 */
export function keysInUse({ tessera, keys, pods }: Pick<TesseraObservation, 'tessera' | 'keys' | 'pods'>): KeysByUse {
  // A pod of before this was written down has what was current then.
  const before = tessera.status?.keys?.filter(({ current }) => current).map(({ publicKey }) => publicKey);
  const held = pods.flatMap((pod) => {
    const has = payloadAccess(pod)?.keys ?? before;
    return has ? [new Set(has)] : [];
  });
  const ok = keys.filter(isOk);
  const everywhere = ok.filter(({ publicKey }) => held.every((has) => has.has(publicKey)));
  // Pods that have none of them are stopped before others start.
  const { current } = byAge({ tessera, keys: everywhere.length > 0 ? everywhere : ok });
  return { current, decrypting: ok.filter((key) => !current.includes(key)).reverse() };
}

/** All keys for the next start, the default sender first. The others keep their places whether they are in use or not, so that only another sender is a restart. */
export function keysAtStart(
  observation: Pick<TesseraObservation, 'tessera' | 'keys' | 'pods' | 'database'>,
): readonly KeyInUse[] {
  const { current, decrypting } = byAge(observation);
  const all = [...current, ...decrypting];
  // No other pod is ever beside that one.
  if (observation.database.kind === 'embedded') return all;
  const sender = keysInUse(observation).current.slice(0, 1);
  return [...sender, ...all.filter((key) => !sender.includes(key))];
}

export interface NewKey {
  readonly lineage: string;
  readonly generation: number;
  readonly why: string;
  /** The request that it answers. */
  readonly request?: string | undefined;
}

/** What the annotation asks for. */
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

/** The keys that are to be made now: asked for by annotation, or due by age. */
export function rotationsDue(observation: Pick<TesseraObservation, 'tessera' | 'keys'>, now: Date): NewKey[] {
  const { tessera, keys } = observation;
  const request = rotationRequest(tessera);
  const days = tessera.spec.keyRotation?.scheduleDays;
  const room = MAX_KEYS - keys.length;
  const due = tessera.spec.keys.filter(isRotatable).flatMap(({ name }): NewKey[] => {
    const own = keys.filter(({ lineage }) => lineage === name);
    const newest = own.at(-1);
    // Only what is whole is continued: a gap is a loss, and told as one.
    if (!newest || !own.every(isOk)) return [];
    const generation = newest.generation + 1;
    const asked = request?.keys.includes(name) && !own.some((key) => isOk(key) && key.rotatedFor === request.value);
    if (asked) return [{ lineage: name, generation, why: 'a rotation was requested', request: request!.value }];
    const made = newest.kind === 'ok' ? Date.parse(newest.createdAt ?? '') : Number.NaN;
    if (days === undefined || !(now.getTime() - made >= days * DAY_MS)) return [];
    return [{ lineage: name, generation, why: `the current key is older than ${days} days` }];
  });
  return due.slice(0, Math.max(0, room));
}

/** Seconds until the next key is due by age; undefined without a schedule. */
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
