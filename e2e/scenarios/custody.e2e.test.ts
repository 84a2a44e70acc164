import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import { hex } from '@quorum-operator/common/base/hex.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import { rollOutBlocks } from '@quorum-operator/operator/domain/rollout/pace.ts';
import { mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { type Images, OPERATOR_NAMESPACE } from '@quorum-operator/tools/demo/install.ts';
import { CONSORTIUM, organizationNamespace, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BackupVolume } from '../src/scenario/backup-volume.ts';
import {
  closingCheck,
  EXAMPLE_NETWORK,
  type FirstPayment,
  payFirstReference,
  testClosingCheck,
} from '../src/scenario/closing-check.ts';
import { callGeth } from '../src/scenario/geth-rpc.ts';
import { lightExample } from '../src/scenario/light-example.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { head, quorumNodes, validatorPods, watchReplacement } from '../src/scenario/roll-out.ts';
import { hasCluster, hasGoQuorum, isLocal, openSharedCluster } from '../src/scenario/shared-cluster.ts';

const NAMESPACE = organizationNamespace('alpha');
const MEMBER = 'alpha-member';
/** Block period after the transition, in seconds. The example's is 2. */
const PERIOD = 3;

// biome-ignore lint/suspicious/noExplicitAny: raw JSON of several kinds
type Live = Record<string, any>;

describe.skipIf(!hasCluster() || !isLocal() || !hasGoQuorum())(
  'real GoQuorum (GOQUORUM_BIN): transitions and cold copies',
  () => {
    let cluster: Cluster;
    let images: Images;
    let issuer: Issuer;
    let volume: BackupVolume;
    let firstPayment: FirstPayment | undefined;

    const consortium = async (): Promise<Live> =>
      JSON.parse((await cluster.kubectl(['get', 'consortium', CONSORTIUM, '-o', 'json'])).stdout);
    const transitionReady = async () =>
      (await consortium()).status.conditions.find(({ type }: Live) => type === 'TransitionReady');
    const block = (number: number | string, organization = 'alpha') =>
      callGeth<{ number: string; hash: string; timestamp: string }>(
        cluster,
        organizationNamespace(organization),
        `${organization}-validator-0`,
        'eth_getBlockByNumber',
        [typeof number === 'number' ? hex(number) : number, false],
      );

    beforeAll(async () => {
      ({ cluster, images } = await openSharedCluster());
      issuer = (await lightExample(cluster)).get('alpha')!;
      firstPayment = await payFirstReference(cluster, images, issuer, MEMBER);
      volume = await BackupVolume.open(cluster, 'alpha');
    });
    afterAll(async () => {
      await volume?.close();
      // A transition is permanent, so the next scenario needs a new network.
      if (cluster) await removeNetworks(cluster);
    });

    /** Replaces `spec.transitions` with one that leaves time for a rollout, and returns its block. */
    async function setTransition(): Promise<number> {
      const rolloutLength = rollOutBlocks({ validators: 4, members: 1, ...consensusDefaults });
      const at = (await head(cluster, 'alpha')) + rolloutLength + 20; // 20 blocks of margin for a busy host.
      const transitions = [
        { block: at, blockPeriodSeconds: PERIOD, requestTimeoutSeconds: 6, maxRequestTimeoutSeconds: 30 },
      ];
      await mergePatch(cluster, ['consortium', CONSORTIUM], { spec: { transitions } });
      return at;
    }

    test.skipIf(process.env.QUORUM_NIGHTLY !== '1')(
      'never rolls out a transition that four paused validators missed (QUORUM_NIGHTLY=1)',
      async () => {
        const slowly = { timeout: 600_000, interval: 2_000 };
        const nodes = await quorumNodes(cluster);
        const setRollout = async (rollout: object | null) => {
          for (const { metadata } of nodes.filter(({ spec }) => spec.role === 'Validator'))
            await mergePatch(cluster, ['quorumnode', metadata.name, '-n', metadata.namespace], { spec: { rollout } });
        };
        await setRollout({ paused: true });
        await waitReady(cluster, consoleOutput(), 60);
        const at = await setTransition();
        await expect.poll(transitionReady, slowly).toMatchObject({ reason: 'TransitionMissed' });
        expect((await consortium()).status.transitions).toMatchObject([{ block: at, state: 'Missed' }]);

        await cluster.kubectl(['delete', 'pod', 'delta-validator-0', '-n', organizationNamespace('delta')]);
        const reached = Number((await block('latest')).number);
        await setRollout(null);
        for (const { metadata } of nodes) {
          const ask = (method: string) => callGeth<Live>(cluster, metadata.namespace, `${metadata.name}-0`, method);
          await expect.poll(async () => Number(await ask('eth_blockNumber')), slowly).toBeGreaterThan(reached + 10);
          await expect
            .poll(async () => (await ask('admin_nodeInfo')).protocols.eth.config.transitions ?? [], slowly)
            .not.toContainEqual(expect.objectContaining({ block: at }));
        }
        await mergePatch(cluster, ['consortium', CONSORTIUM], { spec: { transitions: null } });
        await waitReady(cluster, consoleOutput(), 420);
      },
      1_200_000,
    );

    test('rolls a transition out one validator at a time before its block, and the chain then uses the new period', async () => {
      const [{ mostDown }, at] = await Promise.all([watchReplacement(cluster, 280), setTransition()]);
      expect(mostDown).toBe(1);
      await expect.poll(transitionReady, { timeout: 60_000, interval: 1_000 }).toMatchObject({
        reason: 'TransitionConfirmed',
        message: expect.stringMatching(new RegExp(`ready.* ${at}\\b`)),
      });
      const nodes = await quorumNodes(cluster);
      expect(nodes).toHaveLength(5);
      for (const { metadata } of nodes) {
        const pod = `${metadata.name}-0`;
        const info = await callGeth<Live>(cluster, metadata.namespace, pod, 'admin_nodeInfo');
        expect(info.protocols.eth.config.transitions, pod).toMatchObject([{ block: at, blockperiodseconds: PERIOD }]);
      }
      const reached = await head(cluster, 'alpha');
      expect(reached, 'the rollout ended before the transition block').toBeLessThan(at);

      const timeout = (at + 6 - reached) * 1_000 * PERIOD + 60_000;
      await expect.poll(() => head(cluster, 'alpha'), { timeout, interval: 1_000 }).toBeGreaterThan(at + 5);
      const times: number[] = [];
      for (let number = at - 6; number <= at + 5; number++) times.push(Number((await block(number)).timestamp));
      const gaps = times.slice(1).map((time, index) => time - times[index]!);
      expect(Math.min(...gaps.slice(0, 5)), 'period before the transition').toBe(2);
      expect(Math.min(...gaps.slice(6)), 'period of the transition').toBe(PERIOD);
      await expect
        .poll(async () => (await consortium()).status.transitions, { timeout: 60_000, interval: 1_000 })
        .toContainEqual(expect.objectContaining({ block: at, passed: true, state: 'Applied' }));
      expect(await transitionReady()).toMatchObject({ status: 'True' });
      await waitReady(cluster, consoleOutput(), 60);
      const receipts = await sendTransactions(cluster, images, issuer, [{ user: 'carol', node: MEMBER, count: 1 }]);
      expect(receipts[0]?.block, 'the signer still signs').toBeGreaterThan(at);
    }, 900_000);

    test('a cold copy stops only the member, holds the rollout lock and can be opened by geth', async () => {
      const before = await podOf(MEMBER);
      const reached = await head(cluster, 'alpha');
      const created = volume.create('alpha-cold', 500, {
        chainData: { nodeRef: { name: MEMBER }, method: 'ColdCopy' },
      });
      const stopped = poll(async () => (await podOf(MEMBER)) === undefined, {
        timeoutMs: 240_000,
        what: `pod ${MEMBER}-0 to be stopped`,
      }).then(async () => ({ holder: await lockHolder(), validators: await validatorsReady() }));
      const [{ contents }, meanwhile] = await Promise.all([created, stopped]);
      expect(meanwhile).toEqual({ holder: `${NAMESPACE}/${MEMBER}`, validators: 4 });
      expect(contents).toContain('ChainData');
      await waitReady(cluster, consoleOutput(), 200);
      expect(await podOf(MEMBER)).not.toBe(before);

      const restored = join(volume.folder, 'restored');
      const text = await volume.restore(await volume.copyOut('alpha-cold'), '--to', restored);
      expect(text).toMatch(new RegExp(`${MEMBER} .*block \\d+`));
      expect(await hashInData(join(restored, 'chain'), reached)).toBe((await block(reached)).hash);
    }, 700_000);

    testClosingCheck(() => closingCheck(cluster, EXAMPLE_NETWORK, firstPayment));

    async function podOf(name: string): Promise<string | undefined> {
      const path = ['--ignore-not-found', '-o', 'jsonpath={.metadata.uid}'];
      return (await cluster.kubectl(['get', 'pod', `${name}-0`, '-n', NAMESPACE, ...path])).stdout || undefined;
    }
    async function lockHolder(): Promise<string> {
      const path = ['-n', OPERATOR_NAMESPACE, '-o', 'jsonpath={.spec.holderIdentity}'];
      return (await cluster.kubectl(['get', 'lease', `rollout-${CONSORTIUM}`, ...path])).stdout;
    }
    async function validatorsReady(): Promise<number> {
      return [...(await validatorPods(cluster)).values()].filter(({ ready }) => ready).length;
    }
    async function hashInData(folder: string, number: number): Promise<string> {
      const query = ['--exec', `eth.getBlock(${number}).hash`, 'console'];
      const args = ['--datadir', folder, '--nodiscover', '--maxpeers', '0', '--port', '0', '--ipcdisable', ...query];
      const env = { PRIVATE_CONFIG: 'ignore', PATH: process.env.PATH };
      const { stdout } = await promisify(execFile)(process.env.GOQUORUM_BIN!, args, { env });
      return /0x[0-9a-f]{64}/.exec(stdout)?.[0] ?? stdout;
    }
  },
);
