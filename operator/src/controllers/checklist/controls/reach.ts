import type { Reading } from '../../../domain/backup/looks.ts';
import { fail, listed, pass, pending, read, type Verdict } from '../control.ts';
import type { OutsiderSeen, PolicyBreach, ReachSeen, ReplicaSeen, Seen } from '../observations.ts';

const REMEDY =
  'Check whether a NetworkPolicy of the namespace opens the port (kubectl get networkpolicies), and whether the network plugin enforces policies.';

/** Whether an address is IPv4 or IPv6 loopback, including IPv4-mapped addresses. */
export function isLoopback(address: string): boolean {
  return address === '::1' || /^(::ffff:)?127\./.test(address);
}

export function shownReach({ what, outcome }: ReachSeen): string {
  return `${what}: ${outcome}`;
}

/**
 * Checks that an unlisted pod cannot connect. A control connection must succeed, to prove that the probe pod has a
 * network.
 * @param needed at least one of these ports must have been probed
 */
export function refusedOutside(
  reading: Reading<OutsiderSeen> | undefined,
  needed: readonly number[],
  breach?: PolicyBreach,
): Verdict {
  const seen = read(
    reading,
    'the result of the ingress probe',
    'Check the Jobs quorum-outsider-* in the namespace of the operator.',
  );
  if (!seen.known) return seen.verdict;
  const { from, control, tries } = seen.value;
  const evidence = `from probe pod ${from} to ${listed(tries.map(shownReach), 12)}; connectivity check to ${shownReach(control)}`;
  if (control.outcome !== 'open') {
    return fail(
      'the probe pod has no network, so its result proves nothing',
      'A NetworkPolicy isolates the probe. Allow the pods quorum-outsider to reach DNS.',
      evidence,
      seen.at,
    );
  }
  const open = tries.filter(({ outcome }) => outcome === 'open');
  if (open.length > 0) {
    return fail(
      `a pod that is not listed reaches port ${listed([...new Set(open.map(({ port }) => String(port)))])}`,
      REMEDY,
      evidence,
      seen.at,
    );
  }
  if (!needed.some((port) => tries.some((one) => one.port === port))) {
    return pending('the ingress probe has not tested this pod yet', REMEDY, evidence, seen.at);
  }
  return outdatedBy(breach, seen.at) ?? pass('a pod that is not listed cannot connect', evidence, seen.at);
}

/** Checks that a pod cannot reach forbidden destinations but can reach allowed ones. */
export function refusedEgress(reading: Reading<readonly ReachSeen[]> | undefined, breach?: PolicyBreach): Verdict {
  const seen = read(
    reading,
    'the result of the egress probe',
    'The sidecar runs this probe for the operator. Check that it answers.',
  );
  if (!seen.known) return seen.verdict;
  const evidence = listed(seen.value.map(shownReach), 12);
  const refused = seen.value.filter((one) => !one.listed);
  const open = refused.filter(({ outcome }) => outcome === 'open');
  if (open.length > 0)
    return fail(`the pod reaches ${listed(open.map(({ what }) => what))}`, REMEDY, evidence, seen.at);
  if (refused.length === 0)
    return fail('the egress probe had no forbidden destination to test', REMEDY, evidence, seen.at);
  if (comesToNothing(seen.value)) {
    const reason = 'the pod cannot reach allowed destinations either, so the egress probe is inconclusive';
    return pending(reason, REMEDY, evidence, seen.at);
  }
  return outdatedBy(breach, seen.at) ?? pass('the pod reaches only allowed destinations', evidence, seen.at);
}

/** A probe that began before a forbidden connection was found does not show that policies are still enforced. */
function outdatedBy(breach: PolicyBreach | undefined, probedAt: Date): Verdict | undefined {
  if (breach === undefined || probedAt >= breach.at) return undefined;
  return fail(
    'network policies may no longer be enforced; the probe is being repeated',
    'Check that the network policy agent runs on every Kubernetes node. The next probe result replaces this verdict.',
    `${breach.what} at ${breach.at.toISOString()}`,
    probedAt,
  );
}

/**
 * Checks that listed clients can connect to a pod. Otherwise a blocked ingress probe proves nothing.
 * @returns text for the evidence, or a pending verdict
 */
export function listedConnect({ pod }: Pick<ReplicaSeen, 'pod'>, seen: Seen): { shown: string } | { verdict: Verdict } {
  const address = pod !== undefined && 'value' in pod ? pod.value.address : undefined;
  const tries = [...seen.nodes, ...seen.tesseras.flatMap(({ pods }) => pods)].flatMap(({ name, egress }) =>
    egress !== undefined && 'value' in egress
      ? egress.value.filter((one) => one.listed && one.target === address).map((one) => ({ ...one, from: name }))
      : [],
  );
  const shown = listed(tries.map((one) => `from allowed pod ${one.from} to ${shownReach(one)}`));
  if (!comesToNothing(tries)) return { shown };
  return {
    verdict: pending('an allowed pod cannot connect either, so the ingress probe is inconclusive', REMEDY, shown),
  };
}

/** Whether all listed connections were dropped. A refused connection still reached its target. */
function comesToNothing(tries: readonly ReachSeen[]): boolean {
  const listedOnes = tries.filter((one) => one.listed);
  return listedOnes.length > 0 && listedOnes.every(({ outcome }) => outcome === 'filtered');
}
