import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';

/**
 * On a QuorumNode, TesseraNode or HsmSigner: life of those of its certificates that are read again while their process runs, such as `24h`. A
 * process that reads its certificate at its start only is restarted for each, so those keep their life.
 */
export const LIFE_ANNOTATION = `${GROUP}/certificate-life`;

/** Life of a leaf in days where nobody says otherwise. */
const DEFAULT_DAYS = 90;

const DAY_SECONDS = 86_400;
const UNITS: Readonly<Record<string, number>> = { m: 60, h: 3_600, d: DAY_SECONDS };
/** Shorter ones would end before the kubelet has brought the next into each pod. */
const SHORTEST_SECONDS = 300;
const LONGEST_SECONDS = 365 * DAY_SECONDS;

export type AskedLife =
  | { readonly kind: 'default' }
  | { readonly kind: 'days'; readonly days: number }
  /** `message` says what is wrong with the annotation. */
  | { readonly kind: 'invalid'; readonly message: string };

/** The life that the owner of certificates asks for by annotation. */
export function askedLife(owner: Pick<KubeObject, 'metadata'> | undefined): AskedLife {
  const text = owner?.metadata.annotations?.[LIFE_ANNOTATION];
  if (text === undefined || text === '') return { kind: 'default' };
  const match = /^([0-9]{1,6})([mhd])$/.exec(text);
  const seconds = match ? Number(match[1]) * UNITS[match[2]!]! : Number.NaN;
  if (seconds >= SHORTEST_SECONDS && seconds <= LONGEST_SECONDS) return { kind: 'days', days: seconds / DAY_SECONDS };
  const message = `annotation ${LIFE_ANNOTATION} is ${JSON.stringify(text.slice(0, 32))}. Set a lifetime from 5m to 365d, such as 24h or 30d. Until then, certificates are valid for ${DEFAULT_DAYS} days`;
  return { kind: 'invalid', message };
}

/** Life in days of a certificate that is to be issued: what the request fixes, else what its owner asks for, else that of always. */
export function lifeOf({
  days,
  owner,
}: {
  readonly days?: number | undefined;
  readonly owner?: KubeObject | undefined;
}): number {
  if (days !== undefined) return days;
  const asked = askedLife(owner);
  return asked.kind === 'days' ? asked.days : DEFAULT_DAYS;
}
