/** Names, labels and annotations of Tessera keys and their rotated generations. */
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';

/** Any new value asks for new keys; `<key>@<anything>` for one of that key alone. */
export const ROTATE_KEY_ANNOTATION = `${GROUP}/rotate-key`;

/** On a key's Secret: the value for which it was made. */
export const ROTATED_FOR_ANNOTATION = `${GROUP}/rotated-for`;

/** On a key's Secret: the entry of spec.keys that it belongs to. */
export const KEY_LABEL = `${GROUP}/tessera-key`;

type SpecKey = TesseraNode['spec']['keys'][number];

/** `name` for the first key, then `name-g2` and so on; the schema keeps such names from spec.keys. */
export function generationName(name: string, generation: number): string {
  return generation === 1 ? name : `${name}-g${generation}`;
}

/** Which key of an entry a name stands for. */
export function generationOf(name: string): { readonly lineage: string; readonly generation: number } {
  const match = /^(.+)-g([1-9][0-9]*)$/.exec(name);
  return match ? { lineage: match[1]!, generation: Number(match[2]) } : { lineage: name, generation: 1 };
}

/** Name of the Secret of the first key; those that rotation makes add their suffix. */
export function baseSecretName(tessera: string, { name, secretRef, hsmSealed }: SpecKey): string | undefined {
  if (hsmSealed) return hsmSealed.secretRef?.name ?? `${tessera}-${name}-sealed`;
  return secretRef?.name;
}

/** Whether the operator can make the next key of an entry: a vault's and a user's own Secret are filled by others. */
export function isRotatable({ hsmSealed, secretRef }: SpecKey): boolean {
  return hsmSealed !== undefined || secretRef?.generate === true;
}
