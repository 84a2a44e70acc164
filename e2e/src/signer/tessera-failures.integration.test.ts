/** Only real GoQuorum exits when a read from Tessera fails, so the stand-in tests only the gateway's responses. */
import { once } from 'node:events';
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:https';
import { SENDERS_FILE } from '@quorum-operator/common/contracts/tessera-sender.ts';
import { until } from '@quorum-operator/common/test/until.ts';
import { Upstream } from '@quorum-operator/signer-sidecar/adapters/geth/upstream.ts';
import { peerTessera, tesseraBySocket } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/http-client.ts';
import { IdentityCheck } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/identity.ts';
import { q2tRelay } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/q2t-relay.ts';
import { Tessera } from '@quorum-operator/signer-sidecar/server/tessera-sidecar/tessera.ts';
import { CHAIN_ID, post, type Reply, rpc } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { LocalTessera } from '../goquorum/local-tessera.ts';
import { type GatewayName, type NodeName, PrivateOrganization } from './private-organization.ts';

const binary = process.env.GOQUORUM_BIN;
const PAYLOAD = '0x60006000f3';
const MARKER = `0x${'7a'.padStart(40, '0')}`;
const pollOptions = { timeout: 60_000, interval: 200 };
const base64 = (hex: string): string => Buffer.from(hex.slice(2), 'hex').toString('base64');

