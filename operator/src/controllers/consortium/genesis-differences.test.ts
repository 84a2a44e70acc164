import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { describe, expect, it } from 'vitest';
import { consortium, now, observe, withCa, withNode } from '../../../test/consortium/testing.ts';
import { getCondition } from '../../runtime/conditions.ts';
import { decide } from './decide.ts';
import { resolveGenesis } from './genesis-source.ts';
import type { Observation } from './observation.ts';
import { statusOf } from './status.ts';

const { certificatePem } = await createCa({ commonName: 'ca', now, days: 3650 });
const ACCOUNT = `0x${'aB'.repeat(20)}`;
const create = (fields: object) => ({ genesis: { create: fields } });

function genesisOf(spec: object): string {
  const genesis = resolveGenesis(observe(consortium(spec)));
  if (genesis.kind !== 'known') throw new Error(genesis.finding.message);
  return genesis.text;
}

function recreated(spec: object, genesis: string): Observation {
  const base = withCa(observe(consortium(spec)), certificatePem);
  base.consortium.metadata.creationTimestamp = '2027-01-01T00:00:00Z';
  const text = base.consortium.spec.genesis.import?.genesis;
  const organizations = base.organizations.map((one) => ({ ...one, genesis }));
  return { ...base, organizations, imported: text === undefined ? undefined : { kind: 'text', text } };
}

/** Reconciles twice, because the first status records the genesis. */
function outcome(first: Observation) {
  const observation = { ...first, consortium: { ...first.consortium, status: statusOf(first, decide(first)) } };
  observation.consortium.status = statusOf(observation, decide(observation));
  const { conditions } = observation.consortium.status;
  const [ready, genesis] = [getCondition(conditions, 'Ready')!, getCondition(conditions, 'GenesisReady')!];
  const isUsed = decide(observation).genesis.kind === 'known';
  return { reasons: [ready.reason, genesis.reason], message: ready.message, isUsed };
}

const CONFLICT = ['GenesisConflict', 'GenesisConflict'];

describe('a recreated Consortium', () => {
  it.each<[string, object, boolean]>([
    [
      `genesis.create.alloc differs for account ${ACCOUNT.toLowerCase()}`,
      create({ alloc: { [ACCOUNT]: { balance: '1' } } }),
      true,
    ],
    ['genesis.create.gasLimit is 7000000, but 60000000', create({ gasLimit: '7000000' }), true],
    ['genesis.create.privacy is false, but true', create({ privacy: false }), false],
    ['genesis.create.privacyEnhancements is true', create({ privacyEnhancements: true }), false],
    ['consensus.algorithm is IBFT, but QBFT', { consensus: { algorithm: 'IBFT' } }, false],
    ['consensus.blockPeriodSeconds is 1, but 2', { consensus: { blockPeriodSeconds: 1 } }, false],
    ['consensus.emptyBlockPeriodSeconds is 3, but not set', { consensus: { emptyBlockPeriodSeconds: 3 } }, false],
    ['consensus.requestTimeoutSeconds is 4', { consensus: { requestTimeoutSeconds: 4 } }, false],
    ['consensus.maxRequestTimeoutSeconds is 60', { consensus: { maxRequestTimeoutSeconds: 60 } }, false],
    ['consensus.epochLength is 10', { consensus: { epochLength: 10 } }, false],
  ])('reports that spec.%s', (difference, spec, isUsed) => {
    expect(outcome(recreated(spec, genesisOf({})))).toEqual({
      reasons: CONFLICT,
      message: expect.stringContaining(`spec.${difference}`),
      isUsed,
    });
    expect(outcome(recreated(spec, genesisOf(spec))).reasons).toEqual(['Running', 'GenesisStored']);
  });

  it('may have other validators, and spell the same accounts differently', () => {
    const stored = genesisOf(create({ alloc: { [ACCOUNT]: { balance: '1' } } }));
    const validators = [{ organization: 'alpha', node: 'alpha-validator' }];
    const spec = { validators, ...create({ alloc: { [ACCOUNT.toLowerCase()]: { balance: '1' } } }) };
    expect(outcome(recreated(spec, stored)).reasons).toEqual(['Running', 'GenesisStored']);
  });

  it('is compared with the genesis while a validator has no key yet', () => {
    const observation = recreated({ consensus: { epochLength: 10 } }, genesisOf({}));
    const { genesis } = decide(withNode(observation, 'alpha-validator', { key: { kind: 'absent' } }));
    expect(genesis).toMatchObject({ finding: { reason: 'GenesisConflict' } });
  });

  it.each<[string, (text: string) => string, boolean]>([
    ['alloc', (text) => JSON.stringify({ ...JSON.parse(text), alloc: { [ACCOUNT]: { balance: '0x1' } } }), true],
    ['config.qbft.epochlength', (text) => text.replace('30000', '20000'), false],
  ])('names %s of an imported genesis', (path, change, isUsed) => {
    const stored = genesisOf({});
    const importing = (genesis: string) => recreated({ genesis: { import: { genesis } } }, stored);
    expect(outcome(importing(change(stored)))).toEqual({
      reasons: CONFLICT,
      message: expect.stringContaining(`${path} of spec.genesis.import`),
      isUsed,
    });
    expect(outcome(importing(`\uFEFF${stored}`)).reasons[0]).toBe('Running');
  });
});
