import { attestationEnds } from '../../../domain/directory/attestations.ts';
import { attested, fail, lacking, type Verdict } from '../control.ts';
import type { Seen } from '../observations.ts';

/**
 * Evaluates the attestation of a control for an organization or the whole consortium. A missing or expired attestation
 * fails.
 * @param subject an organization, or '' for the consortium
 */
export function attestation(seen: Seen, control: string, subject: string, asks: string): Verdict {
  const { attestations = [] } = seen.consortium.declared.spec;
  const found = attestations.filter(
    (one) => one.control === control && (one.subject === subject || one.subject === ''),
  );
  const remedy = `Add an entry to spec.attestations of the Consortium with control ${control}${subject ? `, subject ${subject}` : ''}, url, sha256, by, date and expires.`;
  if (found.length === 0) return lacking('declarations', `no attestation ${asks}`, remedy);
  const ends = new Map(
    attestationEnds({ attestations }).map((one) => [`${one.control}/${one.subject}`, one.end] as const),
  );
  const endOf = (one: (typeof found)[number]) => ends.get(`${one.control}/${one.subject}`);
  const valid = found.filter((one) => {
    const end = endOf(one);
    return end !== undefined && end > seen.now && Date.parse(one.date) <= seen.now.getTime();
  });
  const shown = ({ by, date, expires, url, sha256 }: (typeof found)[number]) =>
    `attested by ${by} on ${date}, expires ${expires}: ${url} (SHA-256 ${sha256})`;
  const best = valid[0];
  if (best === undefined) return fail(`the attestation ${asks} is not valid today`, remedy, shown(found[0]!));
  return attested(`attested until ${best.expires} ${asks}`, shown(best));
}

/** Combines the evidence of a passing observation with the verdict of the attestation that covers the rest. */
export function seenAndAttested({ evidence, observedAt }: Verdict, said: Verdict): Verdict {
  return { ...said, evidence: [evidence, said.evidence].filter(Boolean).join('; '), observedAt };
}
