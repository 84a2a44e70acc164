import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rotateAccount } from '@quorum-operator/cli/rotate/account/command.ts';
import { signer as signerCommand } from '@quorum-operator/cli/signer/command.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { policiesHash } from '@quorum-operator/common/policies/document.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { getField } from '@quorum-operator/tools/cluster/kubectl.ts';
import { ADMINISTRATOR } from '@quorum-operator/tools/demo/enrolment.ts';
import { applyManifests, type Images } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE, CONSORTIUM, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import { ADMIN_SCOPE, type Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { searchPods } from '../src/scenario/canary.ts';
import { DEPLOYMENT_SIGNER, deploymentSigner } from '../src/scenario/deployment-signer.ts';
import { startGatewayLoad } from '../src/scenario/gateway-load.ts';
import { type ExpectedRow, liveReport, unmetRows } from '../src/scenario/live-checklist.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import { hasCluster, isLocal, openSharedCluster, runsSlowScenarios } from '../src/scenario/shared-cluster.ts';

const NAME = DEPLOYMENT_SIGNER;
const namespace = organizationNamespace('alpha');

describe.skipIf(!hasCluster())('a signer with placement Deployment', () => {
  let cluster: Cluster;
  let images: Images;
  let issuers: Map<string, Issuer>;

  const kubectl = async (...args: string[]) => (await cluster.kubectl([...args, '-n', namespace])).stdout;
  const pods = async () =>
    (await kubectl('get', 'pods', '-l', `quorum-operator.io/signer=${NAME}`, '-o', 'name')).split('\n').filter(Boolean);

  beforeAll(async () => {
    ({ cluster, images } = await openSharedCluster());
    issuers = await onlyExample(cluster);
    await applyManifests(cluster, [deploymentSigner]);
    await kubectl('wait', `hsmsigner/${NAME}`, '--for=condition=Ready', '--timeout=300s');
  });

  afterAll(async () => {
    await kubectl('delete', 'hsmsigner', NAME, '--ignore-not-found', '--timeout=120s');
  });

  test('has two pods, and node pods do not refer to it', async () => {
    expect(await pods()).toHaveLength(2);
    const node = JSON.parse(await kubectl('get', 'pod', 'alpha-member-0', '-o', 'json'));
    expect(JSON.stringify(node)).not.toContain(NAME);
    const condition = 'jsonpath={.status.conditions[?(@.type=="SignersReady")].reason}';
    expect(await kubectl('get', 'hsmsigner', NAME, '-o', condition)).toBe('SignersServing');
  });

  test.skipIf(!runsSlowScenarios())(
    'passes the gateway controls (QUORUM_NIGHTLY=1, or its file is named)',
    async () => {
      const rows = ['host.rpc-firewall', 'client.authorization', 'client.cors'].map(
        (id): ExpectedRow => ({ id, name: NAME, verdict: 'Pass' }),
      );
      await expect
        .poll(async () => unmetRows(await liveReport(cluster, CONSORTIUM), rows), { timeout: 300_000, interval: 3_000 })
        .toEqual([]);
    },
    360_000,
  );

  test('keeps signing while one of its pods is deleted', async () => {
    const send = (user: string, count: number, everyMs?: number) =>
      sendTransactions(cluster, images, issuers.get('alpha') as Issuer, [
        { user, node: NAME, signer: NAME, count, ...(everyMs === undefined ? {} : { everyMs }) },
      ]);
    const before = await send('alice', 3);
    expect(before).toHaveLength(3);
    const [first] = await pods();
    await kubectl('delete', first!, '--wait=false');
    const after = await send('alice', 5);
    expect(after).toHaveLength(5);
    const nonces = [...before, ...after].map(({ nonce }) => nonce).sort((a, b) => a - b);
    expect(nonces).toEqual(nonces.map((_, index) => index));
    await kubectl('wait', `hsmsigner/${NAME}`, '--for=condition=Ready', '--timeout=180s');
    expect(await pods()).toHaveLength(2);
  });

  test.skipIf(!runsSlowScenarios()).each([
    ['its own pods', NAME, pods],
    ['the pod of a node', 'alpha-signer', async () => ['pod/alpha-member-0']],
  ])(
    "no request through the signer's Service fails during a restart of %s (QUORUM_NIGHTLY=1, or its file is named)",
    async (_, signer, restarted) => {
      const readyEndpoints = async () => {
        const path = 'jsonpath={.items[*].endpoints[*].conditions.ready}';
        const ready = await kubectl('get', 'endpointslices', '-l', `kubernetes.io/service-name=${signer}`, '-o', path);
        return ready.split(' ').filter((each) => each === 'true').length;
      };
      const load = await startGatewayLoad(cluster, images, issuers.get('alpha') as Issuer, signer);
      const served = async () => {
        await expect.poll(readyEndpoints, pollOptions).toBe(2);
        const requests = async () => (await load.report())?.kept.requests ?? 0;
        const before = await requests();
        await expect.poll(requests, pollOptions).toBeGreaterThan(before + 10);
      };
      try {
        await served();
        for (const pod of await restarted()) {
          await kubectl('delete', pod, '--timeout=120s');
          await served();
        }
        const { kept, fresh, errors } = (await load.report())!;
        expect([kept.failures, fresh.failures], errors.join('\n')).toEqual([0, 0]);
      } finally {
        await load.stop();
      }
    },
    600_000,
  );

  test('gateways load changed policies without a restart', async () => {
    const uids = async () =>
      kubectl('get', 'pods', '-l', `quorum-operator.io/signer=${NAME}`, '-o', 'jsonpath={.items[*].metadata.uid}');
    const running = await uids();
    const policies = [{ name: 'desk', accounts: ['default'], everyone: true, maxValuePerTransaction: '1000' }];
    await kubectl('patch', 'hsmsigner', NAME, '--type=merge', '-p', JSON.stringify({ spec: { policies } }));
    await vi.waitFor(async () => {
      const { spec, status } = await hsmSigner();
      const hash = policiesHash(spec.policies);
      expect(status?.policies?.doors).toMatchObject([{ hash }, { hash }]);
    }, pollOptions);
    expect(await uids()).toBe(running);
  }, 600_000);

  test.skipIf(!runsSlowScenarios())(
    'after an account rotation the new key signs and the old one is retired (QUORUM_NIGHTLY=1, or its file is named)',
    () => rotate('default', 'second'),
    600_000,
  );

  test.skipIf(!runsSlowScenarios())(
    'an account is rotated after a PIN rotation (QUORUM_NIGHTLY=1, or its file is named)',
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'quorum-placement-'));
      onTestFinished(() => rmSync(folder, { recursive: true }));
      const passwords = JSON.parse(await secret(CLIENT_NAMESPACE, 'passwords-alpha', 'passwords'));
      writeFileSync(join(folder, 'jwt'), await issuers.get('alpha')!.token(ADMINISTRATOR, ADMIN_SCOPE));
      writeFileSync(join(folder, 'password'), passwords[ADMINISTRATOR]);
      const files = ['--token-file', join(folder, 'jwt'), '--password-file', join(folder, 'password')];
      expect(await signerCommand(['pin', 'rotate', ...where(), ...files])).toBe(0);
      await rotate('second', 'third');
    },
    900_000,
  );

  test.skipIf(!isLocal())(
    "no password or PIN appears in the pods' logs, files, environment or arguments, and the search finds a planted value",
    async () => {
      const passwords = Object.values(JSON.parse(await secret(CLIENT_NAMESPACE, 'passwords-alpha', 'passwords')));
      const pins = [await secret(namespace, `${NAME}-pin`, 'account-pin')];
      pins.push(await secret(namespace, 'alpha-signer-pin', 'account-pin'));
      const secrets = [...(passwords as string[]), ...pins];
      for (const each of secrets) expect(each.length).toBeGreaterThan(7);
      const search = await searchPods(cluster, namespace, secrets);
      expect(search.found).toEqual([]);
      expect(search.logs).toBeGreaterThan(5);
      expect(search.processes).toBeGreaterThan(10);
      expect(search.databaseFiles).toBeGreaterThan(100);

      // Control for the search: a random user name must be found in the log, the audit log and the database.
      const planted = `planted-${randomBytes(9).toString('hex')}`;
      const sender = { user: planted, node: NAME, signer: NAME, count: 1 };
      await sendTransactions(cluster, images, issuers.get('alpha') as Issuer, [sender]);
      const { found } = await searchPods(cluster, namespace, [planted, 'SOFTHSM2_CONF', '/app/main.mjs', NAME]);
      const locations = found.map(({ location }) => location);
      const kinds = [/^log of alpha-desk/, /^environ of alpha-desk/, /^cmdline of alpha-desk/];
      for (const kind of [...kinds, /postgres .*\/(base|pg_wal)\//, /alpha-desk\S* \/etc\/quorum/]) {
        expect(locations.filter((place) => kind.test(place))).not.toEqual([]);
      }
    },
    300_000,
  );

  const pollOptions = { timeout: 300_000, interval: 2_000 };

  async function secret(where: string, name: string, key: string): Promise<string> {
    const stdout = await getField(cluster, ['secret', name, '-n', where], `{.data.${key}}`);
    return Buffer.from(stdout, 'base64').toString('utf8');
  }

  const hsmSigner = async (): Promise<HsmSigner> => JSON.parse(await kubectl('get', 'hsmsigner', NAME, '-o', 'json'));

  function where(): string[] {
    const context = cluster.context === undefined ? [] : ['--context', cluster.context];
    return ['--signer', NAME, '-n', namespace, '--kubeconfig', cluster.kubeconfig, ...context];
  }

  async function rotate(from: string, to: string): Promise<void> {
    const names = [from, '--to', to];
    const send = (count: number) =>
      sendTransactions(cluster, images, issuers.get('alpha') as Issuer, [
        { user: 'alice', node: NAME, signer: NAME, count },
      ]);
    await applyStep(names, 'declare');
    expect((await hsmSigner()).spec.policies[0]?.accounts).toEqual(expect.arrayContaining([from, to]));
    await waitForStep(names, 'verify');
    await rolledOut();
    // The user's login lets a gateway test the new key.
    await send(1);
    await waitForStep(names, 'move');
    await applyStep([...names, '--moved'], 'retire');
    await vi.waitFor(async () => expect((await rotation(names)).complete).toBe(true), pollOptions);
    await rolledOut();
    const [old, fresh] = (await hsmSigner()).status!.accounts!.slice(-2);
    expect(old).toMatchObject({ name: from, retired: true, publicKey: expect.stringMatching(/^0x04/) });
    expect(fresh).toMatchObject({ name: to, verified: true });
    expect((await send(2)).map((receipt) => [receipt.from.toLowerCase(), receipt.nonce])).toEqual([
      [fresh!.address.toLowerCase(), 0],
      [fresh!.address.toLowerCase(), 1],
    ]);
  }

  async function rotation(args: string[]): Promise<{ complete: boolean; steps: { id: string; state: string }[] }> {
    let text = '';
    const write = vi.spyOn(process.stdout, 'write').mockImplementation((part) => {
      text += part;
      return true;
    });
    try {
      await rotateAccount([...args, '-o', 'json', ...where()]);
      return JSON.parse(text);
    } finally {
      write.mockRestore();
    }
  }

  async function rolledOut(): Promise<void> {
    await kubectl('rollout', 'status', `deployment/${NAME}`, '--timeout=240s');
    await vi.waitFor(async () => expect(await pods()).toHaveLength(2), pollOptions);
  }

  const waitForStep = (args: string[], id: string) =>
    vi.waitFor(async () => {
      const { steps } = await rotation(args);
      expect(steps.find(({ state }) => state === 'now')).toMatchObject({ id });
    }, pollOptions);

  /** Retries, because `--apply` changes nothing while the signer is not Ready, as just after a rollout. */
  const applyStep = (args: string[], id: string) =>
    vi.waitFor(async () => {
      const { steps } = await rotation([...args, '--apply']);
      expect(steps.find((step) => step.id === id)).toMatchObject({ state: 'done' });
    }, pollOptions);
});
