import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { storageRoot } from '@quorum-operator/common/ethereum/trie.ts';
import { TestChain } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { keccak256, toBeHex } from 'ethers';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ExportFolder, verifyFolder } from './folder.ts';
import { openPayloadServer } from './payload-server.ts';
import { replay } from './replay.ts';
import { type DumpedAccount, PRIVATE_STATE, PUBLIC_STATE, stateLines } from './state.ts';

/** A contract and the two that it created, as dumped by GoQuorum 24.4.1, and the root from that node's proof. */
const root = '0x4e7d96dd0eb9fa5de9f2b75835f7157464aeb7c4ae9bcbbe6c9e0000cd8a469d';
const [first, second] = ['0x92a3a1cddc68b1897424bcc7c8ccd9e5c2b20f5c', '0x3cb2f1ad640366a1eb482630f619ce9ea3e04310'];
const child = { balance: '0', nonce: 1, code: '01', storage: { [toBeHex(0, 32)]: '07' } };
const accounts: readonly DumpedAccount[] = [
  {
    address: '0x36e9c3b1bbd9706dc5ea729565347991f320a68c',
    balance: '0',
    nonce: 3,
    code: '436000355500',
    storage: {
      [toBeHex(1, 32)]: second!.slice(2),
      [toBeHex(5, 32)]: '05',
      '0x9ac6af7f1d890f146a7f774dd74b75ecd1e272e768b41636f292baadb6dfcd80': first!.slice(2),
    },
  },
  { address: second!, ...child },
  { address: first!, ...child },
];

let path: string;
let folder: ExportFolder;
beforeEach(async () => {
  path = mkdtempSync(join(tmpdir(), 'export-private-state-'));
  folder = await ExportFolder.open(path, { chainId: 5, genesisHash: '0x00' });
});
afterEach(() => rmSync(path, { recursive: true, force: true }));

async function* each<T>(items: readonly T[]): AsyncIterable<T> {
  yield* items;
}
const write = (dumped: readonly DumpedAccount[]) =>
  folder.write(PRIVATE_STATE, stateLines({ block: 5, root }, each(dumped)));

it("writes a state only if its root matches the exported node's", async () => {
  await expect(write(accounts.slice(1))).rejects.toThrow(new RegExp(`root 0x\\w{64}.* ${root}`));
  const [parent, ...others] = accounts;
  await expect(write([{ ...parent!, storage: {} }, ...others])).rejects.toThrow(/root 0x\w{64}.* 0x\w{64}/);
  expect(folder.files).toEqual([]);
  await write(accounts);
  expect((await verifyFolder(path)).problems).toEqual([]);
});

it('detects a state file that was modified together with its checksum', async () => {
  await write(accounts);
  const changed = readFileSync(join(path, PRIVATE_STATE), 'utf8').replace(toBeHex(7, 32), toBeHex(8, 32));
  await folder.write(PRIVATE_STATE, [changed]);
  expect((await verifyFolder(path)).problems).toEqual([expect.stringContaining(`expected ${root}`)]);
});

it('computes the same storage root as a node', async () => {
  const chain = await TestChain.start('london');
  try {
    const address = `0x${'0c'.repeat(20)}`;
    const storage: Record<string, string> = {};
    for (let number = 0; number < 300; number += 1) {
      const [slot, value] = [
        toBeHex(number, 32),
        number % 2 === 0 ? toBeHex(number + 1, 32) : keccak256(toBeHex(number)),
      ];
      storage[slot] = value;
      await chain.rpc('anvil_setStorageAt', [address, slot, value]);
    }
    await chain.rpc('evm_mine', []);
    const { storageHash } = (await chain.rpc('eth_getProof', [address, [], 'latest'])) as { storageHash: string };
    expect(storageRoot(storage)).toBe(storageHash);
  } finally {
    await chain.stop();
  }
});

