import type { ConsortiumStatus } from '@quorum-operator/common/api/consortium.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import { Registry } from 'prom-client';
import { beforeAll, describe, expect, it } from 'vitest';
import { consortium, fixedIdentity, now, observe, quorumNode } from '../../../../test/consortium/testing.ts';
import { forkDigest } from '../../../domain/consensus/forks.ts';
import { timingInForce } from '../../../domain/consensus/timing-in-force.ts';
import { getCondition } from '../../../runtime/conditions.ts';
import { decide } from '../decide.ts';
import { resolveGenesis } from '../genesis-source.ts';
import type { Observation } from '../observation.ts';
import { statusOf } from '../status.ts';
import { transitionMetrics } from './metrics.ts';

const transition = { block: 2000, blockPeriodSeconds: 5, requestTimeoutSeconds: 10, maxRequestTimeoutSeconds: 50 };

let caPem: string;
let acceptedStatus: ConsortiumStatus;
let target: string;

beforeAll(async () => {
  caPem = (await createCa({ commonName: 'demo', now, days: 3650 })).certificatePem;
  acceptedStatus = transitionState(network(10, () => 'old')).status;
  target = acceptedStatus.chainConfiguration!.configHash;
});

function network(
  head: number,
  configHash: (index: number) => string | undefined,
  { spec = {}, status = undefined as ConsortiumStatus | undefined, reports = false } = {},
): Observation {
  const of = consortium({ transitions: [transition], ...spec }, status);
  const base = observe(of);
  const genesis = resolveGenesis(base);
  return {
    ...base,
    operatorCa: { ...base.operatorCa, caPem },
    organizations: base.organizations.map((one) => ({
      ...one,
      ca: { kind: 'present', value: caPem },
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
          transitions: reports
            ? [
                {
                  block: 2000,
                  digest: forkDigest(transition),
                  configured: configHash(index) === target,
                  reached: head >= 2000,
                },
              ]
            : undefined,
        },
      } as Observation['nodes'][number]['quorumNode'],
    })),
  };
}

function transitionState(observation: Observation) {
  const status = statusOf(observation, decide(observation));
  const { status: value, reason, message } = getCondition(status.conditions, 'TransitionReady') ?? {};
  return { status, value, reason, message };
}

