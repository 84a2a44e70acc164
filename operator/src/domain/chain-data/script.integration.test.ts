import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { expect, it, onTestFinished } from 'vitest';
import { ADOPTION_SCRIPT } from './script.ts';

it.each([
  ['genesis.json', 'expected', true],
  ['genesis.json.gz', 'expected', true],
  ['genesis.json', 'replaced', false],
  ['genesis.json.gz', 'replaced', false],
])('with a %s that was %s, the script writes a report: %s', (name, text, reports) => {
  const folder = mkdtempSync(join(tmpdir(), 'adoption-script-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // The script reports Raft data without running geth.
  mkdirSync(join(folder, 'raft-wal'));
  const [GENESIS, REPORT] = [join(folder, name), join(folder, 'report')];
  writeFileSync(GENESIS, name.endsWith('.gz') ? gzipSync(text) : text);
  const env = {
    PATH: process.env.PATH,
    DATA: folder,
    SCRATCH: folder,
    GENESIS,
    REPORT,
    GENESIS_SHA256: sha256Hex('expected'),
  };
  const { status } = spawnSync('/bin/sh', ['-c', ADOPTION_SCRIPT], { env });
  expect([status === 0, existsSync(REPORT)]).toEqual([reports, reports]);
});
