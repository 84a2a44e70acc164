/** Tests unmodified Ethereum tools against `kubectl quorum proxy` and, for comparison, directly against GoQuorum. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { findProgram } from '@quorum-operator/common/test/programs/process.ts';
import { CHAIN_ID } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { getAddress, JsonRpcProvider, toBeHex } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LocalTessera } from '../goquorum/local-tessera.ts';
import {
  type Cleanups,
  type NodeUrls,
  startGoQuorum,
  startProxy,
  startStandIn,
  startTestGateway,
} from './endpoints.ts';
import { hasPython } from './install.ts';
import {
  forgeCreateAndCast,
  forgeScript,
  gethAttach,
  hardhat,
  PRIVATE_START,
  type Report,
  type Target,
  web3j,
  web3jsQuorum,
  web3py,
} from './programs.ts';

const binary = process.env.GOQUORUM_BIN;
const isNightly = process.env.QUORUM_NIGHTLY === '1';
const hasJava = (await Promise.all(['mvn', 'jar'].map(findProgram))).every(Boolean);
/** The first run installs the tool. */
const timeout = 900_000;
const REASON = expect.stringContaining('execution reverted: amount is zero');

const cleanups: Cleanups = [];
let folder: string;
let tessera: LocalTessera;
let recipient: LocalTessera;
let urls: NodeUrls;
let node: JsonRpcProvider;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'quorum-clients-'));
  cleanups.push(() => rmSync(folder, { recursive: true, force: true }));
  [tessera, recipient] = await LocalTessera.pair(['alpha-tessera', 'bravo-tessera']);
  cleanups.push(
    () => tessera.remove(),
    () => recipient.remove(),
  );
  urls = await (binary ? startGoQuorum(binary, tessera, cleanups) : startStandIn(tessera, cleanups));
  node = new JsonRpcProvider(urls.http, CHAIN_ID, { staticNetwork: true, batchMaxCount: 1 });
  cleanups.push(() => node.destroy());
});

afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

async function expectCounter(report: Report, account: string, revert: unknown = REASON): Promise<void> {
  expect(report).toMatchObject({ count: 42, events: [[2, 42]], callRevert: revert, sendRevert: revert });
  const [log] = await node.send('eth_getLogs', [{ address: report.address, fromBlock: '0x0' }]);
  const { from } = await node.send('eth_getTransactionByHash', [log.transactionHash]);
  expect(getAddress(from)).toBe(getAddress(account));
}

async function expectPrivateCounter(report: Report): Promise<void> {
  expect(report.private).toMatchObject({ count: PRIVATE_START + 2, events: [[2, PRIVATE_START + 2]] });
  const secret = toBeHex(PRIVATE_START).slice(2);
  const payloads = new Map<string, string>();
  for (let number = Number(await node.send('eth_blockNumber', [])); number > 0; number -= 1) {
    const { transactions } = await node.send('eth_getBlockByNumber', [hex(number), true]);
    expect(JSON.stringify(transactions)).not.toContain(secret);
    for (const { hash, input } of transactions) {
      const { contractAddress } = await node.send('eth_getTransactionReceipt', [hash]);
      if (contractAddress) payloads.set(getAddress(contractAddress), input);
    }
  }
  const digest = Buffer.from(payloads.get((report.private as Report).address)!.slice(2), 'hex');
  const { payload } = await recipient.running!.payloads.receive(digest.toString('base64'), false);
  expect(Buffer.from(payload, 'base64').toString('hex')).toContain(secret);
}

const nodeName = binary ? 'real GoQuorum' : 'the stand-in for GoQuorum';

for (const proxied of [true, false]) {
  const title = proxied
    ? `through the proxy and a gateway to ${nodeName}`
    : 'directly at GoQuorum (GOQUORUM_BIN, QUORUM_NIGHTLY=1)';

  describe.skipIf(!proxied && !(binary && isNightly))(`${title}, with the stand-in for Tessera`, { timeout }, () => {
    let target: Target;
    let wsUrl: string;
    let account: string;

    beforeAll(async () => {
      const gateway = proxied ? await startTestGateway(urls, tessera, cleanups) : undefined;
      const url = gateway ? await startProxy(gateway, cleanups) : urls.http;
      target = { url, privateFor: recipient.publicKey, folder };
      wsUrl = gateway ? url.replace('http', 'ws') : urls.ws;
      account = gateway?.account ?? (await node.send('eth_accounts', []))[0];
    });

    test('forge script deploys and sends; cast reads the event and the revert reason', async () => {
      const report = await forgeScript(target);
      await expectCounter(report, account);
      expect(report.statuses).toEqual(Array(30).fill('0x1'));
    });

    test('forge create deploys; cast sends, and reads the event and the revert reason', async () => {
      // GoQuorum ignores the code that `forge create` sends as `input`, and estimates too little gas.
      const flags = proxied ? [] : ['--gas-limit', '1000000'];
      await expectCounter(await forgeCreateAndCast(target, ...flags), account);
    });

    describe.skipIf(!isNightly)('other tools (QUORUM_NIGHTLY=1)', () => {
      test('Hardhat deploys, sends, and reads the event and the revert reason', async () => {
        await expectCounter(await hardhat(target), account);
      });

      test.skipIf(!hasPython())('web3.py also polls filters, signs, and sends privately without gas', async () => {
        const report = await web3py(target);
        await expectCounter(report, account, { type: 'ContractLogicError', message: REASON });
        expect(report).toMatchObject({
          filterLogs: 1,
          filteredBlock: expect.any(Number),
          uninstalled: [true, true],
          otherErrors: Array(5).fill({ type: 'Web3RPCError' }),
          signed: { sameHash: true, count: 45 },
        });
        await expectPrivateCounter(report);
      });

      test.skipIf(!hasJava)('web3j also follows blocks and logs with filters, and sends without data', async () => {
        const report = await web3j(target);
        await expectCounter(report, account);
        expect(report).toMatchObject({ filteredBlock: expect.any(Number), transferred: true });
      });

      test('web3js-quorum also sends with gasLimit and isPrivate, and cannot use privacy groups', async () => {
        const report = await web3jsQuorum(target);
        await expectCounter(report, account);
        await expectPrivateCounter(report);
        expect(report).toMatchObject({ private: { callRevert: REASON }, payloadMatches: true });
        const refusal = expect.stringContaining(proxied ? 'privacy groups' : 'does not exist');
        expect(report).toMatchObject({ findGroup: refusal, createGroup: refusal });
        // GoQuorum ignores `privacyGroupId` and sends the transaction publicly.
        expect(report.sendToGroup).toEqual(proxied ? refusal : undefined);
      });

      test.skipIf(!binary).each(['HTTP', 'WebSocket'])(
        'geth attach over %s deploys, sends, and reads the event and the revert reason (GOQUORUM_BIN)',
        async (transport) => {
          const url = transport === 'HTTP' ? target.url : wsUrl;
          await expectCounter(await gethAttach(binary!, { ...target, url }), account);
        },
      );
    });
  });
}
