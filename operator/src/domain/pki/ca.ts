import { GROUP } from '@quorum-operator/common/base/names.ts';
import { type Ca, checkCa } from '@quorum-operator/common/formats/x509.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { timestamp } from '../../base/timestamp.ts';
import { backdated, needsBackdating } from './backdate.ts';
import { certificatesOf, inspect } from './inspect.ts';
import { secretData, secretText, tlsPair } from './secrets.ts';

/** Annotation on a CA's Secret. Any new value requests a rotation. */
export const ROTATE_ANNOTATION = `${GROUP}/rotate`;
/** The value of the last rotation request that was handled. */
const ROTATED_ANNOTATION = `${GROUP}/rotated`;
/** Time since which everything in this cluster trusts the new CA, RFC 3339. */
const TRUSTED_ANNOTATION = `${GROUP}/trusted-since`;
/** Time since which no certificate of the old CA is in use, RFC 3339. */
const UNUSED_ANNOTATION = `${GROUP}/unused-since`;

/** Secret keys used during a rotation. `tls.crt` and `tls.key` always hold the issuing CA. */
const NEXT_CERTIFICATE = 'next.crt';
const NEXT_KEY = 'next.key';
const PREVIOUS_CERTIFICATE = 'previous.crt';

/** Progress of a CA rotation, read from the CA's Secret. Contains certificates and no private key. */
export interface CaState {
  /** Resource version of the Secret, for optimistic concurrency. */
  readonly version?: string | undefined;
  /** PEM of the issuing CA. */
  readonly current: string;
  /** PEM of the CA that will issue once it is trusted everywhere. */
  readonly next?: string | undefined;
  /** PEM of the former CA, which stays trusted until none of its certificates is in use. */
  readonly previous?: string | undefined;
  readonly trustedSince?: Date | undefined;
  readonly unusedSince?: Date | undefined;
  /** The user's rotation request. `handled` is the last one that was acted on. */
  readonly request?: string | undefined;
  readonly handled?: string | undefined;
}

export interface IssuingCa extends Ca {
  /** PEM of all trusted CAs, with the issuing CA first. Defaults to the issuing CA alone. */
  readonly bundle?: string | undefined;
}

/**
 * @returns undefined if `tls.crt` or `tls.key` is missing
 * @throws Error if the content is unusable; the message quotes no key
 */
export function caState(secret: Secret): CaState | undefined {
  const pair = tlsPair(secret);
  if (!pair) return undefined;
  checkCa(pair);
  const [next, nextKey] = [secretText(secret, NEXT_CERTIFICATE), secretText(secret, NEXT_KEY)];
  if (next !== undefined || nextKey !== undefined) {
    try {
      checkCa({ certificatePem: next ?? '', keyPem: nextKey ?? '' });
    } catch {
      throw new Error(`${NEXT_CERTIFICATE} and ${NEXT_KEY} do not match. Remove both to restart the rotation`);
    }
  }
  const { annotations = {} } = secret.metadata;
  return {
    version: secret.metadata.resourceVersion,
    current: pair.certificatePem,
    next,
    previous: secretText(secret, PREVIOUS_CERTIFICATE),
    trustedSince: time(annotations[TRUSTED_ANNOTATION]),
    unusedSince: time(annotations[UNUSED_ANNOTATION]),
    request: annotations[ROTATE_ANNOTATION] || undefined,
    handled: annotations[ROTATED_ANNOTATION],
  };
}

/** The issuing CA comes first. */
export function trustBundle(state: Pick<CaState, 'current' | 'next' | 'previous'>): string {
  return bundle([state.current, state.next ?? '', state.previous ?? '']);
}

/** Oldest first, so that the order does not change when the new CA starts issuing. */
export function stableTrustBundle(state: Pick<CaState, 'current' | 'next' | 'previous'>): string {
  const all = certificatesOf(trustBundle(state));
  // A single certificate needs no parsing.
  if (all.length < 2) return all.join('');
  const validFrom = (pem: string) => inspect(pem).notBefore.getTime();
  return all.sort((a, b) => validFrom(a) - validFrom(b) || (a < b ? -1 : 1)).join('');
}

