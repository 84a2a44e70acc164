import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TestChain } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { Wallet } from 'ethers';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { BlockLine } from './chain.ts';
import { exportCommand } from './command.ts';
import type { Manifest } from './folder.ts';

/** Creates a one-byte contract that emits no logs. */
const CREATE = '0x600160005360016000f3';

describe('export from anvil', () => {
  let chain: TestChain;
  let folder: string;
  const wallet = Wallet.createRandom();
  let nonce = 0;

  const send = async (change: object) => {
    const transaction = {
      type: 0,
      nonce: nonce++,
      gasPrice: 0n,
      gasLimit: 100_000n,
      value: 0n,
      chainId: Number(await chain.rpc('eth_chainId')),
    };
    await chain.rpc('eth_sendRawTransaction', [await wallet.signTransaction({ ...transaction, ...change })]);
    await chain.rpc('evm_mine', []);
  };
  const run = async (...args: string[]) => {
    const [log, error] = [vi.spyOn(console, 'log').mockReturnValue(), vi.spyOn(console, 'error').mockReturnValue()];
    try {
      return { code: await exportCommand(args), out: log.mock.calls.join('\n'), stderr: error.mock.calls.join('\n') };
    } finally {
      log.mockRestore();
      error.mockRestore();
    }
  };
  const write = (...args: string[]) => run(folder, '--url', chain.url, '--blocks-per-file', '4', ...args);
  const manifest = () => JSON.parse(readFileSync(join(folder, 'manifest.json'), 'utf8')) as Manifest;
  const lines = (name: string) =>
    readFileSync(join(folder, name), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as BlockLine);

  beforeAll(async () => {
    chain = await TestChain.start('london', ['--no-mining']);
    folder = mkdtempSync(join(tmpdir(), 'export-'));
    for (let index = 0; index < 5; index += 1) await send({ to: `0x${'0a'.repeat(20)}` });
    await send({ to: null, data: CREATE });
    await send({
      type: 1,
      to: `0x${'0b'.repeat(20)}`,
      accessList: [{ address: `0x${'0c'.repeat(20)}`, storageKeys: [`0x${'01'.repeat(32)}`] }],
    });
  });
  afterAll(async () => {
    await chain?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('writes blocks, receipts and accounts with a checksum for each file', async () => {
    expect((await write('--to', '6')).code).toBe(0);
    const { head, files } = manifest();
    expect(head.number).toBe(6);
    expect(files.map(({ name }) => name)).toEqual([
      'accounts.jsonl',
      'blocks-0000000001-0000000004.jsonl',
      'blocks-0000000001-0000000004.rlp',
      'blocks-0000000005-0000000006.jsonl',
      'blocks-0000000005-0000000006.rlp',
      'permissions.json',
      'validators.json',
    ]);
    const [fifth] = lines('blocks-0000000005-0000000006.jsonl');
    expect(fifth?.block.transactions).toHaveLength(1);
    expect(fifth?.receipts[0]).toMatchObject({ status: '0x1', transactionHash: fifth?.block.transactions[0]?.hash });
    expect((await run('verify', folder)).code).toBe(0);
  });

  it('resumes an export and keeps its existing files', async () => {
    const before = manifest().files.find(({ name }) => name.startsWith('blocks-0000000001'));
    expect((await write()).code).toBe(0);
    expect(manifest().head).toEqual({
      number: 7,
      hash: ((await chain.rpc('eth_getBlockByNumber', ['latest', false])) as { hash: string }).hash,
    });
    expect(manifest().files).toContainEqual(before);
    expect(lines('blocks-0000000007-0000000007.jsonl')[0]?.block.transactions[0]?.type).toBe('0x1');
  });

  it('exports contract code and the accounts of senders and recipients', () => {
    const accounts = readFileSync(join(folder, 'accounts.jsonl'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, string>);
    expect(accounts.filter(({ code }) => code !== undefined)).toEqual([expect.objectContaining({ code: '0x01' })]);
    expect(accounts.map(({ address }) => address)).toEqual(
      expect.arrayContaining([wallet.address.toLowerCase(), `0x${'0a'.repeat(20)}`]),
    );
    expect(accounts.find(({ address }) => address === wallet.address.toLowerCase())?.nonce).toBe('0x7');
  });

  it('reports modified and missing files', async () => {
    appendFileSync(join(folder, 'accounts.jsonl'), ' ');
    rmSync(join(folder, 'blocks-0000000001-0000000004.rlp'));
    const { code, stderr } = await run('verify', folder);
    expect(code).toBe(1);
    expect(stderr).toMatch(/accounts\.jsonl .*damaged.* \d+ bytes/);
    expect(stderr).toMatch(/blocks-0000000001-0000000004\.rlp .*missing/);
  });

  it('refuses another chain, a block beyond the head, and plain HTTP to a remote host', async () => {
    const other = await TestChain.start('london', ['--timestamp', '1']);
    try {
      await expect(run(folder, '--url', other.url)).rejects.toThrow(
        /chain \d+ \(genesis 0x\w+\).*chain \d+ \(genesis 0x\w+\)/,
      );
    } finally {
      await other.stop();
    }
    await expect(write('--to', '9999')).rejects.toThrow(/--to 9999\b.* 7$/);
    await expect(run(folder, '--url', 'http://192.0.2.1:8545')).rejects.toThrow(
      /--url http:\/\/192\.0\.2\.1:8545.*https:/,
    );
  });
});
