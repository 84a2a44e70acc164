import { attestationEnds } from '../../../domain/directory/attestations.ts';
import { attested, fail, failUnmetRequirement, type Verdict } from '../control.ts';
import type { Observations } from '../observations.ts';

/** @param subject an organization, or '' for the whole consortium */
export function attestation(observed: Observations, control: string, subject: string, claim: string): Verdict {
  const { attestations = [] } = observed.consortium.declared.spec;
  const found = attestations.filter(
    (one) => one.control === control && (one.subject === subject || one.subject === ''),
  );
  const remedy = `Add an entry to spec.attestations of the Consortium with control ${control}${subject ? `, subject ${subject}` : ''}, url, sha256, by, date and expires.`;
  if (found.length === 0) return failUnmetRequirement('declarations', `no attestation ${claim}`, remedy);
  const ends = new Map(
    attestationEnds({ attestations: found }).map((one) => [`${one.control}/${one.subject}`, one.end] as const),
  );
  const endOf = (one: (typeof found)[number]) => ends.get(`${one.control}/${one.subject}`);
  const valid = found.filter((one) => {
    const end = endOf(one);
    return end !== undefined && end > observed.now && Date.parse(one.date) <= observed.now.getTime();
  });
  const formatAttestation = ({ by, date, expires, url, sha256 }: (typeof found)[number]) =>
    `attested by ${by} on ${date}, expires ${expires}: ${url} (SHA-256 ${sha256})`;
  const best = valid[0];
  if (best === undefined)
    return fail(`the attestation ${claim} is not valid today`, remedy, formatAttestation(found[0]!));
  return attested(`attested until ${best.expires} ${claim}`, formatAttestation(best));
}

/** For a control that is partly observed and partly attested. The attestation decides the verdict. */
export function observedAndAttested({ evidence, observedAt }: Verdict, attestationVerdict: Verdict): Verdict {
  return {
    ...attestationVerdict,
    evidence: [evidence, attestationVerdict.evidence].filter(Boolean).join('; '),
    observedAt,
  };
}