for (const [name, program] of [
  ['the stand-in', undefined],
  ['GoQuorum (GOQUORUM_BIN)', binary],
] as const) {
  describe.skipIf(name !== 'the stand-in' && !program)(`a failing Tessera and ${name}`, { timeout: 120_000 }, () => {
    let organization: PrivateOrganization;
    let tessera: LocalTessera;
    let token: string;
    let from: string;
    const relays = new Map<LocalTessera, Server>();
    /** A private transaction from the first key of the member's Tessera. */
    let sent: { hash: string; input: string; blockNumber: string };
    /** A payload of the same key that geth has not cached. */
    let digest: string;
    /** A public transaction whose data is `digest`. */
    let carrier: string;

    const http = async (body: unknown, gateway: GatewayName = 'member'): Promise<Reply['body']> =>
      (await post(organization.ports[gateway], organization.pki, body, { token })).body;
    const callGateway = (method: string, ...params: unknown[]) => http(rpc(method, params));
    const marker = (data: string): Promise<string> =>
      Wallet.createRandom().signTransaction({
        type: 0,
        chainId: CHAIN_ID,
        to: MARKER,
        data,
        gasLimit: 100_000,
        gasPrice: 0,
      });
    const pem = (file: string): string => readFileSync(file, 'utf8');
    const clientTls = ({ tls }: LocalTessera) => ({ cert: pem(tls.certFile), key: pem(tls.keyFile) });

    async function atNode(node: NodeName, method: string, ...params: unknown[]): Promise<Reply['body']> {
      const upstream = new Upstream(organization.nodeUrl(node));
      return upstream.call(method, params).finally(() => upstream.close());
    }

    async function mined(fields: object): Promise<typeof sent> {
      const { result: hash, error } = await callGateway('eth_sendTransaction', { from, gas: '0x30000', ...fields });
      expect(error).toBeUndefined();
      await until(async () => Boolean((await callGateway('eth_getTransactionReceipt', hash)).result));
      return (await callGateway('eth_getTransactionByHash', hash)).result;
    }

    /** Tries each request that makes geth fetch `digest`: singly, in a batch, and through another gateway. */
    async function expectRefusals(reason: string): Promise<void> {
      const reads = [
        rpc('eth_getQuorumPayload', [digest], 0),
        rpc('eth_getQuorumPayload', [digest.slice(2).toUpperCase()], 1),
        rpc('eth_getPrivateTransactionByHash', [carrier], 2),
        rpc('eth_getPrivateTransactionReceipt', [carrier], 3),
      ];
      const calls = [...reads, rpc('eth_sendRawTransaction', [await marker(`${from}${digest.slice(2)}`)], 4)];
      const singly = await Promise.all([
        ...calls.map((call) => http(call)),
        ...reads.map((call) => http(call, 'validator')),
      ]);
      const batch = await http([...calls, rpc('eth_chainId', [], 5)]);
      expect(Number(batch.pop().result)).toBe(CHAIN_ID);
      const responses = [...singly, ...batch];
      expect(responses.map(({ error }) => error?.data?.reason)).toEqual(responses.map(() => reason));
      await atNode('member', 'eth_blockNumber');
    }

    /** Restarts a Tessera behind the relay, by default with a new key only. The database's identity has the first key. */
    async function relayed(one: LocalTessera, forgottenKeys: string[], key = 'next'): Promise<void> {
      relays.get(one)?.close().closeAllConnections();
      const [socket, port] = [one.file('q2t.sock'), Number(new URL(one.url).port)];
      one.generateKey('next');
      await one.restart([key], socket);
      const [q2t, expectedFile] = [tesseraBySocket(socket), one.file('database.json')];
      const identityCheck = new IdentityCheck(expectedFile, q2t, new Tessera(q2t));
      await identityCheck.poll();
      const config = { listen: { port }, socket, nodesCa: pem(one.tls.caFile), forgottenKeys, expectedFile };
      const relay = q2tRelay(config, clientTls(one), identityCheck);
      relays.set(one, relay);
      await once(relay.listen(port, '127.0.0.1'), 'listening');
    }

    beforeAll(async () => {
      organization = await PrivateOrganization.start(program);
      [tessera] = organization.tesseras;
      for (const one of organization.tesseras) {
        const id = Buffer.from(await one.running!.payloads.storeRaw('aWQ=', undefined), 'base64').toString('base64url');
        writeFileSync(one.file('database.json'), JSON.stringify({ id, create: false, closed: false }));
      }
      from = organization.hsm.account.address;
      token = await organization.issuer.token('alice', 'rpc://*_* rpc://debug_traceTransaction');
      organization.listNodes(['validator', 'member']);
      await organization.startGateway('member', { tracing: { timeoutSeconds: 20, concurrency: 1 } });
      await organization.startGateway('validator');
      await until(async () => (await callGateway('eth_signTransaction', { from, to: from, nonce: '0x0' })).result);
      await organization.stopNode('second');
      sent = await mined({ data: PAYLOAD, privateFor: [organization.tesseras[1].publicKey] });
      const key = await tessera.running!.payloads.send(base64(PAYLOAD), tessera.publicKey, []);
      digest = `0x${Buffer.from(key, 'base64').toString('hex')}`;
      carrier = (await mined({ to: `0x${'cc'.repeat(20)}`, data: digest })).hash;
    }, 240_000);
    afterAll(async () => {
      for (const relay of relays.values()) relay.close().closeAllConnections();
      await organization?.remove();
    }, 60_000);

    if (name !== 'the stand-in')
      test('returns the same payload reads as geth while Tessera is up', async () => {
        const unknown = `0x${'ab'.repeat(32)}`;
        const plain = (await mined({ to: from })).hash;
        const calls = [
          ...[sent.input, sent.input.slice(2), unknown + unknown.slice(2), `0x${'00'.repeat(64)}`, unknown].map(
            (one) => ['eth_getQuorumPayload', one],
          ),
          ...['eth_getPrivateTransactionByHash', 'eth_getPrivateTransactionReceipt'].flatMap((method) =>
            [sent.hash, plain, unknown, '0x12'].map((hash) => [method, hash]),
          ),
        ] as [string, string][];
        for (const call of calls) {
          const { result, error } = await callGateway(...call);
          const expected = await atNode('member', ...call).catch(({ code }) => code);
          expect(error?.code ?? result, call.join()).toEqual(expected);
        }
      });

    test("counts payloads against the request's response size limit", async () => {
      const key = await tessera.running!.payloads.send(
        Buffer.alloc(2 ** 20, 1).toString('base64'),
        tessera.publicKey,
        [],
      );
      const large = `0x${Buffer.from(key, 'base64').toString('hex')}`;
      const responses: Reply['body'][] = await http(
        Array.from({ length: 24 }, (_, id) => rpc('eth_getQuorumPayload', [large], id)),
      );
      const outcomes = responses.map(({ result, error }) => result?.length ?? error.data.reason);
      expect(new Set(outcomes)).toEqual(new Set([2 + 2 ** 21, 'answer_too_large']));
      // 32 MiB hold fewer than 16 results of 2 MiB.
      expect(responses.filter(({ result }) => result).length).toBeLessThan(16);
    });

    test("sends from the TesseraNode's current key, whichever Tessera would choose", async () => {
      const keys = [tessera.generateKey('rotated'), tessera.publicKey];
      await tessera.restart(['rotated', 'tm']);
      for (const key of keys) {
        writeFileSync(organization.pki.file(SENDERS_FILE), JSON.stringify({ [tessera.name]: key }));
        const { input } = await mined({ data: PAYLOAD, privateFor: [] });
        expect((await tessera.running!.payloads.receive(base64(input), false)).senderKey).toBe(key);
      }
    });

    test('refuses every request for a payload while Tessera is down, and geth keeps running', async () => {
      tessera.stop();
      await expectRefusals('privacy_unavailable');
      expect((await callGateway('debug_traceTransaction', carrier)).error.data.reason).toBe('privacy_unavailable');
    });

    test('refuses every request for a payload whose key is gone, and geth keeps running', async () => {
      await tessera.restart(['rotated']);
      await expectRefusals('payload_unreadable');
    });

    test('refuses a send as retryable while the current key is not loaded', async () => {
      const { error } = await callGateway('eth_sendTransaction', {
        from,
        gas: '0x30000',
        data: PAYLOAD,
        privateFor: [],
      });
      expect(error.data).toMatchObject({ reason: 'privacy_unavailable', retryable: true });
    });

    test("the relay turns only a forgotten key's payloads into 404, and admits only nodes", async () => {
      const path = `/transaction/${encodeURIComponent(base64(digest))}?isRaw=false`;
      const as = (client: LocalTessera) =>
        peerTessera(
          tessera.url,
          () => clientTls(client),
          () => [pem(tessera.tls.caFile)],
        )(path);
      await relayed(tessera, [organization.tesseras[1].publicKey.replace(/^.../, 'AAA')]);
      expect((await as(tessera)).status).toBe(500);
      await relayed(tessera, [tessera.publicKey]);
      expect((await as(tessera)).status).toBe(404);
      expect((await callGateway('eth_getQuorumPayload', digest)).error.data.reason).toBe('payload_unreadable');
      await expect(as(organization.tesseras[1])).rejects.toMatchObject({ code: 'ECONNRESET' });
      tessera.stop();
      await expect(as(tessera)).rejects.toMatchObject({ code: 'ECONNRESET' });
    });

    test('a node syncs past the payloads of a forgotten key', async () => {
      const [, second] = organization.tesseras;
      await relayed(second, [second.publicKey]);
      await organization.startNode('second');
      const head = () => atNode('second', 'eth_blockNumber').then(Number, () => 0);
      await expect.poll(head, pollOptions).toBeGreaterThan(Number(sent.blockNumber));
    });

    if (name !== 'the stand-in')
      test("geth exits instead of skipping a payload that Tessera's empty database lacks, and applies it later", async () => {
        const [, second] = organization.tesseras;
        await relayed(tessera, [], 'tm');
        await organization.stopNode('second');
        await relayed(second, [], 'tm');
        // The contract stores 7 in slot 0.
        const { hash } = await mined({ data: '0x600760005560016000f3', privateFor: [second.publicKey] });
        const { contractAddress } = (await callGateway('eth_getTransactionReceipt', hash)).result;
        const slot = () =>
          atNode('second', 'eth_getStorageAt', contractAddress, '0x0', 'latest').then(Number, () => 'down');
        const [data, saved] = [second.file('h2'), second.file('saved')];
        renameSync(data, saved);
        await second.restart(['tm']);
        await organization.startNode('second');
        await expect.poll(slot, pollOptions).not.toBe('down');
        await expect.poll(slot, pollOptions).toBe('down');
        rmSync(data, { recursive: true });
        renameSync(saved, data);
        await relayed(second, [], 'tm');
        await organization.startNode('second');
        await expect.poll(slot, pollOptions).toBe(7);
      });
  });
}
