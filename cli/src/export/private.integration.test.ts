import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { keccak256 } from 'ethers';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ExportFolder } from './folder.ts';
import { exportPrivate } from './private.ts';
import { Source } from './source.ts';

const digest = (byte: string) => `0x${byte.repeat(64)}`;
const contract = `0x${'c0'.repeat(20)}`;
let path: string;
let server: Server;
let source: Source;
let folder: ExportFolder;
let refused: boolean;

/** Imitates GoQuorum: the payload for a party, `0x` for a non-party, and an error without Tessera. */
function respond({ method, params }: { method: string; params: string[] }): object {
  if (method === 'eth_getQuorumPayload' && refused)
    return { error: { code: -32000, message: 'PrivateTransactionManager is not enabled' } };
  if (method === 'eth_getQuorumPayload') return { result: params[0] === digest('aa') ? '0x6001' : '0x' };
  if (method === 'eth_getCode') return { result: '0x60' };
  if (method === 'eth_getProof') return { result: { accountProof: ['0xc0', '0x'] } };
  return { error: { code: -32601, message: 'the method does not exist' } };
}

beforeEach(async () => {
  refused = false;
  path = mkdtempSync(join(tmpdir(), 'export-private-'));
  server = createServer(async (request, response) => {
    let text = '';
    for await (const chunk of request) text += chunk;
    const calls = JSON.parse(text) as { id: number; method: string; params: string[] }[];
    response.end(JSON.stringify(calls.map((call) => ({ jsonrpc: '2.0', id: call.id, ...respond(call) }))));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  source = new Source({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
  folder = await ExportFolder.open(path, { chainId: 5, genesisHash: '0x00' });
  const transaction = (v: string, input: string) => ({ hash: `${v}${input.slice(2, 6)}`, v, input });
  const block = {
    number: '0x7',
    transactions: [transaction('0x25', digest('aa')), transaction('0x26', digest('bb')), transaction('0x1b', '0x')],
  };
  const line = { block, receipts: [{ contractAddress: contract }, { contractAddress: contract }, {}] };
  await folder.write('blocks-0000000007-0000000007.jsonl', [`${JSON.stringify(line)}\n`], () => ({ from: 7, to: 7 }));
});
afterEach(async () => {
  server.close();
  rmSync(path, { recursive: true, force: true });
});

const written = () =>
  readFileSync(join(path, 'private.jsonl'), 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as object);
const root = () => JSON.parse(readFileSync(join(path, 'private-root.json'), 'utf8')) as object;

it('exports the payload and contract for a party, and only the digest for a non-party', async () => {
  expect(await exportPrivate(source, folder, 9)).toEqual({ found: 2, readable: 1 });
  expect(written()).toEqual([
    {
      block: 7,
      transaction: '0x25aaaa',
      digest: digest('aa'),
      payload: '0x6001',
      contract: { address: contract, code: '0x60' },
    },
    { block: 7, transaction: '0x26bbbb', digest: digest('bb') },
  ]);
  expect(root()).toEqual({ block: 9, root: keccak256('0xc0') });
});

it('exports only digests from a node without Tessera', async () => {
  refused = true;
  expect(await exportPrivate(source, folder, 9)).toEqual({ found: 2, readable: 0 });
  expect(written()).toHaveLength(2);
  expect(root()).toEqual({ block: 9, root: null });
});
