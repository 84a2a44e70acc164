/** While a pod is replaced, what it does not say turns no row; what somebody saw does. */
import { describe, expect, it } from 'vitest';
import { breakWorld } from '../../../test/checklist/broken-testing.ts';
import { goodWorld, NOW } from '../../../test/checklist/testing.ts';
import { evaluate } from './evaluate.ts';
import { reportOf, turnsOf, withPending } from './report.ts';

type Change = readonly [path: string, value: string];

const later = (seconds: number) => new Date(NOW.getTime() + seconds * 1000);
const time = (seconds: number) => JSON.stringify(later(seconds).toISOString());

function changed(...changes: readonly Change[]) {
  const world = goodWorld();
  for (const [path, value] of changes) breakWorld(world, { path, value });
  return world;
}

/** Events after a look at a sound world, some seconds later: `control object`. */
function events(world: ReturnType<typeof changed>, seconds = 20): string[] {
  const before = reportOf(evaluate(goodWorld()), NOW);
  const now = later(seconds);
  const after = reportOf(withPending(evaluate(world), before, now), now);
  return turnsOf(before, after).map(({ id, scope }) => `${id} ${scope.name}`);
}

describe('a call to which the door gave no answer', () => {
  const REFUSED = 'nodes.0.evidence.door';
  const calls = [
    ['client.authorization', `${REFUSED}.withoutToken`],
    ['client.authorization', `${REFUSED}.wrongScope`],
    ['client.authorization', `${REFUSED}.neverExposed.1`],
    ['client.cors', `${REFUSED}.listedOrigin`],
    ['client.cors', `${REFUSED}.unlistedOrigin`],
    ['hsm.trust', 'signers.0.doors.0.evidence.door.foreignToken'],
  ] as const;
  const silent = (path: string, status: number) =>
    changed([path, JSON.stringify({ what: 'x', status, ...(path.endsWith('Origin') ? { origin: 'https://a' } : {}) })]);

  it.each(calls.flatMap(([id, path]) => [-1, 0].map((status) => [id, path, status] as const)))(
    '%s: %s with status %i is neither refused nor let through, and fails when that lasts',
    (id, path, status) => {
      const world = silent(path, status);
      const [verdict] = evaluate(world).flatMap((row) =>
        row.control.id === id && row.verdict.verdict === 'Fail' ? [row.verdict] : [],
      );
      expect(verdict).toMatchObject({ pending: true, reason: expect.stringMatching(/answer.*call/) });
      expect(verdict!.evidence).toMatch(status === 0 ? /closed/ : /no answer/);
      expect(events(world)).toEqual([]);
      expect(events(world, 61).map((event) => event.split(' ')[0])).toContain(id);
    },
  );

  it('hides none that was let through', () => {
    const [, , third] = calls;
    const world = silent(third[1], -1);
    breakWorld(world, { path: `${REFUSED}.neverExposed.0`, value: '{"what":"admin_peers","status":200}' });
    expect(events(world)).toEqual(['client.authorization alpha-validator']);
  });

  it('and accounts that geth did not tell are not known either', () => {
    const world = changed([`${REFUSED}.accounts`, 'absent']);
    expect(events(world)).toEqual([]);
    expect(events(world, 61)).toEqual(['client.no-unlocked-accounts alpha-validator']);
    breakWorld(world, { path: `${REFUSED}.modules`, value: '+ "personal"' });
    expect(events(world)).toEqual(['client.no-unlocked-accounts alpha-validator']);
  });
});

describe('a node whose pod is replaced', () => {
  const ENDS: Change = ['nodes.0.pod.endsAt', time(30)];
  /** Of its geth, which is just stopping or has not begun. */
  const STOPPED: readonly Change[] = [
    ['nodes.0.status.reachable', 'false'],
    ['nodes.0.status.clientVersion', 'absent'],
    ['nodes.0.status.validators', 'absent'],
    ['nodes.0.evidence.missing', '["geth"]'],
  ];
  const OF_ALL = ['consortium.bft demo'];

  it('turns no row, of its own or of the consortium, before its last answers are a minute old', () => {
    expect(events(changed(...STOPPED))).toEqual(expect.arrayContaining(OF_ALL));
    expect(events(changed(...STOPPED, ENDS))).toEqual([]);
    expect(events(changed(...STOPPED, ENDS), 61)).toEqual(expect.arrayContaining(OF_ALL));
  });

  it('turns no row of the consortium when all are replaced at once', () => {
    const silent = changed(['nodes.*.status.reachable', 'false']);
    expect(events(silent)).toEqual(OF_ALL);
    breakWorld(silent, { path: 'nodes.*.pod.endsAt', value: time(30) });
    expect(events(silent)).toEqual([]);
  });

  it('turns none either when its new door has said nothing yet', () => {
    const silent = ['evidence', 'status', 'metrics'].map((field): Change => [`nodes.0.${field}`, 'absent']);
    const rows = ['consortium.bft demo', 'consortium.members-known alpha', 'consortium.sla bravo', 'logs.rates alpha'];
    expect(events(changed(...silent))).toEqual(expect.arrayContaining(rows));
    expect(events(changed(...silent, ['nodes.0.pod.createdAt', time(-8)]))).toEqual([]);
  });

  it('hides no fault of others', () => {
    const world = changed(...STOPPED, ENDS, ['nodes.1.status.genesisHash', '"0x02"']);
    expect(events(world)).toEqual(OF_ALL);
    const stranger = changed(...STOPPED, ENDS, ['nodes.1.status.peerIds', '+ "ffff"']);
    expect(events(stranger)).toEqual(expect.arrayContaining(['consortium.members-known bravo']));
  });

  it('leaves the ledger to be observed by another one, which takes a moment', () => {
    const world = changed(['nodes.0.metrics quorum_ledger_leader', '0']);
    const [first] = world.nodes;
    const other = { ...first!, name: 'alpha-second', pod: structuredClone(first!.pod!) };
    const both = { ...world, nodes: [...world.nodes, other] };
    expect(events(both)).toContain('logs.rates alpha');
    breakWorld(both, { path: ENDS[0], value: ENDS[1] });
    expect(events(both)).toEqual([]);
  });

  it('is judged by answers from after its start, also when the pod was looked at later', () => {
    const world = (readySeconds: number) =>
      changed(
        ['nodes.0.pod.createdAt', time(-60)],
        ['nodes.0.pod.readyAt', time(readySeconds)],
        ['nodes.0.evidence.missing', '["geth"]'],
      );
    const lookedAt = (seconds: number, of: ReturnType<typeof world>) => {
      Object.assign(of.nodes[0]!.pod!, { at: later(seconds) });
      return of;
    };
    expect(events(lookedAt(15, world(-2)))).toEqual([]);
    expect(events(lookedAt(15, world(-12)))).toContain('host.hardened alpha-validator');
  });
});

