/** The life of a network that is one values file. For each tool, the tests are one story on one chain, and run in order. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { ensureSystemPrograms } from '@quorum-operator/common/test/programs/system-programs.ts';
import { getField, kubectlWithin } from '@quorum-operator/tools/cluster/kubectl.ts';
import { consoleOutput } from '@quorum-operator/tools/demo/output.ts';
import { toBeHex } from 'ethers';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { editValues, readmeNetwork, type Values } from '../src/docs/network-values.ts';
import { shell, userEnvironment } from '../src/docs/quick-start.ts';
import { deliverWithArgoCd } from '../src/gitops/argocd.ts';
import { deliverWithFlux } from '../src/gitops/flux.ts';
import type { ChartDelivery, PipelineOptions } from '../src/gitops/pipeline.ts';
import { Processes } from '../src/gitops/processes.ts';
import { Repository } from '../src/gitops/repository.ts';
import {
  balanceOf,
  closingCheck,
  type FirstPayment,
  runsClosingCheck,
  testClosingCheck,
} from '../src/scenario/closing-check.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { deployTokenAs, type Payer, pay, payFile } from '../src/scenario/payer.ts';
import { openSharedCluster } from '../src/scenario/shared-cluster.ts';
import { blockNumber, callNode } from '../src/scenario/small-network.ts';

const ALPHA = { name: 'banks', organization: 'alpha' };
const SOON = { timeout: 300_000, interval: 2_000 };
/** In base units. */
const ONE_TOKEN = 1_000_000;
const OWNED = ['-A', '-l', 'quorum-operator.io/consortium=banks'];
const LOGIN = 'kubectl create token default -n banks-acme --audience quorum-operator:banks:acme';

async function deliverWithHelm(_: PipelineOptions, env: NodeJS.ProcessEnv): Promise<ChartDelivery> {
  return {
    apply: async (values) => void (await shell(readmeNetwork().install.replace('banks.yaml', values), env)),
    // The README's command returns when the values are applied, and checks no health.
    problem: async () => undefined,
    remove: async () => void (await shell('helm uninstall banks --wait', env)),
    uninstall: async () => undefined,
  };
}

const TOOLS = [
  { name: 'Helm', start: deliverWithHelm },
  { name: 'Argo CD', start: deliverWithArgoCd },
  { name: 'Flux', start: deliverWithFlux },
];

