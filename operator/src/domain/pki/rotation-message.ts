import type { RotationDecision } from './rotation.ts';

const MAX_NAMES = 3;

/**
 * Describes the progress of a CA rotation, or returns undefined if there is none.
 * @param what the start of the sentence, such as "organization alpha gets a new certificate authority"
 */
export function rotationSentence(what: string, decision: RotationDecision): string | undefined {
  if (decision.kind === 'rest') return undefined;
  if (decision.kind !== 'wait') return `${what}: ${steps[decision.kind]}`;
  const { reason, phase, at } = decision;
  switch (reason.kind) {
    case 'untrusting':
      return `${what}: waiting until the new CA is trusted by ${named(reason.who)}`;
    case 'holding':
      return `${what}: the new CA is issuing certificates, and the old CA is still in use by ${named(reason.who)}`;
    case 'awaited':
      return `${what}: waiting for confirmation from ${named(reason.who)}`;
    case 'time':
      return phase === 'spreading'
        ? `${what}: the new CA is trusted throughout this cluster and starts issuing at ${seconds(at!)}`
        : `${what}: the old CA is no longer in use and stays trusted until ${seconds(at!)}`;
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

export function named(who: readonly string[]): string {
  const more = who.length > MAX_NAMES ? ` and ${who.length - MAX_NAMES} more` : '';
  return `${who.slice(0, MAX_NAMES).join(', ')}${more}`;
}

function seconds(at: Date): string {
  return `${at.toISOString().slice(0, 19)}Z`;
}
