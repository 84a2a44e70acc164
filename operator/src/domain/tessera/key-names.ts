import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';

/** Any new value rotates all keys. `<key>@<value>` rotates only that key. */
export const ROTATE_KEY_ANNOTATION = `${GROUP}/rotate-key`;

/** Key Secret annotation with the rotation request that created the key. */
export const ROTATED_FOR_ANNOTATION = `${GROUP}/rotated-for`;

/** Key Secret label with the name of its entry in `spec.keys`. */
export const KEY_LABEL = `${GROUP}/tessera-key`;

type SpecKey = TesseraNode['spec']['keys'][number];

/** Returns `name` for the first key, then `name-g2` and so on. The schema rejects such suffixes in `spec.keys`. */
export function generationName(name: string, generation: number): string {
  return generation === 1 ? name : `${name}-g${generation}`;
}

/** Inverse of `generationName`. */
export function generationOf(name: string): { readonly lineage: string; readonly generation: number } {
  const match = /^(.+)-g([1-9][0-9]*)$/.exec(name);
  return match ? { lineage: match[1]!, generation: Number(match[2]) } : { lineage: name, generation: 1 };
}

/** Returns the Secret name of an entry's first key. Rotated keys append their generation suffix. */
export function baseSecretName(tessera: string, { name, secretRef, hsmSealed }: SpecKey): string | undefined {
  if (hsmSealed) return hsmSealed.secretRef?.name ?? `${tessera}-${name}-sealed`;
  return secretRef?.name;
}

/** The operator cannot generate the next key for a vault or a user-supplied Secret. */
export function isRotatable({ hsmSealed, secretRef }: SpecKey): boolean {
  return hsmSealed !== undefined || secretRef?.generate === true;
}
