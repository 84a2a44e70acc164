import { expect, it } from 'vitest';
import {
  identities,
  NOW,
  observeServing,
  organizations,
  pod,
  quorumNode,
} from '../../../../test/quorum-node/testing.ts';
import { rollout } from '../../../domain/rollout/rules.ts';
import { haltState } from './halt-state.ts';

const validators = organizations.map((name) => identities[name].address.toLowerCase());
const ago = (seconds: number) => new Date(NOW.getTime() - seconds * 1000);
const geth = (startedAt: Date) => ({ state: { running: { startedAt: startedAt.toISOString() } } });

/** delta's host was lost while bravo restarted, and bravo has been back for `bravoSince` seconds. */
function halt(bravoSince: number) {
  const node = { ...quorumNode(), status: { address: identities.alpha.address } };
  const serving = observeServing(
    { node: node as never, pod: pod({ geth: geth(ago(900)) }) },
    { blockTime: ago(100).getTime() / 1000, peerIds: [identities.bravo.publicKey, identities.charlie.publicKey] },
  );
  const since: Record<string, number> = { 'bravo-validator': bravoSince, 'charlie-validator': 900 };
  const others = serving.others.map((other) => ({
    ...other,
    serving: false,
    restarting: other.name === 'delta-validator',
    startedAt: ago(since[other.name] ?? 1),
  }));
  return { ...serving, others };
}

it('counts the validators connected to geth and the time since the last one started', () => {
  expect(haltState(halt(25), validators, NOW)).toEqual({
    head: 1000,
    staleSeconds: 88,
    running: 2,
    settledSeconds: 25,
    maxRequestTimeoutSeconds: 30,
  });
  expect(haltState(halt(25), undefined, NOW).running).toBeUndefined();
});

it.each([
  [45, 'wait'],
  [70, 'restart'],
])('decides %i s after a quorum returns to %s', (seconds, kind) => {
  const observation = halt(seconds);
  const decision = rollout({
    role: 'Validator',
    pod: { uid: 'u', revision: 'outdated', ready: true, terminating: false, running: true },
    inValidatorSet: true,
    fresh: false,
    seals: { validators, silent: [], window: 6, ownSilent: false, silenceCounts: true },
    others: observation.others,
    allowHalt: false,
    ...haltState(observation, validators, NOW),
  });
  expect(decision.kind).toBe(kind);
});
