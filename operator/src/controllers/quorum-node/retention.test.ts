import { describe, expect, it } from 'vitest';
import { unchanged } from '../../../test/kube/preconditions.ts';
import { testClaim } from '../../../test/quorum-node/claim.ts';
import { NOW, observe, observeServing, pod, quorumNode, statefulSet } from '../../../test/quorum-node/testing.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { USED_KEYS_ANNOTATION } from '../../domain/retention/remnants.ts';
import type { ObjectHead } from '../../domain/retention/risks.ts';
import type { ConsortiumLock } from '../../domain/rollout/consortium-lock.ts';
import { type RolloutInput, rollout } from '../../domain/rollout/rules.ts';
import type { TesseraOutages } from '../../domain/rollout/tessera-outages.ts';
import { HOLD_FILE } from './build/geth-containers.ts';
import type { NodeObservation } from './observation.ts';
import { matchesRemnants } from './retention.ts';
import { Rollouts } from './rollout/rollouts.ts';
import { TesseraHold } from './rollout/tessera-hold.ts';

const NAME = 'alpha-validator';

function claim(name: string, metadata: object = {}): ObjectHead {
  const created = testClaim('demo', NAME, name);
  return { ...created, metadata: { ...created.metadata, ...metadata } };
}

describe('a recreated node without a key', () => {
  const data = claim(`data-${NAME}-0`);
  const recorded = (record: string) => ({ annotations: { [USED_KEYS_ANNOTATION]: record } });
  const signers = claim(`${NAME}-signer-database`, recorded('{"HsmSigner/signer":{"a":"0x1"}}'));
  const predecessor = { ownerReferences: [{ kind: 'QuorumNode', name: NAME, uid: 'earlier' }] };

  it.each<[string, Partial<NodeObservation>, string | undefined]>([
    ['nothing', {}, undefined],
    ['a signer database', { claims: [claim(`${NAME}-signer-database`)] }, 'KeyLost'],
    ['an orphaned StatefulSet', { statefulSet: { ...statefulSet('one'), metadata: claim(NAME).metadata } }, 'KeyLost'],
    ["chain data without a record, next to a signer's record", { claims: [data, signers] }, 'KeyLost'],
    ['chain data whose record was cleared', { claims: [claim(data.metadata.name, recorded('{}'))] }, undefined],
    [
      'a Secret that is deleted with its predecessor',
      { keySecret: { ...claim(NAME, predecessor), kind: 'Secret' } },
      'RemnantsTerminating',
    ],
  ])('that finds %s', (_, remnants, reason) => {
    const observation = observe({ node: quorumNode(), identity: undefined, claims: [], ...remnants });
    expect(matchesRemnants(observation)?.reason).toBe(reason);
  });
});

describe.each([
  ['Terminating claim prevents', NOW.toISOString(), false],
  ['bound claim allows', undefined, true],
])('a %s', (_, deletionTimestamp, stops) => {
  const live = claim(`${NAME}-signer-database`, { deletionTimestamp });
  const volumes = [{ name: 'database', persistentVolumeClaim: { claimName: live.metadata.name } }];
  const observation = observeServing({ pod: { ...pod(), spec: { containers: [], volumes } } });
  const deleted: unknown[] = [];
  const deps = {
    now: () => NOW,
    preconditions: unchanged,
    client: { get: async () => live, delete: async (type: unknown) => deleted.push(type) },
    informers: { of: () => ({ get: () => ({ data: { [HOLD_FILE]: 'tessera' } }) }) },
  } as unknown as ControllerDeps;
  const running = { uid: 'uid', revision: 'current', ready: true, terminating: false, running: true } as const;

  it.each<[string, Partial<RolloutInput>]>([
    ['the replacement of a crashed pod', { pod: { ...running, revision: 'outdated', running: false } }],
    ['an eviction', { cordoned: 'worker' }],
    ['a turn for a cold copy', { copyFor: 'backup' }],
  ])('%s', (_, change) => {
    const input = { role: 'Member', pod: running, fresh: true, others: [], allowHalt: true } as const;
    expect(rollout({ ...input, terminatingClaim: deletionTimestamp, ...change }).kind !== 'wait').toBe(stops);
  });

  it('the stop for a cold copy that already holds the lock', async () => {
    const holder = { node: `demo-alpha/${NAME}`, pod: 'uid-pod', purpose: 'Copy', since: NOW };
    const rollouts = new Rollouts(deps, { holder: async () => holder } as unknown as ConsortiumLock);
    expect(await rollouts.stoppedForCopy({ ...observation, copyFor: 'backup' })).toBe(stops);
  });

  it('the stop for a Tessera outage', async () => {
    const hold = new TesseraHold(deps, { isPlanned: () => true, mayStop: () => true } as unknown as TesseraOutages);
    await hold.stop({ ...observation, heldFor: { namespace: 'demo-alpha', name: 'tessera' } });
    expect(deleted.length > 0).toBe(stops);
  });
});
