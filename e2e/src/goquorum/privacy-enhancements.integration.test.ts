/** Two members have a Tessera stand-in each. The validator has no Tessera. */

import { until } from '@quorum-operator/common/test/until.ts';
import { EmbeddedStore } from '@quorum-operator/signer-sidecar/adapters/store/embedded.ts';
import { type RunningGateway, startGateway } from '@quorum-operator/signer-sidecar/programs/gateway.ts';
import { MemoryHsm } from '@quorum-operator/signer-sidecar/test/accounts/memory-hsm-fixture.ts';
import {
  makeIssuer,
  post,
  rpc,
  TestPki,
  testConfig,
  testSigner,
} from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { Interface, toBeHex } from 'ethers';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LocalTessera } from './local-tessera.ts';

const binary = process.env.GOQUORUM_BIN;
const log = pino({ level: 'silent' });
/** Stores its caller in slot 1 when created. A call stores its first word in slot 0. */
const REGISTER = '0x336001556007601060003960076000f360003560005500';
/** Reverts with the call data. */
const REVERTER = '0x600a600c600039600a6000f3366000600037366000fd';

interface Receipt {
  status: string;
  contractAddress: string;
  blockNumber: string;
}

describe.skipIf(binary === undefined)('privacy enhancements with real GoQuorum (GOQUORUM_BIN)', () => {
  const hsm = new MemoryHsm(90_211);
  const { address, keyId } = hsm.account;
  let tesseras: [LocalTessera, LocalTessera];
  let network: LocalNetwork;
  let validator: LocalNode;
  let members: LocalNode[];
  let pki: TestPki;
  let store: EmbeddedStore;
  let gateway: RunningGateway;
  let token: string;

  const callGateway = async (method: string, params: unknown[]) =>
    (await post(gateway.ports.door, pki, rpc(method, params), { token })).body;
  const send = (fields: object) =>
    callGateway('eth_sendTransaction', [{ from: address, privateFor: [tesseras[1].publicKey], ...fields }]);

  /** Expects success on both members, and returns the sender's receipt. */
  async function succeeds(fields: object): Promise<Receipt> {
    const { result, error } = await send(fields);
    expect(error).toBeUndefined();
    const receipts = () =>
      Promise.all(members.map((node) => network.call<Receipt>(node, 'eth_getTransactionReceipt', [result])));
    await network.until(`${result} mined`, 60, async () => (await receipts()).every(Boolean));
    const found = await receipts();
    expect(found.map(({ status }) => status)).toEqual(['0x1', '0x1']);
    return found[0]!;
  }

  beforeAll(async () => {
    tesseras = await LocalTessera.pair(['alpha-tessera', 'bravo-tessera'], { privacyEnhancements: true });
    network = await LocalNetwork.start(binary!, {
      validators: 1,
      members: 2,
      memberTesseras: tesseras,
      privacyEnhancements: true,
    });
    [validator, ...members] = network.nodes as [LocalNode, ...LocalNode[]];
    for (const node of members) await network.until('block 1', 90, async () => (await network.blockNumber(node)) >= 1);
    pki = await TestPki.create();
    const issuer = await makeIssuer();
    token = await issuer.token('alice', 'rpc://*_*');
    store = new EmbeddedStore('memory://', log);
    await store.whenReady();
    const [{ name, url, tls }] = tesseras;
    const config = testConfig(pki, {
      issuers: issuer.config,
      upstream: { http: `http://127.0.0.1:${members[0]!.httpPort}` },
      tessera: { name, url, tls },
      signer: testSigner({ name: 'default', address, keyId }),
    });
    gateway = await startGateway(config, log, { hsm, store });
    const probe = { from: address, to: address, gas: '0x5208', nonce: '0x0' };
    await until(
      async () => (await callGateway('eth_signTransaction', [probe])).result !== undefined,
      undefined,
      60_000,
    );
  }, 300_000);

  afterAll(async () => {
    await gateway?.stop();
    await store?.close();
    await network?.remove();
    for (const tessera of tesseras ?? []) tessera.remove();
    pki?.remove();
  });

  test.each([0, 1, 2, 3])(
    'privacyFlag %i: both parties execute a contract that the validator cannot see',
    async (privacyFlag) => {
      const privacy = { privacyFlag, ...(privacyFlag === 2 && { mandatoryFor: [tesseras[1].publicKey] }) };
      const { contractAddress: to } = await succeeds({ data: REGISTER, ...privacy });
      const { blockNumber } = await succeeds({ to, data: toBeHex(42, 32), ...privacy });
      for (const node of members) {
        expect(await network.call(node, 'eth_getStorageAt', [to, '0x0', 'latest'])).toBe(toBeHex(42, 32));
        if (privacyFlag > 0)
          expect(await network.call(node, 'eth_getContractPrivacyMetadata', [to])).toMatchObject(privacy);
      }
      expect(await network.call(validator, 'eth_getCode', [to, 'latest'])).toBe('0x');
      await network.until(
        'a later block',
        60,
        async () => (await network.blockNumber(validator)) > Number(blockNumber),
      );
    },
    120_000,
  );

  test("refuses a call that violates its contract's privacy rules, names the cause and uses no nonce", async () => {
    const { contractAddress: to } = await succeeds({ data: REGISTER, privacyFlag: 3 });
    const { contractAddress: reverter } = await succeeds({ data: REVERTER, privacyFlag: 1 });
    const nonce = async () => Number(await network.call(validator, 'eth_getTransactionCount', [address, 'latest']));
    const before = await nonce();
    const data = toBeHex(7, 32);
    const revert = (reason: string) => ({
      to: reverter,
      data: new Interface([]).encodeErrorResult('Error', [reason]),
      privacyFlag: 1,
    });
    for (const [fields, cause] of [
      [{ to, data }, "privacy flag doesn't match"],
      [{ to, data, privacyFlag: 3, privateFor: [], accept: ['wrong_parties'] }, 'Recipients mismatched'],
      [revert('already known'), 'execution reverted: already known'],
      [revert('auction timed out'), 'execution reverted: auction timed out'],
    ] as const) {
      expect((await send(fields)).error).toMatchObject({
        message: expect.stringContaining(cause),
        data: { reason: 'rejected' },
      });
    }
    await succeeds({ to, data, privacyFlag: 3 });
    expect(await nonce()).toBe(before + 1);
  }, 120_000);
});