describe.skipIf(!runsClosingCheck()).each(TOOLS)(
  "a network from the README's values, with $name (QUORUM_NIGHTLY=1, GOQUORUM_BIN)",
  { timeout: 600_000 },
  (tool) => {
    let processes: Processes;
    let delivery: ChartDelivery;
    let cluster: Cluster;
    let home: string;
    let env: NodeJS.ProcessEnv;
    let payer: Payer;
    let first: FirstPayment;

    const file = () => join(home, 'banks.yaml');
    const upgrade = async (edit?: (values: Values) => unknown) => {
      if (edit) await editValues(file(), edit);
      await delivery.apply(file());
    };
    const untilHealthy = () => expect.poll(delivery.problem, SOON).toBeUndefined();
    const reasonOf = (...resource: string[]) =>
      getField(cluster, resource, '{.status.conditions[?(@.type=="Ready")].reason}');
    const untilReady = async () => {
      await untilHealthy();
      const members = ['quorumnodes,hsmsigners', '-A', '--all'];
      for (const resources of [members, ['consortium/banks']])
        await kubectlWithin(cluster, 360, ['wait', ...resources, '--for=condition=Ready']);
    };
    const onChain = <T>(method: string, ...params: unknown[]) =>
      callNode<T>(cluster, ALPHA, 'validator', method, params);
    const validators = async () => (await onChain<string[]>('istanbul_getValidators')).map((one) => one.toLowerCase());
    const addressOf = async (bank: string) =>
      (await getField(cluster, ['quorumnode/validator', '-n', `banks-${bank}`], '{.status.address}')).toLowerCase();
    const account = () => getField(cluster, ['hsmsigner/signer', '-n', 'banks-acme'], '{.status.accounts[0].address}');
    const head = () => onChain<{ number: string; hash: string }>('eth_getBlockByNumber', 'latest', false);
    const expectContinues = async ({ number, hash }: { number: string; hash: string }) => {
      await expect.poll(() => blockNumber(cluster, ALPHA, 'validator'), SOON).toBeGreaterThan(Number(number) + 2);
      expect(await onChain('eth_getBlockByNumber', number, false)).toMatchObject({ hash });
    };
    const paid = (payee: string) => balanceOf(cluster, ALPHA, 'validator', { token: first.token, payee });
    const payOnce = async (token: string, payee: string): Promise<FirstPayment> => {
      const payment = { token, payee, amount: 7, reference: payee, payer };
      // After its database restarts, a signer waits up to 30 seconds for the gateways that are gone.
      await expect
        .poll(() => pay(cluster, payer, payment, '--idempotency-key', payee), { ...SOON, timeout: 120_000 })
        .toMatchObject({ state: 'mined' });
      return payment;
    };
    /** The names and UIDs of the key Secrets and claims. */
    const keysAndVolumes = async () => {
      const path = '{range .items[*]}{.metadata.namespace}/{.metadata.name} {.metadata.uid}{"\\n"}{end}';
      const lines = (await getField(cluster, ['secrets,pvc', '-A'], path)).split('\n');
      return lines.filter((line) => /^banks-\w+\/(data-\S+|organization-ca|\S+-(nodekey|token|pin)) /.test(line));
    };

    beforeAll(async () => {
      ({ cluster } = await openSharedCluster());
      await removeNetworks(cluster);
      home = await mkdtemp(join(tmpdir(), 'quorum-network-'));
      env = await userEnvironment(cluster, home);
      const { issuer } = JSON.parse(await shell('kubectl get --raw /.well-known/openid-configuration', env));
      await writeFile(file(), readmeNetwork().values.replace(/issuer: .*/, `issuer: ${issuer}`));
      const { line: log } = consoleOutput();
      await ensureSystemPrograms(['git', 'setpriv'], log);
      processes = new Processes(home);
      const repository = await Repository.create(join(home, 'repository'));
      delivery = await tool.start({ cluster, repository, processes, log }, env);
    }, 3_600_000);

    beforeEach(({ onTestFailed }) => onTestFailed(async () => console.error(await processes.logs())));

    afterAll(async () => {
      await processes?.stop();
      await delivery?.uninstall();
      if (cluster) await removeNetworks(cluster);
      if (home) await rm(home, { recursive: true, force: true });
    });

    test('three banks seal blocks', async () => {
      await upgrade();
      await untilReady();
      const addresses = await Promise.all(['alpha', 'bravo', 'charlie'].map(addressOf));
      expect((await validators()).sort()).toEqual(addresses.sort());
    });

    test('a tenant is one more line, restarts no pod, and pays', async () => {
      const pods = () => getField(cluster, ['pod/validator-0', '-n', 'banks-alpha'], '{.metadata.uid}');
      const before = await pods();
      await writeFile(file(), (await readFile(file(), 'utf8')).replace('# acme:', 'acme:'));
      await upgrade();
      await untilReady();
      payer = {
        namespace: 'banks-acme',
        signer: 'signer',
        password: 'test-only password',
        jwt: () => shell(LOGIN, env),
      };
      await writeFile(join(home, 'password'), payer.password, { mode: 0o600 });
      await shell(
        `kubectl quorum signer init -n banks-acme --token-command '${LOGIN}' --new-password-file ~/password`,
        env,
      );
      first = await payOnce(await deployTokenAs(cluster, payer), toBeHex(0x50_000, 20));
      expect(await paid(first.payee)).toBe(first.amount);
      expect(await pods()).toBe(before);
    });

    test("a removed bank's validator is voted out after a confirmation, and its keys and volumes stay", async () => {
      const node = ['quorumnode/validator', '-n', 'banks-charlie'];
      const [kept, staying] = [await keysAndVolumes(), await Promise.all(['alpha', 'bravo'].map(addressOf))];
      expect(kept.filter((line) => line.startsWith('banks-charlie/'))).toHaveLength(6);
      await upgrade(({ organizations }) => delete organizations.charlie);
      await expect.poll(() => reasonOf(...node), SOON).toBe('RemovalNeedsConfirmation');
      await expectContinues(await head());
      await cluster.kubectl(['annotate', ...node, 'quorum-operator.io/confirm-removal=validator']);
      await kubectlWithin(cluster, 240, ['wait', ...node, '--for=delete']);
      expect((await validators()).sort()).toEqual(staying.sort());
      await expectContinues(await head());
      await untilReady();
      expect(await keysAndVolumes()).toEqual(kept);
    });

    test('a file that is pending when the network hibernates is mined once after it wakes', async () => {
      const payees = Array.from({ length: 20 }, (_, row) => toBeHex(0x60_000 + row, 20));
      // Without one of the two validators, no block can take the file.
      const atBravo = (...args: string[]) => cluster.kubectl([...args, '-n', 'banks-bravo']);
      await atBravo('create', 'quota', 'none', '--hard=pods=0');
      await kubectlWithin(cluster, 60, ['delete', 'pod', 'validator-0', '-n', 'banks-bravo']);
      await payFile(cluster, payer, first.token, payees);
      const pending = async () => Number((await onChain<{ pending: string }>('txpool_status')).pending);
      await expect.poll(pending, SOON).toBe(payees.length);
      const last = await head();

      await upgrade(({ consortium }) => Object.assign(consortium, { hibernate: true }));
      await expect.poll(() => reasonOf('consortium/banks'), SOON).toBe('Hibernated');
      await untilHealthy();
      const running = ['pods', ...OWNED, '--field-selector=status.phase!=Succeeded'];
      expect(await getField(cluster, running, '{.items[*].metadata.name}')).toBe('');
      await atBravo('delete', 'quota', 'none');

      await upgrade(({ consortium }) => delete consortium.hibernate);
      await expect.poll(() => reasonOf('consortium/banks'), SOON).toBe('Running');
      await untilReady();
      await expect.poll(() => Promise.all(payees.map(paid)), SOON).toEqual(payees.map(() => ONE_TOKEN));
      await expectContinues(last);
      // The token's creation, the first payment and the rows are all that the account has sent.
      expect(Number(await onChain('eth_getTransactionCount', await account(), 'pending'))).toBe(2 + payees.length);
    });

    test('a new installation after an uninstall has the same chain, validators, keys and users', async () => {
      const [kept, set, last] = [await keysAndVolumes(), await validators(), await head()];
      await delivery.remove();
      await expect.poll(() => getField(cluster, ['pods', ...OWNED], '{.items[*].metadata.name}'), SOON).toBe('');
      expect(await getField(cluster, ['quorum', '-A'], '{.items[*].metadata.name}')).toBe('');
      await upgrade();
      await untilReady();
      await expectContinues(last);
      expect(await validators()).toEqual(set);
      expect(await keysAndVolumes()).toEqual(kept);
      const { payee, amount } = await payOnce(first.token, toBeHex(0x50_001, 20));
      expect(await paid(payee)).toBe(amount);
    });

    test('the tenant list shows the state, account and calls of the tenant', async () => {
      await expect
        .poll(async () => JSON.parse(await shell('kubectl quorum tenants -o json', env)), SOON)
        .toMatchObject([
          {
            tenant: 'acme',
            host: 'alpha',
            state: 'Ready',
            accounts: [await account()],
            calls: expect.toSatisfy((n) => n > 0),
          },
        ]);
    });

    testClosingCheck(() => closingCheck(cluster, ALPHA, first));
  },
);
