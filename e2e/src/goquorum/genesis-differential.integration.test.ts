/**
 * Compares the operator's parsing of generated genesis files with GoQuorum's behaviour.
 *
 * - By default, GoQuorum's results come from genesis-answers.jsonl.
 * - With GOQUORUM_BIN, the binary also runs and must agree with the recording.
 * - With GOQUORUM_BIN and GENESIS_RECORD=1, the recording is rewritten. Do that after a change to the generator.
 * - With GOQUORUM_BIN and GENESIS_SEED=<integer>, the binary runs on other files.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { effectiveConfiguration } from '@quorum-operator/common/ethereum/effective-configuration.ts';
import { sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { validatorContract } from '@quorum-operator/common/ethereum/genesis-validators.ts';
import { parseImportedGenesis } from '@quorum-operator/common/ethereum/import.ts';
import { evaluateAdoption } from '@quorum-operator/operator/controllers/quorum-node/adoption/decide.ts';
import { afterAll, describe, expect, test } from 'vitest';
import { generateGenesisFiles } from './generated-genesis.ts';
import { type GenesisOutcome, runGenesis, SEALED_BLOCK } from './genesis-answers.ts';

const RECORDED_SEED = 1;
const RECORDING = new URL('genesis-answers.jsonl', import.meta.url);

const binary = process.env.GOQUORUM_BIN;
const seed = Number(process.env.GENESIS_SEED ?? RECORDED_SEED);
const recording = binary !== undefined && seed === RECORDED_SEED && process.env.GENESIS_RECORD === '1';

const digest = (file: string): string => sha256Hex(file).slice(0, 12);
const cases = (caseSeed: number) => generateGenesisFiles(caseSeed).map((file, index) => ({ file, index }));

function recorded(file: string): GenesisOutcome {
  const lines = readFileSync(RECORDING, 'utf8').trim().split('\n');
  const line = lines.find((candidate) => candidate.startsWith(`["${digest(file)}"`));
  if (!line) throw new Error('the generator has changed: run this test with GOQUORUM_BIN and GENESIS_RECORD=1');
  return JSON.parse(line)[1] as GenesisOutcome;
}

function expectAgreement(file: string, outcome: GenesisOutcome): void {
  const genesis = parseImportedGenesis(file, { blockPeriodSeconds: 1 });
  if (genesis.kind !== 'genesis') throw new Error(`${genesis.message}: ${file}`);
  const { effective } = genesis;
  const fatal = genesis.verdicts.filter(({ verdict }) => verdict === 'Fatal');
  const context = `${outcome.outcome}, Fatal: ${JSON.stringify(fatal)}, file: ${file}`;
  if (outcome.outcome === 'needs-tessera') {
    expect(effective.requiresTessera, context).toBe(true);
    return;
  }
  expect(fatal.length > 0, context).toBe(outcome.outcome !== 'seals');
  if (outcome.outcome !== 'seals') return;

  expect(effectiveConfiguration(outcome.stored).config, context).toEqual(effective.config);
  expect(effectiveConfiguration({ ...outcome.stored, ...outcome.reported }).config, context).toEqual(effective.config);
  expect(evaluateAdoption({ ...outcome.adoption, config: JSON.stringify(outcome.stored) }, file).kind, context).toBe(
    'fits',
  );
  const at = (block: number) => genesis.consensus.findLast((settings) => settings.block <= block)!;
  expect(outcome, context).toMatchObject({
    algorithms: [genesis.algorithm, at(SEALED_BLOCK).algorithm ?? genesis.algorithm],
    validators: validatorContract(effective.config, 0) ? expect.any(Array) : genesis.validators,
    epochLength: at(0).epochLength,
    gasLimit: genesis.gasLimit,
  });
  expect(effective.requiresTessera, context).toBe(false);
  if (!outcome.initializesAgain) expect(effective.initializesOnce, context).toBe(true);
}

describe.skipIf(recording)("genesis parsing compared with GoQuorum's recorded behaviour", () => {
  test.each(cases(RECORDED_SEED))('agrees on generated file $index', ({ file }) =>
    expectAgreement(file, recorded(file)),
  );

  test('the recording has every outcome', () => {
    const outcomes = new Set(generateGenesisFiles(RECORDED_SEED).map((file) => recorded(file).outcome));
    expect([...outcomes].sort()).toEqual(['exits', 'init-fails', 'needs-tessera', 'never-seals', 'seals']);
  });
});

describe.skipIf(binary === undefined)('real GoQuorum (GOQUORUM_BIN): genesis parsing compared with the binary', () => {
  const lines: string[] = [];
  afterAll(() => {
    if (recording) writeFileSync(RECORDING, lines.join(''));
  });

  test.concurrent.each(cases(seed))(`agrees on seed ${seed}, file $index`, async ({ file, index }) => {
    const outcome = await runGenesis(binary!, file);
    lines[index] = `${JSON.stringify([digest(file), outcome])}\n`;
    expectAgreement(file, outcome);
    if (seed === RECORDED_SEED && !recording) expect(outcome).toEqual(recorded(file));
  });
});
