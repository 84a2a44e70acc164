import { parseDuration } from '@quorum-operator/common/base/duration.ts';
import { GROUP } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';

/**
 * Annotation on a QuorumNode, TesseraNode or HsmSigner: the lifetime of its hot-reloaded certificates, such as `24h`.
 * It does not apply to certificates that are read only at startup, because each renewal of those restarts the pod.
 */
export const LIFETIME_ANNOTATION = `${GROUP}/certificate-life`;

const DEFAULT_DAYS = 90;

const DAY_SECONDS = 86_400;
/** A shorter certificate would expire before the kubelet has synced its successor into each pod. */
const SHORTEST_SECONDS = 300;
const LONGEST_SECONDS = 365 * DAY_SECONDS;

export type RequestedLifetime =
  | { readonly kind: 'default' }
  | { readonly kind: 'days'; readonly days: number }
  | { readonly kind: 'invalid'; readonly message: string };

export function requestedLifetime(owner: Pick<KubeObject, 'metadata'> | undefined): RequestedLifetime {
  const text = owner?.metadata.annotations?.[LIFETIME_ANNOTATION];
  if (text === undefined || text === '') return { kind: 'default' };
  const seconds = parseDuration(text) ?? 0;
  if (seconds >= SHORTEST_SECONDS && seconds <= LONGEST_SECONDS) return { kind: 'days', days: seconds / DAY_SECONDS };
  const message = `annotation ${LIFETIME_ANNOTATION} is ${JSON.stringify(text.slice(0, 32))}. Set a lifetime from 5m to 365d, such as 24h or 30d. Until then, certificates are valid for ${DEFAULT_DAYS} days`;
  return { kind: 'invalid', message };
}

export function lifetimeDays({
  days,
  owner,
}: {
  readonly days?: number | undefined;
  readonly owner?: KubeObject | undefined;
}): number {
  if (days !== undefined) return days;
  const requested = requestedLifetime(owner);
  return requested.kind === 'days' ? requested.days : DEFAULT_DAYS;
}