/** Concatenates PEM texts in order, without duplicate certificates. */
export function bundle(pems: readonly string[]): string {
  return [...new Set(pems.flatMap(certificatesOf))].join('');
}

export function issuingCa(secret: Secret | undefined): IssuingCa | undefined {
  const pair = tlsPair(secret);
  if (!pair) return undefined;
  const [next, previous] = [NEXT_CERTIFICATE, PREVIOUS_CERTIFICATE].map((key) => secretText(secret, key));
  return { ...pair, bundle: trustBundle({ current: pair.certificatePem, next, previous }) };
}

/** One atomic step of a rotation, applied to the CA's Secret as a JSON merge patch. */
export type CaChange =
  | { readonly kind: 'begin'; readonly ca: Ca }
  | { readonly kind: 'backdate'; readonly at: Date }
  | { readonly kind: 'markTrusted'; readonly at: Date | undefined }
  | { readonly kind: 'switch' }
  | { readonly kind: 'markUnused'; readonly at: Date | undefined }
  | { readonly kind: 'finish' };

/** Builds the patch for a step. It includes the resource version, so that one of two concurrent writers fails. */
export function caPatch(secret: Secret, change: CaChange): object {
  const { resourceVersion, annotations = {} } = secret.metadata;
  const patch = (values: { [name: string]: string | null }, data?: Record<string, string | null | undefined>) => ({
    metadata: { resourceVersion, annotations: values },
    ...(data ? { data } : {}),
  });
  switch (change.kind) {
    case 'begin': {
      const { certificatePem, keyPem } = change.ca;
      const request = annotations[ROTATE_ANNOTATION];
      return patch(
        request ? { [ROTATED_ANNOTATION]: request } : {},
        secretData({ [NEXT_CERTIFICATE]: certificatePem, [NEXT_KEY]: keyPem }),
      );
    }
    case 'backdate':
      return patch({ [TRUSTED_ANNOTATION]: null }, secretData(backdatedCertificates(secret, change.at)));
    case 'markTrusted':
      return patch({ [TRUSTED_ANNOTATION]: change.at ? timestamp(change.at) : null });
    case 'switch':
      // The old key is dropped in the same write. Verifying what it signed needs only its certificate.
      return patch(
        { [TRUSTED_ANNOTATION]: null },
        {
          'tls.crt': secret.data?.[NEXT_CERTIFICATE],
          'tls.key': secret.data?.[NEXT_KEY],
          [PREVIOUS_CERTIFICATE]: secret.data?.['tls.crt'],
          [NEXT_CERTIFICATE]: null,
          [NEXT_KEY]: null,
        },
      );
    case 'markUnused':
      return patch({ [UNUSED_ANNOTATION]: change.at ? timestamp(change.at) : null });
    case 'finish':
      return patch({ [UNUSED_ANNOTATION]: null }, { [PREVIOUS_CERTIFICATE]: null });
  }
}

function backdatedCertificates(secret: Secret, now: Date): Record<string, string> {
  const pairs = [
    ['tls.crt', 'tls.key'],
    [NEXT_CERTIFICATE, NEXT_KEY],
  ] as const;
  return Object.fromEntries(
    pairs.flatMap(([certificate, key]) => {
      const [certificatePem, keyPem] = [secretText(secret, certificate), secretText(secret, key)];
      if (!certificatePem || !keyPem || !needsBackdating(certificatePem, now)) return [];
      return [[certificate, backdated({ certificatePem, keyPem }, now)]];
    }),
  );
}

function time(text: string | undefined): Date | undefined {
  const value = text === undefined ? Number.NaN : Date.parse(text);
  return Number.isNaN(value) ? undefined : new Date(value);
}
