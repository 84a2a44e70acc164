import { setTimeout as sleep } from 'node:timers/promises';
import { consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests, type Images } from '@quorum-operator/tools/demo/install.ts';
import { waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { faultLine } from '../src/scenario/fault-line.ts';
import { killAllUntilReplaced, killPod, killUntilReplaced } from '../src/scenario/kill-pod.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import {
  cutOffOperator,
  killOperator,
  killOperatorUntilLed,
  wakeFormerLeader,
} from '../src/scenario/operator-faults.ts';
import { OWN_SIGNER, ownSigner } from '../src/scenario/own-signer.ts';
import {
  evict,
  head,
  longestGapBetween,
  quorumNodes,
  sendWhile,
  setVerbosity,
  validatorPods,
  watchReplacement,
} from '../src/scenario/roll-out.ts';
import { hasGoQuorum, hasTime, isLocal, openStage } from '../src/scenario/stage.ts';

/** Three block periods and a time-out, which is as much as two time-outs in a row, 3 s and 6 s; times of blocks are whole seconds. */
const LONGEST_GAP = 3 * consensusDefaults.blockPeriodSeconds + consensusDefaults.requestTimeoutSeconds + 1;

describe.skipIf(!hasTime())('what restarts nodes (QUORUM_NIGHTLY=1, or its file is named)', () => {
  let cluster: Cluster;
  let images: Images;
  let issuers: Map<string, Issuer>;

  const ready = (timeoutSeconds = 240) => waitReady(cluster, consoleOutput(), timeoutSeconds);
  const machine = async () => (await cluster.kubectl(['get', 'nodes', '-o', 'name'])).stdout.trim().split('/')[1]!;
  const conditionOf = async (name: string, type: string) =>
    (await quorumNodes(cluster))
      .find(({ metadata }) => metadata.name === name)
      ?.status?.conditions?.find((condition) => condition.type === type);
  const patchNode = (name: string, namespace: string, spec: object) =>
    cluster.kubectl(['patch', 'quorumnode', name, '-n', namespace, '--type=merge', '-p', JSON.stringify({ spec })]);

  beforeAll(async () => {
    ({ cluster, images } = await openStage());
    issuers = await onlyExample(cluster);
  });

  afterAll(async () => {
    await cluster?.kubectl(['uncordon', await machine()]);
  });

  const headNow = async () => (hasGoQuorum() ? head(cluster, 'alpha') : 0);
  /** What hit something, until that serves again, and the blocks from before to after. */
  const follow = async (id: string, hit: () => Promise<number>) => {
    const from = await headNow();
    const recovery = await hit();
    return { id, recovery, from, to: await headNow() };
  };
  /** Prints what a fault cost, of real blocks alone. @returns the longest gap between two of them, seconds */
  const tell = async ({ id, recovery, from, to }: Awaited<ReturnType<typeof follow>>, lost: number) => {
    if (!hasGoQuorum()) return 0;
    // The next one has come by now; until then a gap is open.
    const gap = await longestGapBetween(cluster, 'alpha', from, to + 1);
    console.log(faultLine({ id, gap, lost, recovery }));
    return gap;
  };
  const phases = async () =>
    (await quorumNodes(cluster))
      .filter(({ spec }) => spec.role === 'Validator')
      .map(({ status }) => status?.rollout?.phase);

  /**
   * A change of all validators, under load, with a fault while the first one is away: they go one at a time, and nothing is lost.
   * @param verbosity another one than before
   * @param fault returns how many seconds later what it hit serves again
   */
  async function rollOutWith(id: string, verbosity: number, fault: () => Promise<number>): Promise<void> {
    const { result, sent, receipts } = await sendWhile(cluster, images, issuers.get('alpha') as Issuer, async () => {
      const watched = watchReplacement(cluster, 400);
      watched.catch(() => {}); // awaited below, also when the fault fails
      const cost = await follow(id, async () => {
        await setVerbosity(cluster, verbosity);
        await expect
          .poll(async () => [...(await validatorPods(cluster)).values()].every(({ ready: up }) => up), {
            timeout: 120_000,
          })
          .toBe(false);
        const recovery = await fault();
        await watched;
        await ready();
        return recovery;
      });
      return { ...(await watched), cost };
    });
    const mined = new Set(receipts.map(({ hash }) => hash)).size;
    const gap = await tell(result.cost, sent - mined);
    expect(result.mostDown).toBe(1);
    expect(result.order).toHaveLength(4);
    expect(mined).toBe(sent);
    expect(await phases()).toEqual(Array(4).fill('Complete'));
    if (!hasGoQuorum()) return;
    expect(gap).toBeLessThanOrEqual(LONGEST_GAP);
    // nobody saw how one ended that stopped while no operator worked: it has to have shown its blocks
    const validators = (await quorumNodes(cluster)).filter(({ spec }) => spec.role === 'Validator');
    const isSound = ({ status }: (typeof validators)[number]) =>
      status?.lastStop?.graceful ?? status?.lastStop?.headVerified;
    expect(validators.map(isSound)).toEqual(Array(4).fill(true));
  }

  test(
    'a change of all validators reaches one at a time, also when the operator is killed in between; nothing is lost',
    () => rollOutWith('operator-killed', 2, () => killOperatorUntilLed(cluster)),
    600_000,
  );

  test.skipIf(!isLocal())(
    'the same on a local cluster when the operator does not reach the API server for a minute',
    () => rollOutWith('api-server-away', 1, () => cutOffOperator(cluster, 60)),
    600_000,
  );

  test.skipIf(!isLocal())(
    'the same on a local cluster when two processes of the operator believe to be the one',
    () => rollOutWith('two-operators', 2, () => wakeFormerLeader(cluster)),
    600_000,
  );

  test('a pod of another kind is killed at each step of a roll-out: it goes to its end, and nothing is lost', async () => {
    const { namespace } = ownSigner.metadata;
    const remove = ['delete', 'hsmsigner', OWN_SIGNER, '-n', namespace, '--ignore-not-found', '--timeout=120s'];
    onTestFinished(async () => void (await cluster.kubectl(remove, { timeoutMs: 150_000 })));
    await applyManifests(cluster, [ownSigner]);
    const serves = ['wait', `hsmsigner/${OWN_SIGNER}`, '-n', namespace, '--for=condition=Ready', '--timeout=300s'];
    await cluster.kubectl(serves, { timeoutMs: 330_000 });
    const pod = (where: string, name: string) => () => killUntilReplaced(cluster, where, name);
    const signers = `quorum-operator.io/signer=${OWN_SIGNER}`;
    /** By the number of validators that were replaced. */
    const killed: readonly Record<string, () => Promise<number>>[] = [
      {
        'signer-database-killed': pod('demo-alpha', 'alpha-signer-postgres-0'),
        'signer-killed': () => killAllUntilReplaced(cluster, namespace, signers),
      },
      { 'transaction-manager-killed': pod('demo-alpha', 'alpha-tessera-0') },
      { 'member-killed': pod('demo-bravo', 'bravo-member-0') },
      // one that has had its turn, while the last one may be away for its own
      { 'validator-killed-in-roll-out': pod('demo-alpha', 'alpha-validator-0') },
    ];
    const { result, sent, receipts } = await sendWhile(cluster, images, issuers.get('alpha') as Issuer, async () => {
      const followed: ReturnType<typeof follow>[] = [];
      const watched = watchReplacement(cluster, 480, async (replaced) => {
        for (const [id, kill] of Object.entries(killed[replaced - 1]!)) {
          const cost = follow(id, kill);
          cost.catch(() => {}); // awaited below, also when the roll-out fails
          followed.push(cost);
        }
        await killOperator(cluster);
      });
      await setVerbosity(cluster, 1);
      const { order } = await watched;
      const costs = await Promise.all(followed);
      await ready();
      return { order, costs };
    });
    const mined = new Set(receipts.map(({ hash }) => hash)).size;
    for (const cost of result.costs) await tell(cost, sent - mined);
    expect(result.order).toHaveLength(4);
    expect(mined).toBe(sent);
    expect(await phases()).toEqual(Array(4).fill('Complete'));
    const throughSigner = { user: 'desk', node: OWN_SIGNER, signer: OWN_SIGNER, count: 2 };
    expect(await sendTransactions(cluster, images, issuers.get('alpha') as Issuer, [throughSigner])).toHaveLength(2);
  }, 1_200_000);

  test('an image that does not start stops at the first node, which says so and is rolled back where that is asked for', async () => {
    const before = await validatorPods(cluster);
    const bad = { image: 'quorum-operator.local/none:1', rollout: { onFailure: 'RollBack' } };
    await patchNode('bravo-member', 'demo-bravo', bad);
    await expect
      .poll(async () => (await conditionOf('bravo-member', 'Ready'))?.reason, { timeout: 180_000, interval: 1_000 })
      .toBe('RolledBack');
    await patchNode('alpha-validator', 'demo-alpha', { image: bad.image });
    await expect
      .poll(async () => (await conditionOf('alpha-validator', 'Ready'))?.message, { timeout: 60_000, interval: 1_000 })
      .toMatch(/bravo-member failed/);
    expect(await validatorPods(cluster)).toEqual(before);
    // once the pod is back with the template of before
    await expect
      .poll(async () => (await conditionOf('bravo-member', 'Stalled'))?.status, { timeout: 120_000, interval: 1_000 })
      .toBe('True');
    await patchNode('alpha-validator', 'demo-alpha', { image: null });
    await patchNode('bravo-member', 'demo-bravo', { image: null, rollout: null });
    await ready();
    expect(await validatorPods(cluster)).toEqual(before);
  }, 600_000);

  test('a pod that is lost before its turn comes back with the image that served', async () => {
    const before = (await validatorPods(cluster)).get('alpha')!;
    const bad = { image: 'quorum-operator.local/none:1', rollout: { paused: true } };
    await patchNode('alpha-validator', 'demo-alpha', bad);
    await expect
      .poll(async () => (await conditionOf('alpha-validator', 'Ready'))?.reason, { timeout: 60_000, interval: 1_000 })
      .toBe('RolloutPaused');
    await cluster.kubectl(['delete', 'pod', 'alpha-validator-0', '-n', 'demo-alpha']);
    await expect
      .poll(async () => (await validatorPods(cluster)).get('alpha'), { timeout: 180_000, interval: 1_000 })
      .toSatisfy((pod?: typeof before) => pod !== undefined && pod.uid !== before.uid && pod.ready);
    await patchNode('alpha-validator', 'demo-alpha', { image: null, rollout: null });
    await ready();
  }, 480_000);

  test('two drains at once: one validator is let go, the other one when the first seals again', async () => {
    const evictions = () =>
      Promise.all(
        ['charlie', 'delta'].map((organization) =>
          evict(cluster, `demo-${organization}`, `${organization}-validator-0`),
        ),
      );
    expect(await evictions()).toEqual([false, false]);
    await cluster.kubectl(['cordon', await machine()]);
    let gone: boolean[] = [];
    await expect
      .poll(
        async () => {
          gone = await evictions();
          return gone.filter(Boolean).length;
        },
        { timeout: 120_000, interval: 1_000 },
      )
      .toBe(1);
    const other = gone[0] ? 'delta' : 'charlie';
    for (let look = 0; look < 10; look++) {
      expect(await evict(cluster, `demo-${other}`, `${other}-validator-0`)).toBe(false);
      await sleep(1_000); // a budget that opened too early would be open by now
    }
    await cluster.kubectl(['uncordon', await machine()]);
    await ready();
    await cluster.kubectl(['cordon', await machine()]);
    await expect
      .poll(() => evict(cluster, `demo-${other}`, `${other}-validator-0`), { timeout: 240_000, interval: 1_000 })
      .toBe(true);
    await cluster.kubectl(['uncordon', await machine()]);
    await ready();
  }, 600_000);

  test.skipIf(!hasGoQuorum())(
    'real GoQuorum (GOQUORUM_BIN): a halt is told, and ends soon after enough validators are back',
    async () => {
      const progress = async () => {
        const { stdout } = await cluster.kubectl(['get', 'consortium', 'demo', '-o', 'json']);
        const { status } = JSON.parse(stdout) as { status: { conditions: { type: string; message: string }[] } };
        return status.conditions.find(({ type }) => type === 'ChainProgressing') as
          | { status: string; reason: string; message: string }
          | undefined;
      };
      await cluster.kubectl(['cordon', await machine()]);
      await Promise.all(['charlie', 'delta'].map((one) => killPod(cluster, `demo-${one}`, `${one}-validator-0`)));
      await expect
        .poll(async () => (await progress())?.reason, { timeout: 120_000, interval: 1_000 })
        .toBe('ValidatorsMissing');
      expect((await progress())?.message).toContain('charlie-validator of charlie, delta-validator of delta');
      await sleep(30_000); // rounds whose time-outs have grown to the cap: without a restart the next ones take as long
      await cluster.kubectl(['uncordon', await machine()]);
      await expect.poll(async () => (await progress())?.status, { timeout: 120_000, interval: 1_000 }).toBe('True');
      await ready();
      // Before it is deleted the pod may have started another geth, which may end well; if it did not, it has proved its head by now.
      const killed = (await quorumNodes(cluster)).filter(({ metadata }) => /charlie|delta/.test(metadata.name));
      for (const { status } of killed) {
        expect(status?.lastStop?.graceful || status?.lastStop?.headVerified, JSON.stringify(status?.lastStop)).toBe(
          true,
        );
      }
    },
    480_000,
  );
});
