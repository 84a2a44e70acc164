import { describe, expect, it } from 'vitest';
import { injectFault } from '../../../test/checklist/faults-testing.ts';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { evaluate } from './evaluate.ts';
import { reportOf, verdictChanges, withPending } from './report.ts';

type Change = readonly [path: string, value: string];

const later = (seconds: number) => new Date(NOW.getTime() + seconds * 1000);
const time = (seconds: number) => JSON.stringify(later(seconds).toISOString());

function changed(...changes: readonly Change[]) {
  const observations = passingObservations();
  for (const [path, value] of changes) injectFault(observations, { path, value });
  return observations;
}

/** Verdict changes, as `control object`, from a healthy report to these observations `seconds` later. */
function events(observations: ReturnType<typeof changed>, seconds = 20): string[] {
  const before = reportOf(evaluate(passingObservations()), NOW);
  const now = later(seconds);
  const after = reportOf(withPending(evaluate(observations), before, now), now);
  return verdictChanges(before, after).map(({ id, scope }) => `${id} ${scope.name}`);
}

describe('a test call without a response', () => {
  const REFUSED = 'nodes.0.evidence.door';
  const calls = [
    ['client.authorization', `${REFUSED}.withoutToken`],
    ['client.authorization', `${REFUSED}.wrongScope`],
    ['client.authorization', `${REFUSED}.neverExposed.1`],
    ['client.cors', `${REFUSED}.listedOrigin`],
    ['client.cors', `${REFUSED}.unlistedOrigin`],
    ['hsm.trust', 'signers.0.gateways.0.evidence.door.foreignToken'],
  ] as const;
  const silent = (path: string, status: number) =>
    changed([path, JSON.stringify({ what: 'x', status, ...(path.endsWith('Origin') ? { origin: 'https://a' } : {}) })]);

  it.each(calls.flatMap(([id, path]) => [-1, 0, 429, 503].map((status) => [id, path, status] as const)))(
    '%s: %s with status %i is pending, and fails when that persists',
    (id, path, status) => {
      const observations = silent(path, status);
      const [verdict] = evaluate(observations).flatMap((row) =>
        row.control.id === id && row.verdict.verdict === 'Fail' ? [row.verdict] : [],
      );
      expect(verdict).toMatchObject({ pending: true, reason: expect.stringMatching(/answer.*call/) });
      expect(verdict!.evidence).toMatch({ 0: 'closed', [-1]: 'no answer' }[status] ?? String(status));
      expect(events(observations)).toEqual([]);
      expect(events(observations, 61).map((event) => event.split(' ')[0])).toContain(id);
    },
  );

  it('does not hide a call that got through', () => {
    const [, , third] = calls;
    const observations = silent(third[1], -1);
    injectFault(observations, { path: `${REFUSED}.neverExposed.0`, value: '{"what":"admin_peers","status":200}' });
    expect(events(observations)).toEqual(['client.authorization alpha-validator']);
  });

  it("leaves geth's accounts pending, without hiding other faults", () => {
    const observations = changed([`${REFUSED}.accounts`, 'absent']);
    expect(events(observations)).toEqual([]);
    expect(events(observations, 61)).toEqual(['client.no-unlocked-accounts alpha-validator']);
    injectFault(observations, { path: `${REFUSED}.modules`, value: '+ "personal"' });
    expect(events(observations)).toEqual(['client.no-unlocked-accounts alpha-validator']);
  });
});

it.each([
  ['user.passwords', 'passwords'],
  ['hsm.funds', 'funds'],
  ['hsm.low-s', 'lowS'],
])('%s is pending while its self-test lacks the database, and fails when that persists', (id, test) => {
  const result = JSON.stringify({ ok: false, shown: 'failed: down', needsDatabase: true });
  const observations = changed([`signers.0.gateways.0.evidence.door.selfTests.${test}`, result]);
  expect(events(observations)).toEqual([]);
  expect(events(observations, 61).map((event) => event.split(' ')[0])).toEqual([id]);
});

