/** Compares what `kubectl quorum plan` predicts with what the pods, the chain and the signer then do. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Plan } from '@quorum-operator/cli/plan/effect.ts';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getItems } from '@quorum-operator/tools/cluster/kubectl.ts';
import { localPinImages, localStatus } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { EXAMPLE, type Images } from '@quorum-operator/tools/demo/install.ts';
import { applyExample, waitReady } from '@quorum-operator/tools/demo/network.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { type Issuer, USER_SCOPE } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { balanceOf, closingCheck, EXAMPLE_NETWORK, testClosingCheck } from '../src/scenario/closing-check.ts';
import { quorum } from '../src/scenario/kubectl-quorum.ts';
import { lightExample, lightManifests } from '../src/scenario/light-example.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { deployTokenAs, enrolPayer, pay } from '../src/scenario/payer.ts';
import { LONGEST_GAP } from '../src/scenario/roll-out.ts';
import { hasGoQuorum, isLocal, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';
import { blockNumber, callNode, validator } from '../src/scenario/small-network.ts';

const POLL = { timeout: 300_000, interval: 1_000 };

describe.skipIf(!runsSlowScenarios() || !hasGoQuorum() || !isLocal())(
  'plan (nightly, GOQUORUM_BIN)',
  { timeout: 600_000 },
  () => {
    let cluster: Cluster;
    let images: Images;
    let alpha: Issuer;
    let folder: string;
    let manifests: Manifest[];

    const named = (name: string): Manifest => manifests.find(({ metadata }) => metadata.name === name)!;
    const pods = async (): Promise<Pod[]> =>
      (await getItems<Pod>(cluster, ['pods', '-A', '-l', 'quorum-operator.io/consortium=demo'])).filter(
        ({ metadata }) => metadata.ownerReferences?.[0]?.kind === 'StatefulSet',
      );
    const validators = () =>
      callNode<string[]>(cluster, EXAMPLE_NETWORK, 'alpha-validator', 'istanbul_getValidators', ['latest']);
    const details = ({ effects }: Plan, reason: string): Manifest[] =>
      effects.filter((effect) => effect.reason === reason).map((effect) => effect.details);

    async function plan(): Promise<Plan & { code: number }> {
      const file = join(folder, 'network.json');
      await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: manifests }));
      const { code, stdout, stderr } = await quorum(cluster, 'plan', '-f', file, '--prune', '-o', 'json');
      expect(stderr).toBe('');
      return { ...JSON.parse(stdout), code };
    }

    /** Applies the manifests, and expects the predicted pods to be replaced in their order, and no others. */
    async function applyAsPlanned(planned: Plan): Promise<void> {
      const before = await pods();
      const replaced = async (): Promise<string[]> =>
        (await pods())
          .filter(({ metadata }) =>
            before.some((old) => old.metadata.name === metadata.name && old.metadata.uid !== metadata.uid),
          )
          .sort((one, other) => one.metadata.creationTimestamp!.localeCompare(other.metadata.creationTimestamp!))
          .map(({ metadata }) => `StatefulSet ${metadata.namespace}/${metadata.ownerReferences![0]!.name}`);
      const expected = details(planned, 'Restart').map(({ workload }) => workload);
      await applyExample(cluster, manifests);
      await expect.poll(replaced, POLL).toEqual(expected);
      await waitReady(cluster, consoleOutput(), 420);
      expect(await replaced()).toEqual(expected);
      expect(await plan()).toMatchObject({ code: 0, outcome: 'NoChange' });
    }

    beforeAll(async () => {
      ({ cluster, images } = await openSharedCluster());
      folder = await mkdtemp(join(tmpdir(), 'quorum-plan-'));
      alpha = (await lightExample(cluster)).get('alpha')!;
      manifests = lightManifests(await readFile(EXAMPLE, 'utf8'));
    });
    afterAll(async () => {
      if (folder) await rm(folder, { recursive: true });
      if (cluster) await removeNetworks(cluster);
    });

    test('a new image restarts the member and then the validator, and the chain keeps sealing', async () => {
      expect(await plan()).toMatchObject({ code: 0, outcome: 'NoChange', effects: [] });
      const status = await localStatus(cluster.name);
      if (status.kind !== 'running') throw new Error(`${cluster.name} does not run`);
      const current = (await pods()).flatMap(({ spec }) => spec.containers).find(({ name }) => name === 'geth')!.image!;
      const image = (await localPinImages(status.state, [current])).get(current);
      for (const name of ['alpha-member', 'charlie-validator']) named(name).spec.image = image;

      const planned = await plan();
      expect(planned.code).toBe(3);
      expect(details(planned, 'Restart')).toMatchObject([
        { stage: 'Member', pauses: { signing: ['HsmSigner demo-alpha/alpha-signer'] } },
        { stage: 'Validator', pauses: { chain: false } },
      ]);
      const head = () => blockNumber(cluster, EXAMPLE_NETWORK, 'alpha-validator');
      const from = await head();
      await applyAsPlanned(planned);
      const blocks = Array.from(
        { length: (await head()) - from + 1 },
        (_, index) => `0x${(from + index).toString(16)}`,
      );
      const times: number[] = [];
      for (const block of blocks)
        times.push(
          Number(
            (
              await callNode<Manifest>(cluster, EXAMPLE_NETWORK, 'alpha-validator', 'eth_getBlockByNumber', [
                block,
                false,
              ])
            ).timestamp,
          ),
        );
      expect(Math.max(...times.slice(1).map((time, index) => time - times[index]!))).toBeLessThanOrEqual(LONGEST_GAP);
    });

    test('one more validator is voted in, and restarts nobody', async () => {
      manifests.push(validator({ name: 'demo', organization: 'delta' }, 'delta-second'));
      named('demo').spec.validators.push({ organization: 'delta', node: 'delta-second' });
      const planned = await plan();
      const [set] = details(planned, 'ValidatorSet');
      expect([planned.code, set.before.validators, set.after.validators]).toEqual([3, (await validators()).length, 5]);
      await applyAsPlanned(planned);
      await expect.poll(validators, POLL).toHaveLength(set.after.validators);
    });

    test('a policy lets the predicted role pay the predicted amount at once, and restarts nobody', async () => {
      const developer = await enrolPayer(cluster, images, alpha, 'alpha-member');
      const intern = { ...developer, jwt: () => alpha.token('petra', USER_SCOPE, undefined, ['intern']) };
      const payment = { token: await deployTokenAs(cluster, developer), payee: `0x${'a7'.repeat(20)}` };
      const paying = (amount: number) => pay(cluster, intern, { ...payment, amount, reference: `plan-${amount}` });
      expect(await paying(5_000_000)).toMatchObject({ state: 'refused' });

      const tokens = [{ address: payment.token, maxPerTransaction: '5000000', recipients: [payment.payee] }];
      named('alpha-signer').spec.policies.push({ name: 'interns', roles: ['intern'], tokens });
      const planned = await plan();
      const [quorumEffect, permission] = planned.effects;
      expect([planned.code, quorumEffect?.reason, permission?.reason]).toEqual([4, 'NoQuorum', 'new_permission']);
      expect(permission!.message).toMatch(new RegExp(`intern.*${payment.token}.*${payment.payee}.*5,000,000`, 'i'));
      await applyAsPlanned(planned);
      await cluster.kubectl([
        'wait',
        'hsmsigner/alpha-signer',
        '-n',
        'demo-alpha',
        '--for=condition=PoliciesLoaded',
        '--timeout=100s',
      ]);
      expect(await paying(5_000_001)).toMatchObject({ state: 'refused' });
      expect(await paying(5_000_000)).toMatchObject({ state: 'mined' });
      expect(await balanceOf(cluster, EXAMPLE_NETWORK, 'alpha-member', payment)).toBe(5_000_000);
    });

    testClosingCheck(() => closingCheck(cluster, EXAMPLE_NETWORK));
  },
);
