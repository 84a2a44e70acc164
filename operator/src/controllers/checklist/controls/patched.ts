import { fail, lacking, listed, read, type Verdict } from '../control.ts';
import type { NodeSeen, Seen } from '../observations.ts';
import { findRelease, isCurrent, isStandIn } from '../patched.ts';
import { attestation } from './attestations.ts';
import { LOOK_AT_POD } from './processes.ts';

/** What geth says it is, against the table of releases; past its support only an attestation helps, and never for good. */
export function patched(control: string, node: NodeSeen, seen: Seen): Verdict {
  const status = read(node.status, 'the version of geth', LOOK_AT_POD);
  if (!status.known) return status.verdict;
  const version = status.value.clientVersion;
  if (version === undefined) return fail('geth does not say its version', LOOK_AT_POD, '', status.at);
  if (isStandIn(version)) {
    const remedy = 'Run GoQuorum: write spec.image of the QuorumNode.';
    return lacking('client', 'a stand-in runs in the place of GoQuorum', remedy, version, status.at);
  }
  const release = findRelease(version);
  if (release === undefined) {
    return fail(
      'the version is none that this operator knows',
      'Run a release of the table in docs/checklist.md.',
      version,
      status.at,
    );
  }
  const known = release.vulnerabilities.map(({ id, until }) => `${id} (${until})`);
  const evidence = `${version}; ${release.version}, supported until ${release.supportedUntil ?? 'it was replaced'}; known: ${listed(known) || 'none'}`;
  if (!isCurrent(release)) {
    return fail('a newer release is there', 'Roll out the newest release of the table.', evidence, status.at);
  }
  if (Date.parse(release.supportedUntil ?? '') > seen.now.getTime()) {
    return { verdict: 'Pass', reason: 'the newest supported release runs', evidence, observedAt: status.at };
  }
  const verdict = attestation(
    seen,
    control,
    node.organization,
    'that the unsupported release was looked through against the table of vulnerabilities',
  );
  return {
    ...verdict,
    evidence: `${evidence}${verdict.evidence ? `; ${verdict.evidence}` : ''}`,
    observedAt: status.at,
  };
}
