import { createCa } from '@quorum-operator/common/formats/x509.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { timestamp } from '../../base/timestamp.ts';
import { type CaChange, caPatch } from './ca.ts';
import type { RotationDecision } from './rotation.ts';

export const CA_DAYS = 3650;

/**
 * Performs one step of a CA rotation as a single write to the CA's Secret, guarded by its resource version.
 * @returns the updated Secret, or undefined if there was nothing to do or another process wrote first
 */
export async function takeRotationStep(
  deps: { readonly client: Pick<KubeClient, 'patch'>; now(): Date },
  secret: Secret,
  decision: RotationDecision,
  commonName: string,
): Promise<Secret | undefined> {
  const change = await changeOf(decision, commonName, deps.now());
  if (!change) return undefined;
  try {
    return await deps.client.patch(SECRETS, keyOf(secret), caPatch(secret, change));
  } catch (error) {
    if (error instanceof KubeApiError && error.isConflict) return undefined;
    throw error;
  }
}

async function changeOf(decision: RotationDecision, commonName: string, now: Date): Promise<CaChange | undefined> {
  switch (decision.kind) {
    case 'begin': {
      const ca = await createCa({ commonName, unit: unitOf(now), now, days: CA_DAYS });
      return { kind: 'begin', ca };
    }
    case 'backdate':
      return { kind: 'backdate', at: now };
    case 'markTrusted':
    case 'unmarkTrusted':
      return { kind: 'markTrusted', at: decision.kind === 'markTrusted' ? now : undefined };
    case 'markUnused':
    case 'unmarkUnused':
      return { kind: 'markUnused', at: decision.kind === 'markUnused' ? now : undefined };
    case 'switch':
    case 'finish':
      return { kind: decision.kind };
    default:
      return undefined;
  }
}

/** Gives each new CA a distinct subject, because some verifiers look up an issuer by name first. */
function unitOf(now: Date): string {
  return `since ${timestamp(now)}`;
}
