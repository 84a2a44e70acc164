import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { DomainCondition } from '../reasons/consortium.ts';
import { reasons } from '../reasons/consortium.ts';

/** Warning period before an attestation or document expires, to leave time for a new review and signature. */
const WARNING_MS = 30 * 86_400_000;
const DAY_MS = 86_400_000;
const MAX_NAMED = 4;

export const ATTESTATIONS = 'AttestationsCurrent';

export interface AttestationEnd {
  /** ID of the control that depends on it. */
  readonly control: string;
  /** An organization or a document key. Empty if it covers the whole consortium. */
  readonly subject: string;
  /** First instant at which it is invalid: the end of its last day, in UTC. */
  readonly end: Date;
}

type Attesting = Pick<Partial<Consortium['spec']>, 'attestations' | 'documents'>;

export function attestationEnds({ attestations = [], documents = {} }: Attesting): AttestationEnd[] {
  const dated = [
    ...attestations.map(({ control, subject = '', expires }) => ({ control, subject, expires })),
    ...Object.entries(documents).map(([subject, document]) => ({
      control: 'consortium.documents',
      subject,
      expires: document?.expires,
    })),
  ];
  return dated.flatMap(({ control, subject, expires }) => {
    const end = new Date(Date.parse(`${expires}T00:00:00Z`) + DAY_MS);
    return Number.isNaN(end.getTime()) ? [] : [{ control, subject, end }];
  });
}

/** Returns undefined without attestations, which the checklist reports per control. */
export function attestationsCurrent({ spec }: Consortium, now: Date): DomainCondition | undefined {
  const all = attestationEnds(spec).sort((a, b) => a.end.getTime() - b.end.getTime());
  if (all.length === 0) return undefined;
  const expired = all.filter(({ end }) => end <= now);
  const ending = all.filter(({ end }) => end > now && end.getTime() - now.getTime() <= WARNING_MS);
  if (expired.length > 0) {
    const message = `Expired attestations: ${list(expired)}. A control fails until its attestation is renewed.`;
    return { type: ATTESTATIONS, status: 'False', reason: reasons.AttestationExpired, message };
  }
  if (ending.length > 0) {
    const message = `Attestations that expire soon: ${list(ending)}. A control fails if its attestation is not renewed by the last day.`;
    return { type: ATTESTATIONS, status: 'True', reason: reasons.AttestationEnding, message };
  }
  const message = `All attestations are current (${all.length} in total). The first to expire is ${list(all.slice(0, 1))}.`;
  return { type: ATTESTATIONS, status: 'True', reason: reasons.AttestationsCurrent, message };
}

/** Returns the next time at which the condition changes without a spec change. */
export function attestationsDue({ spec }: Consortium, now: Date): Date | undefined {
  const times = attestationEnds(spec)
    .flatMap(({ end }) => [end.getTime() - WARNING_MS, end.getTime()])
    .filter((time) => time > now.getTime());
  return times.length === 0 ? undefined : new Date(Math.min(...times));
}

function list(ends: readonly AttestationEnd[]): string {
  const named = ends.slice(0, MAX_NAMED).map(({ control, subject, end }) => {
    const lastDay = new Date(end.getTime() - DAY_MS).toISOString().slice(0, 10);
    return `${control}${subject === '' ? '' : ` of ${subject}`} (last day ${lastDay})`;
  });
  return `${named.join(', ')}${ends.length > MAX_NAMED ? ` and ${ends.length - MAX_NAMED} more` : ''}`;
}