describe('TransitionReady', () => {
  it('names the nodes that do not report the new configuration', () => {
    const { value, reason, message, status } = transitionState(network(10, (index) => (index < 2 ? target : 'old')));
    expect([value, reason]).toEqual(['False', 'TransitionUnconfirmed']);
    expect(message).toMatch(/demo-charlie\/charlie-validator, demo-delta\/delta-validator\.$/);
    expect(status.chainConfiguration).toMatchObject({
      configMap: expect.stringMatching(/^demo-genesis-[0-9a-f]{12}$/),
      missing: ['demo-charlie/charlie-validator', 'demo-delta/delta-validator'],
    });
    expect(status.transitions).toEqual([{ ...transition, passed: false, state: 'Pending' }]);
  });

  it('reports True when every node has the new configuration', () => {
    expect(transitionState(network(10, () => target))).toMatchObject({ value: 'True', reason: 'TransitionConfirmed' });
  });

  it('reports TransitionImminent when less time is left than a rollout takes', () => {
    const near = network(1990, (index) => (index ? target : 'old'), { status: acceptedStatus });
    expect(transitionState(near)).toMatchObject({ value: 'False', reason: 'TransitionImminent' });
  });

  it('reports TransitionMissed when the block passes while a node lacks the transition', () => {
    const past = network(2001, (index) => (index ? target : 'old'), { status: acceptedStatus, reports: true });
    const { reason, message, status } = transitionState(past);
    expect(reason).toBe('TransitionMissed');
    expect(message).toMatch(/demo-alpha\/alpha-validator\.$/);
    expect(status.transitions).toEqual([{ ...transition, passed: true, state: 'Applied' }]);
    expect(getCondition(status.conditions, 'Ready')).toMatchObject({ status: 'False', reason });
  });

  it('takes a transition that the validators missed out of the chain configuration', () => {
    const past = network(2001, (index) => (index ? 'old' : target), { status: acceptedStatus, reports: true });
    const { reason, message, status } = transitionState(past);
    expect(reason).toBe('TransitionMissed');
    expect(message).toMatch(/block 2000 .*demo-alpha\/alpha-validator\.$/);
    expect(status.transitions).toEqual([{ ...transition, passed: false, state: 'Missed' }]);
    expect(status.chainConfiguration?.configMap).toBe('demo-genesis');
    expect(timingInForce({ ...past.consortium, status }, 2001).blockPeriodSeconds).toBe(2);

    const removed = { status, spec: { transitions: undefined }, reports: true };
    expect(transitionState(network(2001, (index) => (index ? 'old' : target), removed))).toMatchObject({
      reason: 'TransitionUnconfirmed',
      status: { chainConfiguration: { missing: ['demo-alpha/alpha-validator'] } },
    });
    expect(transitionState(network(2001, () => 'old', removed)).value).toBeUndefined();
  });

  it('does not take the height, or passed without a state, as proof that a transition took effect', () => {
    for (const passed of [false, true]) {
      const before = { ...acceptedStatus, transitions: [{ ...transition, passed }] };
      const { reason, status } = transitionState(network(2001, () => target, { status: before }));
      expect(reason).toBe('TransitionUnconfirmed');
      expect(status.transitions).toEqual([{ ...transition, passed, state: 'Pending' }]);
    }
  });

  it('refuses a transition that is too soon and leaves the nodes on the genesis', () => {
    const { value, reason, status } = transitionState(network(1990, () => 'old'));
    expect([value, reason]).toEqual(['False', 'TransitionRefused']);
    expect(status.chainConfiguration?.configMap).toBe('demo-genesis');
    expect(getCondition(status.conditions, 'Stalled')).toMatchObject({ status: 'True', reason });
  });

  it('stays refused while recreated nodes have not reported the chain height', () => {
    const { status } = transitionState(network(1990, () => 'old'));
    const again = (hash?: string) => {
      const genesis = { ...status.genesis!, ...(hash ? { hash } : {}) };
      const known = network(1990, () => 'old', { status: { ...status, genesis } });
      return transitionState({
        ...known,
        nodes: known.nodes.map((node) => ({ ...node, quorumNode: quorumNode(false) })),
      });
    };
    expect(again('0x01')).toMatchObject({
      reason: 'TransitionRefused',
      message: expect.stringMatching(/chain height/),
    });
    // No node has ever run on this genesis.
    expect(again().reason).toBe('TransitionUnconfirmed');
  });

  it('waits for remote organizations to appear in confirmedBy', () => {
    const remote = {
      name: 'echo',
      hosted: false,
      remote: { enodes: [`enode://${'ab'.repeat(64)}@10.0.0.1:30303`] },
    };
    const organizations = [...consortium().spec.organizations, remote];
    const confirmed = (confirmedBy: string[]) => ({ organizations, transitions: [{ ...transition, confirmedBy }] });
    const unconfirmed = transitionState(network(10, () => target, { spec: confirmed([]) }));
    expect(unconfirmed).toMatchObject({ value: 'False', message: expect.stringMatching(/organization echo\.$/) });
    expect(transitionState(network(10, () => target, { spec: confirmed(['echo']) })).value).toBe('True');
  });

  it('needs a longer lead time when restarts take turns with remote validators', () => {
    const { organizations, validators } = consortium().spec;
    const enode = `enode://${'ab'.repeat(64)}@10.0.0.1:30303`;
    const remote = {
      organizations: [...organizations, { name: 'echo', hosted: false, remote: { enodes: [enode] } }],
      validators: [...validators.slice(1), { organization: 'echo', address: `0x${'ab'.repeat(20)}`, enode }],
    };
    expect(transitionState(network(1840, () => 'old')).reason).not.toBe('TransitionRefused');
    expect(transitionState(network(1840, () => 'old', { spec: remote })).reason).toBe('TransitionRefused');
  });

  it('omits the condition without transitions', () => {
    expect(transitionState(network(10, () => 'old', { spec: { transitions: undefined } })).value).toBeUndefined();
  });
});

