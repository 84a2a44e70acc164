/** One release of GoQuorum, and what is known about it. */
export interface Release {
  readonly version: string;
  /** Of go-ethereum that it is made from. */
  readonly base: string;
  /** Last day of support, YYYY-MM-DD; absent where a newer release took its place. */
  readonly supportedUntil?: string;
  readonly vulnerabilities: readonly Vulnerability[];
}

export interface Vulnerability {
  /** CVE, or a name of ours for what has none. */
  readonly id: string;
  /** The risk and its mitigation. Keep it short: all of them and an attestation share the 1,000 characters of a row's evidence. */
  readonly until: string;
}

const sinceBase = [
  { id: 'CVE-2022-23328', until: 'a sender can fill the pool; gateways limit senders, and peers are members' },
  { id: 'CVE-2022-29177', until: 'a peer can crash geth at high verbosity; peers are members, default verbosity is 3' },
  { id: 'CVE-2023-40591', until: 'pings can exhaust memory; peers are members' },
  { id: 'CVE-2024-32972', until: 'header requests can exhaust memory; peers are members' },
  {
    id: 'CVE-2021-39137',
    until: 'a crafted call can split consensus; attest whether 24.4.1 has the fix',
  },
  {
    id: 'payload-in-input',
    until: 'a private payload in input is sent unencrypted; the gateway prevents that',
  },
] as const;

/** Releases that may run, the newest first. Checked when a release of this operator is made. */
export const RELEASES: readonly Release[] = [
  { version: '24.4.1', base: '1.10.3', supportedUntil: '2026-06-30', vulnerabilities: sinceBase },
  { version: '24.4.0', base: '1.10.3', vulnerabilities: sinceBase },
  { version: '23.4.0', base: '1.10.3', vulnerabilities: sinceBase },
];

/** The release in a client version such as `Geth/v1.10.3-stable-…(quorum-v24.4.1)/linux-amd64/go1.19`. */
export function findRelease(clientVersion: string): Release | undefined {
  // the last one: what stands before is the node's own name (--identity)
  const version = [...clientVersion.matchAll(/quorum-v(\d+\.\d+\.\d+)/gi)].at(-1)?.[1];
  return RELEASES.find((release) => release.version === version);
}

/** Whether a client says of itself that it only stands in for GoQuorum, as the one of the demo does where there are no images. */
export function isStandIn(clientVersion: string): boolean {
  return clientVersion.startsWith('QuorumStandIn/');
}

/** Whether there is none newer. */
export function isCurrent(release: Release): boolean {
  return release === RELEASES[0];
}
