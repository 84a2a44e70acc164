import { spawnSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { encodeRlp } from 'ethers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type ChainCopy, copyChain, evaluateRestoreTest, readCopy, unpackChain } from './chain.ts';
import { BackupError } from './failure.ts';
import { restoreTestFiles } from './restore-test-files.ts';
import { VolumeDestination } from './volume.ts';

const root = mkdtempSync(join(tmpdir(), 'backup-chain-'));
const geth = process.env.GOQUORUM_BIN;
let identity: string;
let folderCount = 0;
const folder = () => {
  const path = join(root, String(folderCount++));
  mkdirSync(path);
  return path;
};

beforeAll(async () => {
  identity = await generateX25519Identity();
});
afterAll(() => rmSync(root, { recursive: true }));

async function copyOf(directory: string, block = 0): Promise<{ copy: ChainCopy; spool: string }> {
  const spool = folder();
  const recipient = await identityToRecipient(identity);
  const copy = await copyChain({ directory, node: 'member', block }, [recipient], spool, new Date());
  expect(readCopy(spool)).toEqual(copy);
  return { copy, spool };
}

async function unpacked({ copy, spool }: { copy: ChainCopy; spool: string }): Promise<string> {
  const target = folder();
  await unpackChain(await new VolumeDestination(spool, 'test').read(copy.file), copy, [identity], target);
  return target;
}

function dataFolder(): string {
  const data = folder();
  mkdirSync(join(data, 'geth/chaindata/ancient'), { recursive: true });
  writeFileSync(join(data, 'geth/chaindata/000001.ldb'), Buffer.alloc(3_000_000, 7));
  writeFileSync(join(data, 'geth/chaindata/ancient/headers.cidx'), '');
  writeFileSync(join(data, 'geth/chaindata/LOCK'), '');
  writeFileSync(join(data, 'geth/nodekey'), 'secret');
  return data;
}

describe('chain data of a stopped node', () => {
  it('round-trips through an archive, without locks or other geth files', async () => {
    const target = await unpacked(await copyOf(dataFolder()));
    const files = readdirSync(target, { recursive: true, encoding: 'utf8' }).filter((path) =>
      statSync(join(target, path)).isFile(),
    );
    expect(files.sort()).toEqual(['geth/chaindata/000001.ldb', 'geth/chaindata/ancient/headers.cidx']);
    expect(readFileSync(join(target, 'geth/chaindata/000001.ldb')).equals(Buffer.alloc(3_000_000, 7))).toBe(true);
  });

  it('fails if it is missing, modified or truncated', async () => {
    await expect(copyOf(folder())).rejects.toMatchObject({ reason: 'SourceUnreadable' });
    const changed = await copyOf(dataFolder());
    const file = join(changed.spool, changed.copy.file);
    const content = readFileSync(file);
    content[content.length - 30]! ^= 1;
    writeFileSync(file, content);
    await expect(unpacked(changed)).rejects.toMatchObject({ reason: 'RestoreFailed' });
    const short = await copyOf(dataFolder());
    truncateSync(join(short.spool, short.copy.file), short.copy.size - 10);
    await expect(unpacked(short)).rejects.toMatchObject({ reason: 'RestoreFailed' });
  });

  it('does not report chain data as damaged when the connection breaks', async () => {
    const { copy } = await copyOf(dataFolder());
    const unreachable = new BackupError('DestinationUnreachable', 'the connection was closed');
    const broken = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(unreachable) }) };
    await expect(unpackChain(broken, copy, [identity])).rejects.toBe(unreachable);
  });
});

describe('the restore test of a cold copy', () => {
  const gethResult = (exit: string, log: string, number?: string) => {
    const restoreTest = folder();
    writeFileSync(join(restoreTest, restoreTestFiles.exit), exit);
    writeFileSync(join(restoreTest, restoreTestFiles.log), log);
    const header = ['0x', '0x', '0x', '0x', '0x', '0x', '0x', '0x01', number ?? '0x'];
    if (number)
      writeFileSync(
        join(restoreTest, restoreTestFiles.block),
        Buffer.from(encodeRlp([header, [], []]).slice(2), 'hex'),
      );
    return () => evaluateRestoreTest(restoreTest, { node: 'member', block: 300 });
  };

  it('passes when geth exports the expected block, and notes a stand-in for geth', () => {
    expect(gethResult('0\n', '', '0x012c')()).toBe('ChainData');
    expect(gethResult('1\n', 'Fatal: the stand-in for geth has no blocks to export')()).toContain('stand-in');
  });

  it.each([
    ['a geth error', gethResult('1', 'Fatal: Failed to open database: corrupted'), 'corrupted'],
    ['a different block', gethResult('0', '', '0x0c'), /block 12\b.*block 300/],
    ['a run that exports no block', gethResult('0', 'done'), /block 300.*done/],
    ['a run without output', () => evaluateRestoreTest(folder(), { node: 'member', block: 300 }), 'no output'],
  ])('refuses %s', (_, evaluate, message) => {
    expect(evaluate).toThrow(message);
  });
});

describe.skipIf(geth === undefined)('real GoQuorum (GOQUORUM_BIN)', () => {
  const run = (...args: string[]) =>
    spawnSync(geth!, args, { env: { PRIVATE_CONFIG: 'ignore', PATH: process.env.PATH }, encoding: 'utf8' });
  const restoreTest = (directory: string) => {
    const block = join(directory, restoreTestFiles.block);
    const { status, stderr } = run('--datadir', directory, 'export', block, '0', '0');
    writeFileSync(join(directory, restoreTestFiles.exit), String(status));
    writeFileSync(join(directory, restoreTestFiles.log), stderr);
    return () => evaluateRestoreTest(directory, { node: 'member', block: 0 });
  };

  it('exports a block from an intact copy and fails on damaged tables', async () => {
    const data = folder();
    const genesis = join(data, 'genesis.json');
    const config = { chainId: 83210, homesteadBlock: 0, byzantiumBlock: 0, isQuorum: true };
    const istanbul = { istanbul: { epoch: 30000, policy: 0, ceil2Nby3Block: 0 } };
    writeFileSync(
      genesis,
      JSON.stringify({
        config: { ...config, eip150Block: 0, eip155Block: 0, eip158Block: 0, ...istanbul },
        difficulty: '0x1',
        gasLimit: '0xe0000000',
        alloc: {},
      }),
    );
    const init = run('--datadir', data, 'init', genesis);
    expect(init.status, init.stderr).toBe(0);
    const copied = await copyOf(data);
    const whole = await unpacked(copied);
    expect(restoreTest(whole)()).toBe('ChainData');
    const damaged = await unpacked(copied);
    for (const name of readdirSync(join(damaged, 'geth/chaindata'), { withFileTypes: true }))
      if (name.isFile()) truncateSync(join(damaged, 'geth/chaindata', name.name), 0);
    expect(restoreTest(damaged)).toThrow(expect.objectContaining({ reason: 'RestoreFailed' }));
  });
});
