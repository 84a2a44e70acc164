import type { RotationDecision } from './rotation.ts';

/** How many of those that are waited for a message names. */
const NAMED = 3;

/**
 * What people are told of an authority that is being replaced; undefined while none is.
 * @param what the first words: "organization alpha gets a new certificate authority"
 */
export function rotationSentence(what: string, decision: RotationDecision): string | undefined {
  if (decision.kind === 'rest') return undefined;
  if (decision.kind !== 'wait') return `${what}: ${steps[decision.kind]}`;
  const { reason, phase, at } = decision;
  switch (reason.kind) {
    case 'untrusting':
      return `${what}: waiting until it is trusted by ${named(reason.who)}`;
    case 'holding':
      return `${what}: it issues now; waiting until nothing of the old one is in use: ${named(reason.who)}`;
    case 'awaited':
      return `${what}: waiting for the word of ${named(reason.who)}`;
    case 'time':
      return phase === 'spreading'
        ? `${what}: everybody here trusts it; it issues from ${seconds(at!)} on`
        : `${what}: nothing of the old one is in use; it is trusted until ${seconds(at!)}`;
  }
}

const steps: Record<Exclude<RotationDecision['kind'], 'rest' | 'wait'>, string> = {
  backdate: 'its certificate is not yet valid and is being signed again with the same key',
  begin: 'it is being made',
  markTrusted: 'everybody here trusts it',
  unmarkTrusted: 'somebody lost it again',
  switch: 'it begins to issue',
  markUnused: 'nothing of the old one is in use',
  unmarkUnused: 'a certificate of the old one came back',
  finish: 'the old one is trusted no more',
};

/** The first few of a list, and how many more there are. */
export function named(who: readonly string[]): string {
  const more = who.length > NAMED ? ` and ${who.length - NAMED} more` : '';
  return `${who.slice(0, NAMED).join(', ')}${more}`;
}

function seconds(at: Date): string {
  return `${at.toISOString().slice(0, 19)}Z`;
}
