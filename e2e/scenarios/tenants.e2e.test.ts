/** Follows docs/tenants.md and docs/as-a-tenant.md. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { type Images, imageOf } from '@quorum-operator/tools/demo/install.ts';
import { formatUnits, toBeHex } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { editValues, setEntries, type Values } from '../src/docs/network-values.ts';
import { blocksUnder, commandsUnder } from '../src/docs/page.ts';
import { shell, userEnvironment, withProxy } from '../src/docs/quick-start.ts';
import { BREAK_GLASS, declareEmergency, endEmergency } from '../src/scenario/break-glass.ts';
import {
  balanceOf,
  closingCheck,
  type FirstPayment,
  runsClosingCheck,
  testClosingCheck,
} from '../src/scenario/closing-check.ts';
import { killUntilReplaced } from '../src/scenario/kill-pod.ts';
import { failingOf, failingRows, liveReport, unmetRows } from '../src/scenario/live-checklist.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { deployTokenAs, type Payer, pay } from '../src/scenario/payer.ts';
import { expectedResults, probeAll } from '../src/scenario/reach.ts';
import { hasCluster, openSharedCluster } from '../src/scenario/shared-cluster.ts';
import { setTrustSpread } from '../src/scenario/trust-spread.ts';

const PAGE = 'tenants.md';
const TENANT_PAGE = 'as-a-tenant.md';
const PROVIDER = { name: 'shared', organization: 'provider' };
const TENANTS = ['acme', 'globex'];
const SOON = { timeout: 300_000, interval: 2_000 };
const of = (organization: string) => ['-n', `shared-${organization}`];
const login = (tenant: string) =>
  `kubectl create token default -n shared-${tenant} --audience quorum-operator:shared:${tenant}`;

describe.skipIf(!hasCluster() || !runsClosingCheck())(
  'tenants (QUORUM_NIGHTLY=1, GOQUORUM_BIN)',
  { timeout: 900_000 },
  () => {
    const firsts: FirstPayment[] = [];
    let cluster: Cluster;
    let images: Images;
    let home: string;
    let env: NodeJS.ProcessEnv;
    let token: string;
    let payees = 0x50_000;

    const newPayee = () => toBeHex(payees++, 20);
    const [install, upgrade] = blocksUnder(PAGE, 'Start a provider', 'sh');
    const edit = async (change: (organizations: Values) => unknown) => {
      await editValues(join(home, 'shared.yaml'), ({ organizations }) => change(organizations));
      await shell(upgrade!, env);
    };
    /** Makes each edit that a section shows, and runs the commands that follow it. */
    const step = async (heading: string) => {
      const commands = blocksUnder(PAGE, heading, 'sh');
      for (const [at, entries] of blocksUnder(PAGE, heading, 'yaml').entries()) {
        await edit((organizations) => setEntries(organizations, entries));
        await shell(commands[at] ?? '', env);
      }
    };
    const reason = (tenant: string) =>
      getField(cluster, ['hsmsigner/signer', ...of(tenant)], '{.status.conditions[?(@.type=="Ready")].reason}');
    const conditionOf = (type: string) =>
      getField(cluster, ['consortium/shared'], `{.status.conditions[?(@.type=="${type}")].reason}`);
    const nodePods = () =>
      getField(cluster, ['pods', ...of('provider')], '{.items[*].metadata.uid} {.items[*].status..restartCount}');
    const payer = async (tenant: string): Promise<Payer> => ({
      namespace: `shared-${tenant}`,
      signer: 'signer',
      password: (await readFile(join(home, `quorum-${tenant}/password`), 'utf8')).trim(),
      jwt: () => shell(login(tenant), env),
    });

    /** Declares initech, whose ConfigMap `organization-ca` is empty and immutable. */
    async function addBrokenTenant(): Promise<void> {
      const own = { 'quorum-operator.io/consortium': 'shared', 'quorum-operator.io/organization': 'initech' };
      const labels = { ...own, 'app.kubernetes.io/managed-by': 'quorum-operator' };
      const ca = { immutable: true, data: { 'ca.crt': '' } };
      const items = [
        { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shared-initech', labels: own } },
        {
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { name: 'organization-ca', namespace: 'shared-initech', labels },
          ...ca,
        },
      ];
      await cluster.kubectl(['create', '-f', '-'], {
        input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
      });
      await editValues(join(home, 'shared.yaml'), ({ organizations }) => {
        organizations.initech = { entry: { tenant: true }, signer: false };
      });
      await shell(`${upgrade!.trim()} --take-ownership`, env);
      await expect.poll(() => conditionOf('TenantsHealthy'), SOON).toBe('TenantDegraded');
    }

    async function payOnce(tenant: string): Promise<FirstPayment> {
      const payee = newPayee();
      const payment = { token, payee, amount: 7, reference: payee, payer: await payer(tenant) };
      expect(await pay(cluster, payment.payer, payment)).toMatchObject({ state: 'mined' });
      return payment;
    }

    /** Pays from acme during `work`, without retries. Expects every payment to be accepted, and mined once. */
    async function underLoad(work: () => Promise<unknown>): Promise<void> {
      const payee = newPayee();
      const refusals: string[] = [];
      let sent = 0;
      let isOver = false;
      async function send(url: string) {
        for (; !isOver; await sleep(400)) {
          const body = JSON.stringify({
            token,
            receiver: payee,
            amount: '1',
            reference: `${payee}/${sent++}`,
            wait: 0,
          });
          const reply = await fetch(`${url}/v1/transfers`, {
            method: 'POST',
            headers: { 'content-type': 'application/json' },
            body,
          });
          const text = await reply.text();
          if (!reply.ok) refusals.push(text);
        }
      }
      const proxy = `kubectl quorum proxy -n shared-acme --token-command '${login('acme')}' --password-file ~/quorum-acme/password`;
      await withProxy(
        proxy,
        async (url) => {
          const load = Promise.all([url, url, url, url].map(send));
          await expect.poll(() => sent, SOON).toBeGreaterThan(20);
          await work().finally(() => {
            isOver = true;
          });
          await load;
        },
        env,
      );
      expect(refusals).toEqual([]);
      await expect.poll(() => balanceOf(cluster, PROVIDER, 'validator', { token, payee }), SOON).toBe(sent);
    }

    beforeAll(async () => {
      ({ cluster, images } = await openSharedCluster());
      await removeNetworks(cluster);
      home = await mkdtemp(join(tmpdir(), 'quorum-tenants-'));
      env = await userEnvironment(cluster, home);
    });

    afterAll(async () => {
      if (home) await rm(home, { recursive: true, force: true });
      if (cluster) await setTrustSpread(cluster, 600).then(() => removeNetworks(cluster));
    });

    test('tenants become Ready beside one with an empty CA, and no node restarts', async () => {
      await shell(install!, env);
      const before = await nodePods();
      await addBrokenTenant();
      await step('Add tenants');
      // The chart gives no consent to a tenant without a signer.
      const consent = JSON.stringify({ spec: { tenants: { organizations: ['initech', ...TENANTS] } } });
      await cluster.kubectl([
        'patch',
        'quorumnode',
        'member-1',
        'member-2',
        ...of('provider'),
        '--type=merge',
        '-p',
        consent,
      ]);
      await shell(commandsUnder(TENANT_PAGE, 'Log in'), env);
      expect(await nodePods()).toBe(before);
      expect(await conditionOf('Ready')).toBe('Running');
      expect(await conditionOf('TenantsHealthy')).toBe('TenantDegraded');
    });

    test('the broken tenant recovers when its ConfigMap is deleted', async () => {
      const emergency = await declareEmergency(cluster, 'a ConfigMap is immutable');
      await cluster.kubectl(['delete', 'configmap', 'organization-ca', ...of('initech'), ...BREAK_GLASS]);
      await endEmergency(cluster, emergency);
      await expect.poll(() => conditionOf('TenantsHealthy'), SOON).toBe('');
    });

    test('one tenant pays the other, whose statement shows the credit', async () => {
      token = await deployTokenAs(cluster, await payer('acme'));
      const [entry] = blocksUnder(TENANT_PAGE, 'Pay another tenant', 'yaml');
      await edit((organizations) => setEntries(organizations, entry!.replace('<token-address>', token)));
      const [payment, statement] = blocksUnder(TENANT_PAGE, 'Pay another tenant', 'sh').map((block) =>
        block.replaceAll('<token-address>', token).trim(),
      );
      await shell(payment!, env);
      const payee = await getField(cluster, ['hsmsigner/signer', ...of('globex')], '{.status.accounts[0].address}');
      const amount = String(await balanceOf(cluster, PROVIDER, 'validator', { token, payee }));
      await expect
        .poll(async () => JSON.parse(await shell(`${statement} -o json`, env)), SOON)
        .toMatchObject({ entries: [{ direction: 'credit', amount }], reconciled: true });
      for (const tenant of TENANTS) firsts.push(await payOnce(tenant));
    });

    test("only a tenant's gateways reach the serving nodes, and only their gateway port", async () => {
      const address = (organization: string, instance: string) =>
        getField(
          cluster,
          [
            'pods',
            ...of(organization),
            '-l',
            `app.kubernetes.io/instance=${instance},quorum-operator.io/component in (node,signer)`,
          ],
          '{.items[0].status.podIP}',
        );
      const member = await address('provider', 'member-1');
      const targets = {
        gateway: `${member}:8443`,
        ops: `${member}:9443`,
        peer: `${member}:30303`,
        validator: `${await address('provider', 'validator')}:8443`,
        globex: `${await address('globex', 'signer')}:8443`,
      };
      const labels = JSON.parse(
        await getField(cluster, ['deployment/signer', ...of('acme')], '{.spec.template.metadata.labels}'),
      );
      const probers = [
        { name: 'gateway', namespace: 'shared-acme', labels, allowed: ['gateway'] },
        { name: 'other', namespace: 'shared-acme', allowed: [] },
      ];
      expect(await probeAll(cluster, imageOf(images, 'fixture-client'), probers, targets)).toEqual(
        expectedResults(probers, targets),
      );
    });

    test('the checklist accepts that path, and fails for a wider one', async () => {
      const report = () => liveReport(cluster, 'shared');
      const id = 'host.rpc-firewall';
      await expect.poll(async () => unmetRows(await report(), [{ id, verdict: 'Pass' }]), SOON).toEqual([]);
      await expect.poll(async () => failingRows(failingOf(await report(), { relaxed: false })), SOON).toEqual({});
      const from = [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'shared-acme' } } }];
      const input = JSON.stringify({
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'wider', namespace: 'shared-provider' },
        spec: { podSelector: {}, ingress: [{ from, ports: [{ port: 8443 }] }] },
      });
      const emergency = await declareEmergency(cluster, "a policy admits all of a tenant's pods");
      await cluster.kubectl(['create', '-f', '-', ...BREAK_GLASS], { input });
      await expect
        .poll(async () => unmetRows(await report(), [{ id, name: 'member-1', verdict: 'Fail', reason: /wider/ }]), SOON)
        .toEqual([]);
      await cluster.kubectl(['delete', '-f', '-', ...BREAK_GLASS], { input });
      await endEmergency(cluster, emergency);
    });

    test("loses no payment while each of the host's members is killed", () =>
      underLoad(async () => {
        for (const member of ['member-1', 'member-2']) {
          await killUntilReplaced(cluster, 'shared-provider', `${member}-0`);
          await shell(`kubectl wait quorumnode/${member} -n shared-provider --for=condition=Ready --timeout=4m`, env);
        }
      }));

    test("loses no payment while the operator restarts, and the tenant's and the host's CAs are rotated", () =>
      underLoad(async () => {
        await setTrustSpread(cluster, 45);
        const rotate = async (organization: string) => {
          const ca = ['organization-ca', ...of(organization)];
          const bundle = () => getField(cluster, ['configmap', ...ca], '{.data.ca\\.crt}');
          const old = (await bundle()).trim();
          await cluster.kubectl(['annotate', 'secret', ...ca, 'quorum-operator.io/rotate=1']);
          await expect.poll(bundle, SOON).not.toContain(old);
        };
        await Promise.all(['acme', 'provider'].map(rotate));
        await payOnce('globex');
      }));

    test('withdrawn consent leaves one tenant only its records, and restarts no node', async () => {
      const before = await nodePods();
      await underLoad(async () => {
        await step('Withdraw consent');
        await expect.poll(() => reason('globex'), SOON).toBe('HostNotServing');
        const as = `-n shared-globex --token-command '${login('globex')}'`;
        await expect
          .poll(() => shell(`kubectl quorum balance --token ${token} ${as} 2>&1 || true`, env), SOON)
          .toContain('unavailable');
        expect(await shell(`kubectl quorum payments -o json ${as}`, env)).toContain(firsts[1]!.reference);
      });
      expect(await nodePods()).toBe(before);
    });

    test('one tenant gets its own node, and becomes the host of the other', async () => {
      await step('Give a tenant its own node');
      await step('Change the host');
      for (const tenant of TENANTS) await payOnce(tenant);
    });

    test('a tenant leaves with its funds and records, and nothing of it remains', async () => {
      const account = await getField(cluster, ['hsmsigner/signer', ...of('globex')], '{.status.accounts[0].address}');
      const onChain = (payee: string) => balanceOf(cluster, PROVIDER, 'validator', { token, payee });
      const [balance, successor] = [await onChain(account), newPayee()];
      const [moveFunds, takeRecords] = blocksUnder(TENANT_PAGE, 'Leave', 'sh').map((block) =>
        block
          .replaceAll('<token-address>', token)
          .replace('<balance>', formatUnits(balance, 6))
          .replace('<new-address>', successor),
      );
      await shell(moveFunds!, env);
      await expect.poll(() => Promise.all([account, successor].map(onChain)), SOON).toEqual([0, balance]);
      await expect.poll(() => shell(takeRecords!, env), SOON).toContain('No problems found');
      for (const file of ['statement.csv', 'audit.jsonl'])
        expect((await readFile(join(home, 'quorum-globex', file), 'utf8')).toLowerCase()).toContain(successor);

      // A validator's own ConfigMap changes every minute, with the highest block.
      const shared = ['configmaps,secrets,networkpolicies', '-l', 'quorum-operator.io/component=consortium'];
      const versions = () => getField(cluster, [...shared, ...of('provider')], '{.items[*].metadata.resourceVersion}');
      const before = await versions();
      expect(before).not.toBe('');
      await underLoad(async () => {
        await edit((organizations) => delete organizations.globex);
        const departed = () => getField(cluster, ['consortium/shared'], '{.status.departed[*].remains[*]}');
        await expect.poll(departed, SOON).toBe('Namespace shared-globex');
        await shell(commandsUnder(PAGE, 'Remove a tenant'), env);
        await expect.poll(() => conditionOf('DeparturesComplete'), SOON).toBe('');
      });
      expect(await versions()).toBe(before);
      expect(await conditionOf('Ready')).toBe('Running');
      await expect
        .poll(async () => failingRows(failingOf(await liveReport(cluster, 'shared'), { relaxed: false })), SOON)
        .toEqual({});
    });

    testClosingCheck(() => closingCheck(cluster, PROVIDER, firsts[0]!));
  },
);