it('serves exported payloads by digest and returns 404 for others', async () => {
  const digest = (byte: string) => `0x${byte.repeat(64)}`;
  const lines = [
    { digest: digest('bb') },
    { digest: digest('fb'), payload: '0x6001' },
    { digest: digest('aa'), payload: '0x02' },
  ];
  await folder.write(
    'private.jsonl',
    lines.map((line) => `${JSON.stringify(line)}\n`),
  );
  const payloadServer = await openPayloadServer(join(path, 'private.jsonl'));
  const fetchPayload = async (byte: string) => {
    const key = encodeURIComponent(Buffer.from(byte.repeat(64), 'hex').toString('base64'));
    const reply = await new Promise<{ status: number | undefined; body: string }>((resolve, reject) => {
      const outgoing = request(
        { socketPath: payloadServer.socket, path: `/transaction/${key}?isRaw=false` },
        async (response) => resolve({ status: response.statusCode, body: await text(response) }),
      );
      outgoing.once('error', reject).end();
    });
    return reply.status === 200 ? (JSON.parse(reply.body) as { payload: string }).payload : reply.status;
  };
  try {
    expect(await Promise.all(['bb', 'fb', 'aa', 'cc'].map(fetchPayload))).toEqual([404, 'YAE=', 'Ag==', 404]);
  } finally {
    await payloadServer.close();
  }
});

/** Writes a stand-in for geth that prints a state dump; its `console` does so only if PRIVATE_CONFIG is a socket. */
function standIn(dumped: readonly DumpedAccount[]): string {
  const file = join(path, 'geth');
  const lines = [{ root }, { nonce: 0, balance: '0', key: '0x00' }, ...dumped].map((line) => JSON.stringify(line));
  const script = `case "$PRIVATE_CONFIG $*" in "ignore "*" dump "*|/*" console") cat <<'END'\n${lines.join('\n')}\nEND\nesac`;
  writeFileSync(file, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return file;
}

it('replays the full public state of an export without payloads', async () => {
  const options = { geth: standIn(accounts), datadir: join(path, 'data'), log: () => undefined };
  await folder.setHead({ number: 0, hash: '0x00' });
  await expect(replay(path, options)).rejects.toThrow('no blocks');
  const line = JSON.stringify({ block: { number: '0x5', stateRoot: root, transactions: [] }, receipts: [] });
  await folder.write('blocks-0000000001-0000000004.jsonl', ['not read: a chain is long'], () => ({ from: 1, to: 4 }));
  await folder.write('blocks-0000000005-0000000005.jsonl', [line], () => ({ from: 5, to: 5 }));
  await folder.setHead({ number: 5, hash: '0x05' });
  expect(await replay(path, options)).toEqual([PUBLIC_STATE]);
  const [head, ...written] = readFileSync(join(path, PUBLIC_STATE), 'utf8').trim().split('\n');
  expect(JSON.parse(head!)).toEqual({ block: 5, root });
  expect(written.map((one) => JSON.parse(one).address)).toEqual(accounts.map(({ address }) => address));
  expect((await verifyFolder(path)).problems).toEqual([]);
  await expect(replay(path, { ...options, geth: standIn(accounts.slice(1)) })).rejects.toThrow(
    /root 0x\w{64}.* 0x\w{64}/,
  );
});

it('refuses to replay with outdated payloads or a missing geth', async () => {
  const options = { geth: join(path, 'no-geth'), datadir: join(path, 'data'), log: () => undefined };
  await folder.setHead({ number: 5, hash: '0x05' });
  await folder.write('private.jsonl', []);
  const writeRoot = (block: number) => folder.write('private-root.json', [JSON.stringify({ block, root })]);
  await writeRoot(4);
  await expect(replay(path, options)).rejects.toThrow(/\b5\b.*\b4\b.*--private/);
  await writeRoot(5);
  await expect(replay(path, options)).rejects.toThrow('ENOENT');
});
