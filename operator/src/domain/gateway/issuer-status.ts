import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { removeCondition, setCondition } from '../../runtime/conditions.ts';
import { issuerReasons } from '../reasons/issuers.ts';
import type { IssuerReading } from './issuers.ts';

const ISSUER_KEYS_READY = 'IssuerKeysReady';

interface Problem {
  readonly kind: 'waiting' | 'stalled';
  readonly reason: keyof typeof issuerReasons;
  readonly message: string;
}

/** Finds the first issuer without usable keys. A failed fetch does not count while the last good keys are in use. */
export function issuerFinding(issuers: readonly IssuerReading[]): Problem | undefined {
  return issuers.map(keysProblem).find((problem) => problem !== undefined);
}

function keysProblem(reading: IssuerReading): Problem | undefined {
  const { field, keys } = reading;
  switch (keys.kind) {
    case 'ok':
      return undefined;
    case 'unfetched':
      return fetchProblem(reading);
    case 'missing': {
      const message = `${keys.source}, named by ${field}, does not exist. Create it with the issuer's JWK Set.`;
      return { kind: 'waiting', reason: issuerReasons.JwksNotFound, message };
    }
    case 'invalid': {
      const message = `${keys.source}, named by ${field}, is not a valid JWK Set: ${keys.problem}.`;
      return { kind: 'stalled', reason: issuerReasons.JwksInvalid, message };
    }
  }
}

function fetchProblem({ field, keys, fetch }: IssuerReading): Problem | undefined {
  if (fetch === 'pending') {
    return { kind: 'waiting', reason: issuerReasons.JwksPending, message: `The keys of ${field} are being fetched.` };
  }
  if (fetch === undefined || fetch.reason === issuerReasons.JwksFetched) return undefined;
  const kept = keys.kind === 'ok' ? ' The last fetched keys remain in use.' : '';
  return {
    kind: fetch.reason === issuerReasons.JwksHostNotAllowed ? 'stalled' : 'waiting',
    reason: fetch.reason,
    message: `The keys of ${field} could not be fetched: ${fetch.message}.${kept}`,
  };
}

export function withIssuerKeysCondition(
  conditions: readonly Condition[],
  issuers: readonly IssuerReading[],
  observedGeneration: number,
  now: Date,
): Condition[] {
  const fetched = issuers.filter(({ fetch }) => fetch !== undefined);
  if (fetched.length === 0) return removeCondition(conditions, ISSUER_KEYS_READY);
  const problems = fetched.flatMap((reading) => fetchProblem(reading) ?? []);
  const message =
    problems.map(({ message }) => message).join(' ') ||
    `Fetched the keys of ${fetched.map(({ issuer }) => issuer).join(', ')}.`;
  const reason = problems[0]?.reason ?? issuerReasons.JwksFetched;
  const status = problems.length === 0 ? 'True' : 'False';
  return setCondition(conditions, { type: ISSUER_KEYS_READY, status, reason, message, observedGeneration }, now);
}
