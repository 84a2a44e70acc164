import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getJson, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, type Images, installChart } from '@quorum-operator/tools/demo/install.ts';
import { waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { toBeHex } from 'ethers';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { DEPLOYMENT_SIGNER, deploymentSigner } from '../src/scenario/deployment-signer.ts';
import { faultLine } from '../src/scenario/fault-line.ts';
import { callGeth } from '../src/scenario/geth-rpc.ts';
import { killAllUntilReplaced, killPod, killUntilReplaced } from '../src/scenario/kill-pod.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import {
  cutOffOperator,
  killOperator,
  killOperatorUntilNewLeader,
  wakeFormerLeader,
} from '../src/scenario/operator-faults.ts';
import { deployTokenAs, enrolPayer, payFile } from '../src/scenario/payer.ts';
import {
  evict,
  fillBlocks,
  head,
  LONGEST_GAP,
  longestGapBetween,
  quorumNodes,
  sendWhile,
  setVerbosity,
  validatorPods,
  watchReplacement,
} from '../src/scenario/roll-out.ts';
import { hasGoQuorum, isLocal, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';

describe.skipIf(!runsSlowScenarios())(
  'rollouts, evictions and restarts (QUORUM_NIGHTLY=1, or its file is named)',
  () => {
    let cluster: Cluster;
    let images: Images;
    let issuers: Map<string, Issuer>;

    const ready = (timeoutSeconds = 240) => waitReady(cluster, consoleOutput(), timeoutSeconds);
    const kubeNode = async () => (await cluster.kubectl(['get', 'nodes', '-o', 'name'])).stdout.trim().split('/')[1]!;
    const conditionOf = async (name: string, type: string) =>
      (await quorumNodes(cluster))
        .find(({ metadata }) => metadata.name === name)
        ?.status?.conditions?.find((condition) => condition.type === type);
    const patchNode = (name: string, namespace: string, spec: object) =>
      mergePatch(cluster, ['quorumnode', name, '-n', namespace], { spec });

    beforeAll(async () => {
      ({ cluster, images } = await openSharedCluster());
      issuers = await onlyExample(cluster);
    });

    afterAll(async () => {
      await cluster?.kubectl(['uncordon', await kubeNode()]);
    });

    const headNow = async () => (hasGoQuorum() ? head(cluster, 'alpha') : 0);
    const measureFault = async (id: string, hit: () => Promise<number>) => {
      const from = await headNow();
      const recovery = await hit();
      return { id, recovery, from, to: await headNow() };
    };
    /** Returns the longest gap between two blocks in seconds, or 0 without real GoQuorum. */
    const printImpact = async ({ id, recovery, from, to }: Awaited<ReturnType<typeof measureFault>>, lost: number) => {
      if (!hasGoQuorum()) return 0;
      // Include the next block, which closes the last gap.
      const gap = await longestGapBetween(cluster, 'alpha', from, to + 1);
      console.log(faultLine({ id, gap, lost, recovery }));
      return gap;
    };
    const phases = async () =>
      (await quorumNodes(cluster))
        .filter(({ spec }) => spec.role === 'Validator')
        .map(({ status }) => status?.rollout?.phase);

    /**
     * Injects `fault` while a rollout under load has its first validator down. `verbosity` must differ from the current
     * value. `fault` returns its recovery time in seconds.
     */
    async function rollOutWith(id: string, verbosity: number, fault: () => Promise<number>): Promise<void> {
      const { result, sent, receipts } = await sendWhile(cluster, images, issuers.get('alpha') as Issuer, async () => {
        const watched = watchReplacement(cluster, 400);
        watched.catch(() => {}); // Avoids an unhandled rejection if the fault fails. Awaited below.
        const cost = await measureFault(id, async () => {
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
      const gap = await printImpact(result.cost, sent - mined);
      expect(result.mostDown).toBe(1);
      expect(result.order).toHaveLength(4);
      expect(mined).toBe(sent);
      expect(await phases()).toEqual(Array(4).fill('Complete'));
      if (!hasGoQuorum()) return;
      expect(gap).toBeLessThanOrEqual(LONGEST_GAP);
      // If a validator stopped while no operator ran, its exit was not observed, so its head must have been verified.
      const validators = (await quorumNodes(cluster)).filter(({ spec }) => spec.role === 'Validator');
      const isSound = ({ status }: (typeof validators)[number]) =>
        status?.lastStop?.graceful ?? status?.lastStop?.headVerified;
      expect(validators.map(isSound)).toEqual(Array(4).fill(true));
    }

    test(
      'restarts one validator at a time and loses no transaction when the operator is killed',
      () => rollOutWith('operator-killed', 2, () => killOperatorUntilNewLeader(cluster)),
      600_000,
    );

    test.skipIf(!isLocal())(
      'restarts one validator at a time when the operator loses the API server for a minute',
      () => rollOutWith('api-server-away', 1, () => cutOffOperator(cluster, 60)),
      600_000,
    );

    test.skipIf(!isLocal())(
      'restarts one validator at a time when two operator processes both believe they are the leader',
      () => rollOutWith('two-operators', 2, () => wakeFormerLeader(cluster)),
      600_000,
    );

    test('completes a rollout and loses no transaction when another kind of pod is killed at each step', async () => {
      const { namespace } = deploymentSigner.metadata;
      const remove = [
        'delete',
        'hsmsigner',
        DEPLOYMENT_SIGNER,
        '-n',
        namespace,
        '--ignore-not-found',
        '--timeout=120s',
      ];
      onTestFinished(async () => void (await cluster.kubectl(remove, { timeoutMs: 150_000 })));
      await applyManifests(cluster, [deploymentSigner]);
      const serves = [
        'wait',
        `hsmsigner/${DEPLOYMENT_SIGNER}`,
        '-n',
        namespace,
        '--for=condition=Ready',
        '--timeout=300s',
      ];
      await cluster.kubectl(serves, { timeoutMs: 330_000 });
      const pod = (where: string, name: string) => () => killUntilReplaced(cluster, where, name);
      const signers = `quorum-operator.io/signer=${DEPLOYMENT_SIGNER}`;
      /** Faults to inject after the first, second, third and fourth validator is replaced. */
      const killed: readonly Record<string, () => Promise<number>>[] = [
        {
          'signer-database-killed': pod('demo-alpha', 'alpha-signer-postgres-0'),
          'signer-killed': () => killAllUntilReplaced(cluster, namespace, signers),
        },
        { 'transaction-manager-killed': pod('demo-alpha', 'alpha-tessera-0') },
        { 'member-killed': pod('demo-bravo', 'bravo-member-0') },
        // An already updated validator, while the last one may be restarting.
        { 'validator-killed-in-roll-out': pod('demo-alpha', 'alpha-validator-0') },
      ];
      const { result, sent, receipts } = await sendWhile(cluster, images, issuers.get('alpha') as Issuer, async () => {
        const followed: ReturnType<typeof measureFault>[] = [];
        const watched = watchReplacement(cluster, 480, async (replaced) => {
          for (const [id, kill] of Object.entries(killed[replaced - 1]!)) {
            const cost = measureFault(id, kill);
            cost.catch(() => {}); // Avoids an unhandled rejection if the rollout fails. Awaited below.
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
      for (const cost of result.costs) await printImpact(cost, sent - mined);
      expect(result.order).toHaveLength(4);
      expect(mined).toBe(sent);
      expect(await phases()).toEqual(Array(4).fill('Complete'));
      const throughSigner = { user: 'desk', node: DEPLOYMENT_SIGNER, signer: DEPLOYMENT_SIGNER, count: 2 };
      expect(await sendTransactions(cluster, images, issuers.get('alpha') as Issuer, [throughSigner])).toHaveLength(2);
    }, 1_200_000);

    test.skipIf(!hasGoQuorum() || !isLocal())(
      'mines each row of a file once that is pending while the validators restart (GOQUORUM_BIN)',
      async () => {
        const payer = await enrolPayer(cluster, images, issuers.get('alpha') as Issuer, 'alpha-member');
        const token = await deployTokenAs(cluster, payer);
        const payees = Array.from({ length: 400 }, (_, at) => toBeHex(0x50_000 + at, 20));
        const atMember = <T>(method: string, ...params: unknown[]) =>
          callGeth<T>(cluster, payer.namespace, 'alpha-member-0', method, params);
        const paid = async () => {
          const logs = await atMember<{ topics: string[] }[]>('eth_getLogs', { address: token, fromBlock: '0x0' });
          return logs.map(({ topics }) => `0x${topics[2]!.slice(-40)}`).filter((to) => payees.includes(to));
        };
        // The rows wait behind these blocks until the first validator has restarted. The signer also has a gateway on
        // alpha's validator, so the rows can become local transactions there.
        await fillBlocks(cluster, 'alpha', 60);
        expect(await payFile(cluster, payer, token, payees)).toMatchObject({ signed: payees.length });
        const paidAtRestart: number[] = [];
        const watched = watchReplacement(cluster, 400, async () => void paidAtRestart.push((await paid()).length));
        await setVerbosity(cluster, 2);
        expect((await watched).order).toHaveLength(4);
        await ready();
        expect(paidAtRestart[0]).toBeLessThan(payees.length);
        await expect.poll(async () => (await paid()).sort(), { timeout: 180_000, interval: 2_000 }).toEqual(payees);
      },
      900_000,
    );

    test('a broken image stops the rollout at the first node, which is rolled back with onFailure RollBack', async () => {
      const before = await validatorPods(cluster);
      const bad = { image: 'quorum-operator.local/none:1', rollout: { onFailure: 'RollBack' } };
      await patchNode('bravo-member', 'demo-bravo', bad);
      await expect
        .poll(async () => (await conditionOf('bravo-member', 'Ready'))?.reason, { timeout: 180_000, interval: 1_000 })
        .toBe('RolledBack');
      await patchNode('alpha-validator', 'demo-alpha', { image: bad.image });
      await expect
        .poll(async () => (await conditionOf('alpha-validator', 'Ready'))?.message, {
          timeout: 60_000,
          interval: 1_000,
        })
        .toMatch(/bravo-member failed/);
      expect(await validatorPods(cluster)).toEqual(before);
      // Stalled is set once the pod runs the previous template again.
      await expect
        .poll(async () => (await conditionOf('bravo-member', 'Stalled'))?.status, { timeout: 120_000, interval: 1_000 })
        .toBe('True');
      await patchNode('alpha-validator', 'demo-alpha', { image: null });
      await patchNode('bravo-member', 'demo-bravo', { image: null, rollout: null });
      await ready();
      expect(await validatorPods(cluster)).toEqual(before);
    }, 600_000);

    test('a pod deleted before its turn in the rollout returns with the previous image', async () => {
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

    test('two simultaneous drains evict one validator, and the other only after the first seals again', async () => {
      const evictions = () =>
        Promise.all(
          ['charlie', 'delta'].map((organization) =>
            evict(cluster, `demo-${organization}`, `${organization}-validator-0`),
          ),
        );
      expect(await evictions()).toEqual([false, false]);
      await cluster.kubectl(['cordon', await kubeNode()]);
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
      for (let attempt = 0; attempt < 10; attempt++) {
        expect(await evict(cluster, `demo-${other}`, `${other}-validator-0`)).toBe(false);
        await sleep(1_000); // Time for a wrongly opened PodDisruptionBudget to show.
      }
      await cluster.kubectl(['uncordon', await kubeNode()]);
      await ready();
      await cluster.kubectl(['cordon', await kubeNode()]);
      await expect
        .poll(() => evict(cluster, `demo-${other}`, `${other}-validator-0`), { timeout: 240_000, interval: 1_000 })
        .toBe(true);
      await cluster.kubectl(['uncordon', await kubeNode()]);
      // The status can still be Ready from before the eviction.
      await expect
        .poll(async () => (await validatorPods(cluster)).get(other)?.ready, { timeout: 240_000, interval: 1_000 })
        .toBe(true);
      await ready();
    }, 600_000);

    test('the documented Kubernetes upgrade drains a validator without a budget of 0, and the chain keeps sealing', async () => {
      const run = (command: string) => cluster.kubectl(command.split(' '), { timeoutMs: 630_000 });
      const omitZero = (value: boolean) =>
        installChart(cluster, ['--reuse-values', '--set', `podDisruptionBudget.omitZero=${value}`]);
      /** Distinct values of the columns MIN AVAILABLE, MAX UNAVAILABLE and ALLOWED DISRUPTIONS. */
      const budgets = async () => {
        const { stdout } = await run('get pdb -A -l quorum-operator.io/component=node');
        const rows = stdout.trim().split('\n').slice(1);
        return [...new Set(rows.map((row) => row.split(/\s+/).slice(2, 5).join(' ')))];
      };
      const node = await kubeNode();
      const before = await validatorPods(cluster);
      onTestFinished(async () => {
        await run(`uncordon ${node}`);
        await omitZero(false);
      }, 240_000);

      await omitZero(true);
      await ready();
      await expect.poll(budgets, { timeout: 120_000, interval: 1_000 }).toEqual(['N/A N/A 0']);
      expect(await evict(cluster, 'demo-delta', 'delta-validator-0')).toBe(false);
      expect(await validatorPods(cluster)).toEqual(before);

      // The cluster has one Kubernetes node, so only one pod is drained, and it stays Pending until the uncordon.
      const only = '--pod-selector=statefulset.kubernetes.io/pod-name=alpha-validator-0';
      await run(`drain ${node} --ignore-daemonsets --delete-emptydir-data ${only}`);
      const drainedAt = await headNow();
      if (hasGoQuorum())
        await expect.poll(headNow, { timeout: 90_000, interval: 1_000 }).toBeGreaterThan(drainedAt + 4);
      expect(await evict(cluster, 'demo-delta', 'delta-validator-0')).toBe(false);
      await run(`uncordon ${node}`);
      await ready();
      const replaced = [...(await validatorPods(cluster))].filter(([name, { uid }]) => uid !== before.get(name)?.uid);
      expect(replaced.map(([name]) => name)).toEqual(['alpha']);
    }, 900_000);

    test.skipIf(!hasGoQuorum())(
      'real GoQuorum (GOQUORUM_BIN): reports a halt, and resumes soon after enough validators return',
      async () => {
        const progress = async () => {
          const { status } = await getJson<{ status: { conditions: { type: string; message: string }[] } }>(cluster, [
            'consortium',
            'demo',
          ]);
          return status.conditions.find(({ type }) => type === 'ChainProgressing') as
            | { status: string; reason: string; message: string }
            | undefined;
        };
        await cluster.kubectl(['cordon', await kubeNode()]);
        await Promise.all(['charlie', 'delta'].map((one) => killPod(cluster, `demo-${one}`, `${one}-validator-0`)));
        await expect
          .poll(async () => (await progress())?.reason, { timeout: 120_000, interval: 1_000 })
          .toBe('ValidatorsMissing');
        expect((await progress())?.message).toContain('charlie-validator of charlie, delta-validator of delta');
        await sleep(30_000); // Lets the round timeouts grow to their cap. Without a restart, later rounds stay that long.
        await cluster.kubectl(['uncordon', await kubeNode()]);
        await expect.poll(async () => (await progress())?.status, { timeout: 120_000, interval: 1_000 }).toBe('True');
        await ready();
        // Before its deletion the pod may have restarted geth, which may have exited cleanly. Otherwise the head must
        // be verified by now.
        const killed = (await quorumNodes(cluster)).filter(({ metadata }) => /charlie|delta/.test(metadata.name));
        for (const { status } of killed) {
          expect(status?.lastStop?.graceful || status?.lastStop?.headVerified, JSON.stringify(status?.lastStop)).toBe(
            true,
          );
        }
      },
      480_000,
    );
  },
);