describe('several transitions', () => {
  const later = { ...transition, block: 90_000, blockPeriodSeconds: 6 };
  const [ALPHA, BRAVO] = ['demo-alpha/alpha-validator', 'demo-bravo/bravo-validator'];

  /** @param differing by node, the blocks of the transitions that it lacks, or has although they were removed */
  function judged(head: number, differing: number[][], spec: object = {}, removed: number[] = []) {
    const forks = [transition, later];
    const { status } = transitionState(network(10, () => 'old', { spec: { transitions: forks } }));
    const transitions = forks.filter(({ block }) => !removed.includes(block));
    const options = { spec: { transitions, ...spec }, status };
    const current = transitionState(network(head, () => 'old', options)).status.chainConfiguration!.configHash;
    const observation = network(head, (index) => (differing[index]?.length ? 'old' : current), options);
    for (const [index, { quorumNode }] of observation.nodes.entries()) {
      quorumNode!.status!.transitions = forks.map((fork) => ({
        block: fork.block,
        digest: forkDigest(fork),
        configured: (differing[index] ?? []).includes(fork.block) === removed.includes(fork.block),
        reached: head >= fork.block,
      }));
    }
    return transitionState(observation);
  }

  /** The block and the names of each statement in a message. */
  const statements = (message = '') =>
    [...message.matchAll(/block (\d+) [^.]*\. Still running with(?:out)? it: ([^.]*)\./g)].map(
      ([, block, names]) => `${block}: ${names}`,
    );

  it.each([
    [1990, [[90_000]], 'TransitionUnconfirmed', [`90000: ${ALPHA}`]],
    [1990, [[2000, 90_000], [90_000]], 'TransitionImminent', [`2000: ${ALPHA}`, `90000: ${ALPHA}, ${BRAVO}`]],
    [2001, [[90_000]], 'TransitionUnconfirmed', [`90000: ${ALPHA}`]],
    [2001, [[2000, 90_000]], 'TransitionMissed', [`2000: ${ALPHA}`, `90000: ${ALPHA}`]],
    [90_001, [[90_000]], 'TransitionMissed', [`90000: ${ALPHA}`]],
    [90_001, [[2000]], 'TransitionMissed', [`2000: ${ALPHA}`]],
    [1990, [], 'TransitionConfirmed', []],
  ])('at block %i, nodes that lack %j give %s', (head, lacking, reason, expected) => {
    const found = judged(head, lacking);
    expect([found.reason, statements(found.message)]).toEqual([reason, expected]);
  });

  it('does not blame the imminent transition on a node that still has a removed one', () => {
    const { reason, message } = judged(1990, [[90_000]], {}, [90_000]);
    expect([reason, statements(message)]).toEqual(['TransitionUnconfirmed', [`90000: ${ALPHA}`]]);
    expect(message).toContain('being removed');
  });

  it('does not blame the imminent transition on an organization that has confirmed it', () => {
    const echo = { name: 'echo', hosted: false, remote: { enodes: [`enode://${'ab'.repeat(64)}@10.0.0.1:30303`] } };
    const { reason, message } = judged(1990, [], {
      organizations: [...consortium().spec.organizations, echo],
      transitions: [{ ...transition, confirmedBy: ['echo'] }, later],
    });
    expect([reason, statements(message)]).toEqual(['TransitionUnconfirmed', ['90000: organization echo']]);
  });

  it('keeps the reason that alerts while another transition is refused', () => {
    const transitions = [transition, { ...transition, block: 2001 }, later];
    const { reason, message, status } = judged(1990, [[2000]], { transitions });
    expect([reason, statements(message)]).toEqual(['TransitionImminent', [`2000: ${ALPHA}`]]);
    expect(getCondition(status.conditions, 'Stalled')).toMatchObject({
      reason: 'TransitionRefused',
      message: expect.stringMatching(/^The transition at block 2001 is too soon/),
    });
  });

  it('counts the nodes that lack the next transition apart from those that lack any', async () => {
    const registry = new Registry();
    transitionMetrics(registry, () => [consortium({}, judged(1990, [[2000, 90_000], [90_000]]).status)]);
    const values = (await registry.getMetricsAsJSON()).map(({ name, values }) => [name, values[0]?.value]);
    expect(Object.fromEntries(values)).toEqual({
      quorum_transition_next_block: 2000,
      quorum_transition_next_missing_nodes: 1,
      quorum_transition_missing_nodes: 2,
    });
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

it("leaves time to restart the chain's validators before a transition, whether or not they are declared", () => {
  const declared = network(10, () => 'old');
  const set = declared.nodes.map(({ name }) => fixedIdentity(name).address);
  const margin = (observation: Observation) => decide(observation).forks!.margin;
  const nodes = declared.nodes.map((node, index) => ({ ...node, declared: index < 3 }));
  const three = consortium({ transitions: [transition], validators: declared.consortium.spec.validators.slice(0, 3) });
  const undeclared = { ...declared, nodes, consortium: three };
  expect(margin(undeclared)).toBeLessThan(margin(declared));
  expect(margin({ ...undeclared, votes: { set } })).toBe(margin(declared));
});

it('accepts a transition after a day of hibernation, in which a running chain would have passed its block', () => {
  const reason = (status?: ConsortiumStatus) =>
    transitionState({ ...network(10, () => 'old', { status }), now: new Date(now.getTime() + 86_400_000) }).reason;
  expect(reason()).toBe('TransitionRefused');
  expect(reason({ hibernation: { phase: 'Stopped', since: now.toISOString() } })).toBe('TransitionUnconfirmed');
});
