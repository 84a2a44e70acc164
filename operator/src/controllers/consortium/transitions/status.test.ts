import type { ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { createAuthority } from '@quorum-operator/common/formats/x509.ts';
import { beforeAll, describe, expect, it } from 'vitest';
import { consortium, now, observe, quorumNode } from '../../../../test/consortium/testing.ts';
import { timingInForce } from '../../../domain/consensus/timing-in-force.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { decide } from '../decide.ts';
import { resolveGenesis } from '../genesis-source.ts';
import type { Observation } from '../observation.ts';
import { statusOf } from '../status.ts';

const transition = { block: 2000, blockPeriodSeconds: 5, requestTimeoutSeconds: 10, maxRequestTimeoutSeconds: 50 };

let caPem: string;
let given: ConsortiumStatus;
let target: string;

beforeAll(async () => {
  caPem = (await createAuthority({ commonName: 'demo', now, days: 3650 })).certificatePem;
  given = told(network(10, () => 'old')).status;
  target = given.chainConfiguration!.configHash;
});

/** Observes a network at block `head`, in which each node reports the given configuration hash. */
function network(
  head: number,
  configHash: (index: number) => string | undefined,
  { spec = {}, status = undefined as ConsortiumStatus | undefined } = {},
): Observation {
  const of = consortium({ transitions: [transition], ...spec }, status);
  const base = observe(of);
  const genesis = resolveGenesis(base);
  return {
    ...base,
    operatorAuthority: { ...base.operatorAuthority, caPem },
    organizations: base.organizations.map((one) => ({
      ...one,
      authority: { kind: 'present', value: caPem },
      genesis: genesis.kind === 'known' ? genesis.text : undefined,
    })),
    nodes: base.nodes.map((node, index) => ({
      ...node,
      quorumNode: {
        ...quorumNode(true),
        status: {
          ...quorumNode(true).status,
          lastBlock: { number: head, time: now.toISOString() },
          configHash: configHash(index),
        },
      } as Observation['nodes'][number]['quorumNode'],
    })),
  };
}

function told(observation: Observation) {
  const status = statusOf(observation, decide(observation));
  const { status: value, reason, message } = getCondition(status.conditions, 'TransitionReady') ?? {};
  return { status, value, reason, message };
}

describe('TransitionReady', () => {
  it('names the nodes that do not report the new configuration', () => {
    const { value, reason, message, status } = told(network(10, (index) => (index < 2 ? target : 'old')));
    expect([value, reason]).toEqual(['False', 'TransitionUnconfirmed']);
    expect(message).toMatch(/demo-charlie\/charlie-validator, demo-delta\/delta-validator\.$/);
    expect(status.chainConfiguration).toMatchObject({
      configMap: expect.stringMatching(/^demo-genesis-[0-9a-f]{12}$/),
      missing: ['demo-charlie/charlie-validator', 'demo-delta/delta-validator'],
    });
    expect(status.transitions).toEqual([{ ...transition, passed: false }]);
  });

  it('is True when every node reports the new configuration', () => {
    expect(told(network(10, () => target))).toMatchObject({ value: 'True', reason: 'TransitionConfirmed' });
  });

  it('is TransitionImminent when less time is left than a rollout takes', () => {
    const near = network(1990, (index) => (index ? target : 'old'), { status: given });
    expect(told(near)).toMatchObject({ value: 'False', reason: 'TransitionImminent' });
  });

  it('is TransitionMissed when the block passes while a node lacks the transition', () => {
    const past = network(2001, (index) => (index ? target : 'old'), { status: given });
    const { reason, message, status } = told(past);
    expect(reason).toBe('TransitionMissed');
    expect(message).toMatch(/demo-alpha\/alpha-validator\.$/);
    expect(status.transitions).toEqual([{ ...transition, passed: true }]);
    expect(getCondition(status.conditions, 'Ready')).toMatchObject({ status: 'False', reason });
  });

  it('refuses a transition that is too soon and leaves the nodes on the genesis', () => {
    const { value, reason, status } = told(network(1990, () => 'old'));
    expect([value, reason]).toEqual(['False', 'TransitionRefused']);
    expect(status.chainConfiguration?.configMap).toBe('demo-genesis');
    expect(getCondition(status.conditions, 'Stalled')).toMatchObject({ status: 'True', reason });
  });

  it('stays refused while recreated nodes have not reported the chain height', () => {
    const { status } = told(network(1990, () => 'old'));
    const again = (hash?: string) => {
      const genesis = { ...status.genesis!, ...(hash ? { hash } : {}) };
      const known = network(1990, () => 'old', { status: { ...status, genesis } });
      return told({ ...known, nodes: known.nodes.map((node) => ({ ...node, quorumNode: quorumNode(false) })) });
    };
    expect(again('0x01')).toMatchObject({
      reason: 'TransitionRefused',
      message: expect.stringMatching(/chain height/),
    });
    // No node has ever run on this genesis.
    expect(again().reason).toBe('TransitionUnconfirmed');
  });

  it('waits for remote organizations to appear in confirmedBy', () => {
    const elsewhere = {
      name: 'echo',
      hosted: false,
      remote: { enodes: [`enode://${'ab'.repeat(64)}@10.0.0.1:30303`] },
    };
    const organizations = [...consortium().spec.organizations, elsewhere];
    const withWord = (confirmedBy: string[]) => ({ organizations, transitions: [{ ...transition, confirmedBy }] });
    const silent = told(network(10, () => target, { spec: withWord([]) }));
    expect(silent).toMatchObject({ value: 'False', message: expect.stringMatching(/organization echo\.$/) });
    expect(told(network(10, () => target, { spec: withWord(['echo']) })).value).toBe('True');
  });

  it('needs a longer lead time when restarts take turns with remote validators', () => {
    const { organizations, validators } = consortium().spec;
    const enode = `enode://${'ab'.repeat(64)}@10.0.0.1:30303`;
    const elsewhere = {
      organizations: [...organizations, { name: 'echo', hosted: false, remote: { enodes: [enode] } }],
      validators: [...validators.slice(1), { organization: 'echo', address: `0x${'ab'.repeat(20)}`, enode }],
    };
    expect(told(network(1840, () => 'old')).reason).not.toBe('TransitionRefused');
    expect(told(network(1840, () => 'old', { spec: elsewhere })).reason).toBe('TransitionRefused');
  });

  it('is absent without transitions', () => {
    expect(told(network(10, () => 'old', { spec: { transitions: undefined } })).value).toBeUndefined();
  });
});

describe('the effective block timing', () => {
  const of = consortium({}, { transitions: [{ ...transition, passed: false }] } as ConsortiumStatus);

  it('changes for the transition block and not earlier', () => {
    expect(timingInForce(of, 1998).blockPeriodSeconds).toBe(2);
    expect(timingInForce(of, 1999).blockPeriodSeconds).toBe(5);
  });

  it('uses the slowest values when the block number is unknown', () => {
    expect(timingInForce(of)).toMatchObject({ blockPeriodSeconds: 5, requestTimeoutSeconds: 10 });
  });
});
