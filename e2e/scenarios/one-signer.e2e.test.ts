/** Runs "On your cluster" of docs/quick-start.md, from the installed operator on. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Pod } from '@quorum-operator/common/kube/manifests.ts';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { RECEIVER } from '@quorum-operator/tools/demo/commands.ts';
import { call, deployToken } from '@quorum-operator/tools/demo/contracts.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { expectMined, pageCommands, shell, userEnvironment, withProxy } from '../src/docs/quick-start.ts';
import { hasCluster, openSharedCluster } from '../src/scenario/shared-cluster.ts';

const POD = ['pod/validator-0', '-n', 'starter-alpha'];

/** Sends a checked token transfer, and returns the mined transaction. */
async function transfer(url: string, token: string, key: string): Promise<{ from: string; nonce: string }> {
  const response = await fetch(`${url}/v1/transfers`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'idempotency-key': key },
    body: JSON.stringify({ token, receiver: RECEIVER, amount: '1.5', amountUnits: 'token', wait: 60 }),
  });
  const sent = (await response.json()) as { hash: string };
  expect(sent, JSON.stringify(sent)).toMatchObject({ state: 'mined', received: '1500000' });
  return call(url, 'eth_getTransactionByHash', sent.hash);
}

describe.skipIf(!hasCluster())('examples/one-signer.yaml', { timeout: 420_000 }, () => {
  let cluster: Cluster;
  let home: string;
  let env: NodeJS.ProcessEnv;

  async function gatewayRestarts(): Promise<number | undefined> {
    const pod: Pod = JSON.parse((await cluster.kubectl(['get', ...POD, '-o', 'json'])).stdout);
    return pod.status?.initContainerStatuses?.find(({ name }) => name === 'door')?.restartCount;
  }

  beforeAll(async () => {
    ({ cluster } = await openSharedCluster());
    home = await mkdtemp(join(tmpdir(), 'quorum-starter-'));
    env = await userEnvironment(cluster, home);
  });
  afterAll(() => home && rm(home, { recursive: true, force: true }));

  test('mines a token transfer, and another with the next nonce after its pod is deleted', async () => {
    await shell(pageCommands('Start a validator and a signer'), env);
    const use = async (url: string): Promise<void> => {
      await expectMined(pageCommands('Sign a transaction'), url, env);
      const from = (await call<string[]>(url, 'eth_accounts'))[0]!.toLowerCase();
      const { contractAddress: token } = await deployToken(url, from);
      expect(await transfer(url, token, 'first')).toMatchObject({ from, nonce: '0x2' });
      expect(await gatewayRestarts()).toBe(0);

      await cluster.kubectl(['delete', ...POD], { timeoutMs: 200_000 });
      await expect
        .poll(() => transfer(url, token, 'second'), { timeout: 120_000, interval: 1_000 })
        .toMatchObject({ from, nonce: '0x3' });
      // Only the database knows this key, so it has outlived the pod.
      expect(await transfer(url, token, 'first')).toMatchObject({ nonce: '0x2' });
      expect(await gatewayRestarts()).toBe(0);
    };
    await withProxy(pageCommands('Log in'), use, env);
  });

  test("the page's commands remove it", async () => {
    await shell(pageCommands('Remove the validator and the signer'), env);
    expect((await cluster.kubectl(['get', 'namespace/starter-alpha', '--ignore-not-found'])).stdout).toBe('');
  });
});