describe('nodes that do not say the same', () => {
  const BFT = ['consortium.bft demo'];
  const SETTINGS = 'evidence.door.chainConfiguration';
  const OTHERS: Change = ['nodes.1.status.validators', '["0x1","0x2","0x3","0x4"]'];

  it('of their validators differ for a moment after a vote, and fail when that lasts', () => {
    expect(events(changed(OTHERS))).toEqual([]);
    expect(events(changed(OTHERS), 61)).toEqual(expect.arrayContaining(BFT));
  });

  it('are not compared while one still fetches the chain', () => {
    const world = changed(OTHERS, ['nodes.1.status.blockNumber', '7']);
    expect(evaluate(world).find(({ control }) => control.id === 'consortium.bft')!.verdict.verdict).toBe('Pass');
  });

  it('turn no row by what they do not tell, nor by what geth adds to its settings', () => {
    expect(events(changed([`nodes.1.${SETTINGS}`, 'absent']))).toEqual([]);
    expect(events(changed(['nodes.1.status.genesisHash', 'absent']))).toEqual([]);
    expect(events(changed([`nodes.1.${SETTINGS}.isMPS`, 'false']))).toEqual([]);
  });

  it('are judged by what geth runs with, and by what it was given only where its sidecar is older', () => {
    const given: Change = ['nodes.1.status.configHash', '"other"'];
    expect(events(changed(given))).toEqual([]);
    expect(events(changed(given, [`nodes.2.${SETTINGS}`, 'absent']))).toEqual(BFT);
  });
});

describe('what was seen in part, and is attested for the rest', () => {
  const VAULT = '{"hashicorp":{"url":"https://10.9.9.9:8200","secretEngine":"e","secretName":"s"}}';
  const TRIED = '{"what":"vault","target":"10.9.9.9","port":8200,"outcome":"filtered"}';
  const cases: readonly (readonly [id: string, attested: readonly Change[], unseen: readonly Change[], age: number])[] =
    [
      [
        'host.isolation',
        [['tesseras.0.declared.spec.database', '{"postgres":{"host":"db.example"}}']],
        [['nodes.0.pod.machine', 'absent']],
        60,
      ],
      [
        'hsm.redundancy',
        [['signers.0.doors.*.status.signer.replication', 'absent']],
        [
          ['signers.0.doors.*.pod.endsAt', time(30)],
          ['signers.0.doors.*.status.signer', 'absent'],
        ],
        60,
      ],
      [
        'tessera.allowlist-mfa',
        [
          ['tesseras.0.declared.spec.keys', `[{"name":"k","vault":${VAULT}}]`],
          ['tesseras.0.pods.0.outsider.tries', `+ ${TRIED}`],
        ],
        [['tesseras.0.pods.0.outsider', 'absent']],
        1_500,
      ],
    ];

  it.each(cases)('%s stands while a pod is replaced, and fails when that lasts', (id, attested, unseen, age) => {
    const rows = (...changes: readonly Change[]) => {
      const world = changed(...attested, ...changes);
      const { attestations = [] } = world.consortium.declared.spec;
      attestations.push({ ...attestations[0]!, control: id });
      return evaluate(world);
    };
    const before = reportOf(rows(), NOW);
    const verdict = (seconds: number) =>
      withPending(rows(...unseen), before, later(seconds)).find(({ control }) => control.id === id)!.verdict;
    expect(verdict(age)).toMatchObject({ verdict: 'Attested', observedAt: NOW });
    expect(verdict(age + 1).verdict).toBe('Fail');
  });
});

it('a head is recent by the block period that a flag sets', () => {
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
