import { timestamp } from '../../base/timestamp.ts';
import type { RotationDecision } from './rotation.ts';

const MAX_NAMES = 3;

/**
 * Describes the progress of a CA rotation, or returns undefined if there is none.
 * @param subject the start of the sentence, such as "organization alpha gets a new certificate authority"
 */
export function rotationSentence(subject: string, decision: RotationDecision): string | undefined {
  if (decision.kind === 'rest') return undefined;
  if (decision.kind !== 'wait') return `${subject}: ${steps[decision.kind]}`;
  const { reason, phase, at } = decision;
  switch (reason.kind) {
    case 'untrusting':
      return `${subject}: waiting until the new CA is trusted by ${named(reason.who)}`;
    case 'tenants':
      return `${subject}: waiting until the new CA is trusted by ${named(reason.who)}, and going on without these tenants at ${timestamp(reason.until)}`;
    case 'holding':
      return `${subject}: the new CA is issuing certificates, and the old CA is still in use by ${named(reason.who)}`;
    case 'awaited':
      return `${subject}: waiting for confirmation from ${named(reason.who)}`;
    case 'time':
      return phase === 'spreading'
        ? `${subject}: the new CA is trusted throughout this cluster and starts issuing at ${timestamp(at!)}`
        : `${subject}: the old CA is no longer in use and stays trusted until ${timestamp(at!)}`;
  }
}

const steps: Record<Exclude<RotationDecision['kind'], 'rest' | 'wait'>, string> = {
  backdate: 'the CA certificate is not yet valid and is being re-signed with the same key',
  begin: 'creating the new CA',
  markTrusted: 'the new CA is trusted throughout this cluster',
  unmarkTrusted: 'the new CA is no longer trusted everywhere',
  switch: 'the new CA starts issuing certificates',
  markUnused: 'the old CA is no longer in use',
  unmarkUnused: 'a certificate from the old CA is in use again',
  finish: 'the old CA is no longer trusted',
};

export function named(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : '';
  return `${names.slice(0, MAX_NAMES).join(', ')}${more}`;
}