describe('a node whose pod is replaced', () => {
  const ENDS: Change = ['nodes.0.pod.endsAt', time(30)];
  /** Observations of a geth that is stopping or has not started. */
  const STOPPED: readonly Change[] = [
    ['nodes.0.status.reachable', 'false'],
    ['nodes.0.status.clientVersion', 'absent'],
    ['nodes.0.status.validators', 'absent'],
    ['nodes.0.evidence.missing', '["geth"]'],
  ];
  const CONSORTIUM_ROWS = ['consortium.bft demo'];

  it('changes no verdict until its last responses are a minute old', () => {
    expect(events(changed(...STOPPED))).toEqual(expect.arrayContaining(CONSORTIUM_ROWS));
    expect(events(changed(...STOPPED, ENDS))).toEqual([]);
    expect(events(changed(...STOPPED, ENDS), 61)).toEqual(expect.arrayContaining(CONSORTIUM_ROWS));
  });

  it('changes no consortium verdict when all nodes are replaced at once', () => {
    const silent = changed(['nodes.*.status.reachable', 'false']);
    expect(events(silent)).toEqual(CONSORTIUM_ROWS);
    injectFault(silent, { path: 'nodes.*.pod.endsAt', value: time(30) });
    expect(events(silent)).toEqual([]);
  });

  it('changes no verdict while its new gateway has not responded yet', () => {
    const silent = ['evidence', 'status', 'metrics'].map((field): Change => [`nodes.0.${field}`, 'absent']);
    const rows = ['consortium.bft demo', 'consortium.members-known alpha', 'consortium.sla bravo', 'logs.rates alpha'];
    expect(events(changed(...silent))).toEqual(expect.arrayContaining(rows));
    expect(events(changed(...silent, ['nodes.0.pod.createdAt', time(-8)]))).toEqual([]);
  });

  it('hides no fault of other nodes', () => {
    const observations = changed(...STOPPED, ENDS, ['nodes.1.status.genesisHash', '"0x02"']);
    expect(events(observations)).toEqual(CONSORTIUM_ROWS);
    const withNonMember = changed(...STOPPED, ENDS, ['nodes.1.status.peerIds', '+ "ffff"']);
    expect(events(withNonMember)).toEqual(expect.arrayContaining(['consortium.members-known bravo']));
  });

  it('gives another gateway time to take over as ledger observer', () => {
    const observations = changed(['nodes.0.metrics quorum_ledger_leader', '0']);
    const [first] = observations.nodes;
    const other = { ...first!, name: 'alpha-second', pod: structuredClone(first!.pod!) };
    const both = { ...observations, nodes: [...observations.nodes, other] };
    expect(events(both)).toContain('logs.rates alpha');
    injectFault(both, { path: ENDS[0], value: ENDS[1] });
    expect(events(both)).toEqual([]);
  });

  it('counts as starting until its evidence is from well after it became Ready', () => {
    const observations = (readySeconds: number) =>
      changed(
        ['nodes.0.pod.createdAt', time(-60)],
        ['nodes.0.pod.readyAt', time(readySeconds)],
        ['nodes.0.evidence.missing', '["geth"]'],
      );
    const podObservedAt = (seconds: number, of: ReturnType<typeof observations>) => {
      Object.assign(of.nodes[0]!.pod!, { at: later(seconds) });
      return of;
    };
    expect(events(podObservedAt(15, observations(-2)))).toEqual([]);
    expect(events(podObservedAt(15, observations(-12)))).toContain('host.hardened alpha-validator');
  });
});

