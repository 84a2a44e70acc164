import { consensusDefaults } from '@quorum-operator/common/api/consortium.ts';
import { createGenesis } from '@quorum-operator/common/ethereum/genesis.ts';
import { generateNodeKey } from '@quorum-operator/common/ethereum/node-key.ts';
import { getField, mergePatch } from '@quorum-operator/tools/cluster/kubectl.ts';
import { applyManifests, namespace as namespaceManifest } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE, CONSORTIUM, jwksConfigMap } from '@quorum-operator/tools/demo/network.ts';
import { createIssuer, createLoginKey } from '@quorum-operator/tools/demo/users.ts';
import { Wallet } from 'ethers';
import { expect, onTestFinished, test } from 'vitest';
import { balanceOf, payFirstReference, runsClosingCheck } from '../src/scenario/closing-check.ts';
import { removeNetworks } from '../src/scenario/only-example.ts';
import { pay } from '../src/scenario/payer.ts';
import { openSharedCluster } from '../src/scenario/shared-cluster.ts';
import {
  callNode,
  consortium,
  createNamespace,
  importNodeKey,
  namespaceOf,
  validator,
  waitForNodesReady,
} from '../src/scenario/small-network.ts';

const NETWORK = { name: CONSORTIUM, organization: 'acme' };
const namespace = namespaceOf(NETWORK);
const chainId = 4242;
const GWEI = 10 ** 9;
const POLL = { timeout: 180_000, interval: 1_000 };

test.skipIf(!runsClosingCheck())(
  'a signer on a member follows a raised minGasPrice before any pod restarts (QUORUM_NIGHTLY=1, GOQUORUM_BIN)',
  async () => {
    const { cluster, images } = await openSharedCluster();
    const get = (object: string, path: string) => getField(cluster, [object, '-n', namespace], path);
    const edit = (object: string, spec: object) => mergePatch(cluster, [object, '-n', namespace], { spec });
    await removeNetworks(cluster);
    onTestFinished(() => removeNetworks(cluster), 300_000);

    // 1. An imported genesis whose gas has a price.
    const [key, bank] = [generateNodeKey(), Wallet.createRandom()];
    const { json } = createGenesis({
      ...consensusDefaults,
      chainId,
      algorithm: 'QBFT',
      gasLimit: '60000000',
      alloc: { [bank.address]: { balance: String(10n ** 20n) } },
      privacy: true,
      validators: [key.address],
      createdAt: '2026-01-01T00:00:00Z',
    });
    const data = { 'genesis.json': json.replace('"isQuorum"', '"enableGasPriceBlock":0,$&') };
    const issuer = await createIssuer(NETWORK.name, NETWORK.organization, await createLoginKey());
    const issuers = [
      { issuer: 'https://login.acme.example', jwksConfigMapRef: { name: 'users-jwks', key: 'jwks.json' } },
    ];
    const configMapRef = { name: 'network-genesis', namespace };
    await createNamespace(cluster, NETWORK);
    await importNodeKey(cluster, NETWORK, 'validator', key.nodekey);
    await applyManifests(cluster, [
      namespaceManifest(CLIENT_NAMESPACE),
      jwksConfigMap(issuer),
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: configMapRef, data },
      consortium(NETWORK, {
        chainId,
        genesis: { import: { configMapRef } },
        geth: { minGasPrice: String(GWEI) },
        validators: [{ organization: 'acme', node: 'validator' }],
        organizations: [{ name: 'acme' }],
      }),
      validator(NETWORK, 'validator'),
      validator(NETWORK, 'member', {
        role: 'Member',
        signerRef: { name: 'signer' },
        rpc: { clients: [{ namespace: CLIENT_NAMESPACE }] },
      }),
      { ...validator(NETWORK, 'signer', { role: undefined, storage: undefined, issuers }), kind: 'HsmSigner' },
    ]);
    await waitForNodesReady(cluster, NETWORK, ['validator', 'member']);
    const to = await get('hsmsigner/signer', '{.status.accounts[0].address}');
    const funding = await bank.signTransaction({
      type: 0,
      chainId,
      to,
      value: 10n ** 18n,
      gasLimit: 21_000,
      gasPrice: GWEI,
    });
    const hash = await callNode(cluster, NETWORK, 'member', 'eth_sendRawTransaction', [funding]);
    await expect
      .poll(() => callNode(cluster, NETWORK, 'member', 'eth_getTransactionReceipt', [hash]), POLL)
      .not.toBeNull();
    const first = (await payFirstReference(cluster, images, issuer, 'member', 'signer'))!;

    // 2. The new minimum, while no node restarts.
    let paid = 1;
    const priceOfNextPayment = async () => {
      const payment = await pay(cluster, first.payer, { ...first, reference: `invoice-${paid++}` });
      return Number(
        (await callNode<{ gasPrice: string }>(cluster, NETWORK, 'member', 'eth_getTransactionByHash', [payment.hash]))
          .gasPrice,
      );
    };
    const policies = () => get('pod/member-0', '{.metadata.annotations.quorum-operator\\.io/policies}');
    const [before, pod] = [await policies(), await get('pod/member-0', '{.metadata.uid}')];
    await edit(`consortium/${CONSORTIUM}`, { geth: { minGasPrice: String(2 * GWEI) }, rollout: { paused: true } });
    await expect.poll(policies, POLL).not.toBe(before);
    await expect.poll(priceOfNextPayment, POLL).toBe(2 * GWEI);
    expect(await balanceOf(cluster, NETWORK, 'member', first)).toBe(paid * first.amount);
    expect(await get('pod/member-0', '{.metadata.uid}')).toBe(pod);

    // 3. A policy that does not limit gas.
    await edit('hsmsigner/signer', { policies: [{ name: 'pay', everyone: true, tokens: [{ address: first.token }] }] });
    await expect
      .poll(() => get('hsmsigner/signer', '{.status.conditions[*].reason}'), POLL)
      .toContain('PolicyBypassPossible');
  },
  900_000,
);
