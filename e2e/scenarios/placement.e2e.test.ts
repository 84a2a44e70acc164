import { randomBytes } from 'node:crypto';
import { rotateAccount } from '@quorum-operator/cli/rotate-account.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests, type Images } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE, organizationNamespace } from '@quorum-operator/tools/demo/network.ts';
import { sendTransactions } from '@quorum-operator/tools/demo/transact.ts';
import type { Issuer } from '@quorum-operator/tools/demo/users.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { searchPods } from '../src/scenario/canary.ts';
import { startDoorLoad } from '../src/scenario/door-load.ts';
import { onlyExample } from '../src/scenario/only-example.ts';
import { OWN_SIGNER, ownSigner } from '../src/scenario/own-signer.ts';
import { hasCluster, isLocal, openStage } from '../src/scenario/stage.ts';

const NAME = OWN_SIGNER;
const namespace = organizationNamespace('alpha');

describe.skipIf(!hasCluster())('a signer with pods of its own', () => {
  let cluster: Cluster;
  let images: Images;
  let issuers: Map<string, Issuer>;

  const kubectl = async (...args: string[]) => (await cluster.kubectl([...args, '-n', namespace])).stdout;
  const pods = async () =>
    (await kubectl('get', 'pods', '-l', `quorum-operator.io/signer=${NAME}`, '-o', 'name')).split('\n').filter(Boolean);

  beforeAll(async () => {
    ({ cluster, images } = await openStage());
    issuers = await onlyExample(cluster);
    await applyManifests(cluster, [ownSigner]);
    await kubectl('wait', `hsmsigner/${NAME}`, '--for=condition=Ready', '--timeout=300s');
  });

  afterAll(async () => {
    await kubectl('delete', 'hsmsigner', NAME, '--ignore-not-found', '--timeout=120s');
  });

  test('has two pods, and no node carries anything of it', async () => {
    expect(await pods()).toHaveLength(2);
    const node = JSON.parse(await kubectl('get', 'pod', 'alpha-member-0', '-o', 'json'));
    expect(JSON.stringify(node)).not.toContain(NAME);
    const condition = 'jsonpath={.status.conditions[?(@.type=="SignersReady")].reason}';
    expect(await kubectl('get', 'hsmsigner', NAME, '-o', condition)).toBe('SignersServing');
  });

  test('users transact through it, also while one of its pods is taken away', async () => {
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

  test.each([
    ['its own pods', NAME, pods],
    ['the pod of a node', 'alpha-signer', async () => ['pod/alpha-member-0']],
  ])(
    'no request through the Service of a signer fails during a restart of %s',
    async (_, signer, restarted) => {
      const readyEndpoints = async () => {
        const path = 'jsonpath={.items[*].endpoints[*].conditions.ready}';
        const ready = await kubectl('get', 'endpointslices', '-l', `kubernetes.io/service-name=${signer}`, '-o', path);
        return ready.split(' ').filter((each) => each === 'true').length;
      };
      const load = await startDoorLoad(cluster, images, issuers.get('alpha') as Issuer, signer);
      const served = async () => {
        await expect.poll(readyEndpoints, patience).toBe(2);
        const requests = async () => (await load.report())?.kept.requests ?? 0;
        const before = await requests();
        await expect.poll(requests, patience).toBeGreaterThan(before + 10);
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

  test('an account is rotated: doors take the policies without a restart, then the new key signs and the old one no more', async () => {
    const uids = async () =>
      kubectl('get', 'pods', '-l', `quorum-operator.io/signer=${NAME}`, '-o', 'jsonpath={.items[*].metadata.uid}');
    const before = await rotation();
    expect(before.steps[0]).toMatchObject({ id: 'declare', state: 'now' });
    await declared('declare');
    await reached('allow');
    await rolledOut();
    const running = await uids();
    await declared('allow');
    // the ConfigMap has changed: every door says that it goes by the new policies, and none was restarted for it
    await reached('move');
    expect(await uids()).toBe(running);
    const policies = JSON.parse(await kubectl('get', 'hsmsigner', NAME, '-o', 'jsonpath={.status.policies}'));
    expect(policies.doors).toHaveLength(2);
    for (const { hash } of policies.doors) expect(hash).toBe(policies.hash);

    await declared('retire', '--moved');
    await vi.waitFor(async () => expect((await rotation()).complete).toBe(true), patience);
    await rolledOut();
    const [old, fresh] = JSON.parse(await kubectl('get', 'hsmsigner', NAME, '-o', 'jsonpath={.status.accounts}'));
    expect(old).toMatchObject({ name: 'default', retired: true, publicKey: expect.stringMatching(/^0x04/) });
    const sender = { user: 'alice', node: NAME, signer: NAME, count: 2 };
    const receipts = await sendTransactions(cluster, images, issuers.get('alpha') as Issuer, [sender]);
    expect(receipts.map(({ from, nonce }) => [from.toLowerCase(), nonce])).toEqual([
      [fresh.address.toLowerCase(), 0],
      [fresh.address.toLowerCase(), 1],
    ]);
  }, 600_000);

  test.skipIf(!isLocal())(
    'in a local cluster: no password and no PIN in any log, file, environment or argument of the pods; what is planted is found',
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

      // a user whose name is as random as a password: the log, the audit log and the database have it
      const planted = `planted-${randomBytes(9).toString('hex')}`;
      const sender = { user: planted, node: NAME, signer: NAME, count: 1 };
      await sendTransactions(cluster, images, issuers.get('alpha') as Issuer, [sender]);
      const { found } = await searchPods(cluster, namespace, [planted, 'SOFTHSM2_CONF', '/app/main.mjs', NAME]);
      const places = found.map(({ place }) => place);
      const kinds = [/^log of alpha-desk/, /^environ of alpha-desk/, /^cmdline of alpha-desk/];
      for (const kind of [...kinds, /postgres .*\/(base|pg_wal)\//, /alpha-desk\S* \/etc\/quorum/]) {
        expect(places.filter((place) => kind.test(place))).not.toEqual([]);
      }
    },
    300_000,
  );

  const patience = { timeout: 300_000, interval: 2_000 };

  async function secret(where: string, name: string, key: string): Promise<string> {
    const path = `jsonpath={.data.${key}}`;
    const { stdout } = await cluster.kubectl(['get', 'secret', name, '-n', where, '-o', path]);
    return Buffer.from(stdout, 'base64').toString('utf8');
  }

  /** `kubectl quorum rotate account`, as somebody with the rights of the kubeconfig. */
  async function rotation(...more: string[]): Promise<{ complete: boolean; steps: { id: string; state: string }[] }> {
    let text = '';
    const write = vi.spyOn(process.stdout, 'write').mockImplementation((part) => {
      text += part;
      return true;
    });
    const context = cluster.context === undefined ? [] : ['--context', cluster.context];
    try {
      const where = ['--signer', NAME, '-n', namespace, '--kubeconfig', cluster.kubeconfig, ...context];
      await rotateAccount(['default', '--to', 'second', '-o', 'json', ...where, ...more]);
      return JSON.parse(text);
    } finally {
      write.mockRestore();
    }
  }

  /** All pods are of the present template, and those before are gone. */
  async function rolledOut(): Promise<void> {
    await kubectl('rollout', 'status', `deployment/${NAME}`, '--timeout=240s');
    await vi.waitFor(async () => expect(await pods()).toHaveLength(2), patience);
  }

  const reached = (id: string) =>
    vi.waitFor(async () => {
      const { steps } = await rotation();
      expect(steps.find(({ state }) => state === 'now')).toMatchObject({ id });
    }, patience);

  /** Declares the step's change. While the signer is not Ready, as for a moment after a roll-out, `--apply` changes nothing: it is said again then. */
  const declared = (id: string, ...more: string[]) =>
    vi.waitFor(async () => {
      const { steps } = await rotation('--apply', ...more);
      expect(steps.find((step) => step.id === id)).toMatchObject({ state: 'done' });
    }, patience);
});