describe('nodes that disagree', () => {
  const BFT = ['consortium.bft demo'];
  const SETTINGS = 'evidence.door.chainConfiguration';
  const OTHERS: Change = ['nodes.1.status.validators', '["0x1","0x2","0x3","0x4"]'];

  it('may report different validators briefly after a vote, and fail when that persists', () => {
    expect(events(changed(OTHERS))).toEqual([]);
    expect(events(changed(OTHERS), 61)).toEqual(expect.arrayContaining(BFT));
  });

  it('does not compare nodes while one is still syncing', () => {
    const observations = changed(OTHERS, ['nodes.1.status.blockNumber', '7']);
    expect(evaluate(observations).find(({ control }) => control.id === 'consortium.bft')!.verdict.verdict).toBe('Pass');
  });

  it('change no verdict through unreported fields or settings that geth adds', () => {
    expect(events(changed([`nodes.1.${SETTINGS}`, 'absent']))).toEqual([]);
    expect(events(changed(['nodes.1.status.genesisHash', 'absent']))).toEqual([]);
    expect(events(changed([`nodes.1.${SETTINGS}.isMPS`, 'false']))).toEqual([]);
  });

  it("compares geth's running settings, and the configuration hash only if a node reports none", () => {
    const otherHash: Change = ['nodes.1.status.configHash', '"other"'];
    expect(events(changed(otherHash))).toEqual([]);
    expect(events(changed(otherHash, [`nodes.2.${SETTINGS}`, 'absent']))).toEqual(BFT);
  });
});

describe('a partly observed, partly attested verdict', () => {
  const VAULT = '{"hashicorp":{"url":"https://10.9.9.9:8200","secretEngine":"e","secretName":"s"}}';
  const TRIED = '{"what":"vault","target":"10.9.9.9","port":8200,"outcome":"filtered"}';
  const cases: readonly (readonly [id: string, attested: readonly Change[], unseen: readonly Change[], age: number])[] =
    [
      [
        'host.isolation',
        [['tesseras.0.declared.spec.database', '{"postgres":{"host":"db.example"}}']],
        [['nodes.0.pod.kubeNode', 'absent']],
        60,
      ],
      [
        'hsm.redundancy',
        [['signers.0.gateways.*.status.signer.replication', 'absent']],
        [
          ['signers.0.gateways.*.pod.endsAt', time(30)],
          ['signers.0.gateways.*.status.signer', 'absent'],
        ],
        60,
      ],
      [
        'tessera.allowlist-mfa',
        [
          ['tesseras.0.declared.spec.keys', `[{"name":"k","vault":${VAULT}}]`],
          ['tesseras.0.pods.0.ingressProbe.tries', `+ ${TRIED}`],
        ],
        [['tesseras.0.pods.0.ingressProbe', 'absent']],
        1_500,
      ],
    ];

  it.each(cases)(
    '%s is kept while a pod is replaced, and fails when that persists',
    (id, attested, unobserved, age) => {
      const rows = (...changes: readonly Change[]) => {
        const observations = changed(...attested, ...changes);
        const { attestations = [] } = observations.consortium.declared.spec;
        attestations.push({ ...attestations[0]!, control: id });
        return evaluate(observations);
      };
      const before = reportOf(rows(), NOW);
      const verdict = (seconds: number) =>
        withPending(rows(...unobserved), before, later(seconds)).find(({ control }) => control.id === id)!.verdict;
      expect(verdict(age)).toMatchObject({ verdict: 'Attested', observedAt: NOW });
      expect(verdict(age + 1).verdict).toBe('Fail');
    },
  );
});

it("the head's maximum age follows a block period that is set by a flag", () => {
  const slow: Change[] = [
    ['nodes.0.evidence.door.chainConfiguration', '{"chainId":83210,"istanbul":{}}'],
    ['nodes.0.metrics quorum_node_block_timestamp_seconds', String(NOW.getTime() / 1000 - 55)],
  ];
  const failing = (...more: Change[]) =>
    evaluate(changed(...slow, ...more)).filter(
      ({ control, verdict }) => control.id === 'client.metrics' && verdict.verdict === 'Fail',
    );
  expect(failing()).toHaveLength(1);
  expect(failing(['consortium.declared.spec.geth', '{"blockPeriodSeconds":60}'])).toEqual([]);
});
