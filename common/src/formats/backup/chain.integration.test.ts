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
import { type ChainCopy, copyChain, judgeTrial, readCopy, unpackChain } from './chain.ts';
import { BackupError } from './failure.ts';
import { trialFiles } from './trial-files.ts';
import { VolumeDestination } from './volume.ts';

const root = mkdtempSync(join(tmpdir(), 'backup-chain-'));
const geth = process.env.GOQUORUM_BIN;
let identity: string;
let made = 0;
const folder = () => {
  const path = join(root, String(made++));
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

  it('is not reported as damaged when the connection breaks', async () => {
    const { copy } = await copyOf(dataFolder());
    const away = new BackupError('DestinationUnreachable', 'the connection was closed');
    const broken = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(away) }) };
    await expect(unpackChain(broken, copy, [identity])).rejects.toBe(away);
  });
});

describe('the restore test of a cold copy', () => {
  const said = (exit: string, log: string, number?: string) => {
    const trial = folder();
    writeFileSync(join(trial, trialFiles.exit), exit);
    writeFileSync(join(trial, trialFiles.log), log);
    const header = ['0x', '0x', '0x', '0x', '0x', '0x', '0x', '0x01', number ?? '0x'];
    if (number) writeFileSync(join(trial, trialFiles.block), Buffer.from(encodeRlp([header, [], []]).slice(2), 'hex'));
    return () => judgeTrial(trial, { node: 'member', block: 300 });
  };

  it('passes when geth exports the expected block, and notes a stand-in for geth', () => {
    expect(said('0\n', '', '0x012c')()).toBe('ChainData');
    expect(said('1\n', 'Fatal: the stand-in for geth has no blocks to export')()).toContain('stand-in');
  });

  it.each([
    ['a geth error', said('1', 'Fatal: Failed to open database: corrupted'), 'corrupted'],
    ['a different block', said('0', '', '0x0c'), /block 12\b.*block 300/],
    ['a run that exports no block', said('0', 'done'), /block 300.*done/],
    ['a run without output', () => judgeTrial(folder(), { node: 'member', block: 300 }), 'no output'],
  ])('refuses %s', (_, judge, words) => {
    expect(judge).toThrow(words);
  });
});

describe.skipIf(geth === undefined)('real GoQuorum (GOQUORUM_BIN)', () => {
  const run = (...args: string[]) =>
    spawnSync(geth!, args, { env: { PRIVATE_CONFIG: 'ignore', PATH: process.env.PATH }, encoding: 'utf8' });
  const trial = (directory: string) => {
    const block = join(directory, trialFiles.block);
    const { status, stderr } = run('--datadir', directory, 'export', block, '0', '0');
    writeFileSync(join(directory, trialFiles.exit), String(status));
    writeFileSync(join(directory, trialFiles.log), stderr);
    return () => judgeTrial(directory, { node: 'member', block: 0 });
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
    expect(trial(whole)()).toBe('ChainData');
    const damaged = await unpacked(copied);
    for (const name of readdirSync(join(damaged, 'geth/chaindata'), { withFileTypes: true }))
      if (name.isFile()) truncateSync(join(damaged, 'geth/chaindata', name.name), 0);
    expect(trial(damaged)).toThrow(expect.objectContaining({ reason: 'RestoreFailed' }));
  });
});
