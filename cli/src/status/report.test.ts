import type { Condition } from '@quorum-operator/common/api/common.ts';
import { describe, expect, test } from 'vitest';
import { namespacesOf } from '../cluster/namespaces.ts';
import { membersOf, type NetworkState, selectNetwork } from '../cluster/read.ts';
import { renderValidators, validatorRows } from '../validators/command.ts';
import { renderSealing } from './chain.ts';
import { isHealthy, renderStatus } from './report.ts';

const now = new Date('2026-01-01T00:01:00Z');
const ORGANIZATIONS = ['alpha', 'bravo', 'charlie', 'delta'];

function condition(type: string, status: Condition['status'], reason: string, message = ''): Condition {
  return { type, status, reason, message, lastTransitionTime: '2026-01-01T00:00:00Z', observedGeneration: 1 };
}

/** A healthy Development network, with the conditions that are False on the demo. */
function network(): NetworkState {
  const checklist = { passing: 31, failing: 1, relaxed: 1, attested: 0, notApplicable: 0, failingIds: ['host.dos'] };
  const status = (more: object = {}, ...conditions: Condition[]) => ({
    checklist: { ...checklist },
    conditions: [condition('Ready', 'True', 'Serving'), condition('Secure', 'False', 'ControlsFail'), ...conditions],
    ...more,
  });
  const member = (kind: string, organization: string, name: string, spec: object, stored: object) => ({
    kind,
    metadata: { namespace: `demo-${organization}`, name: `${organization}-${name}` },
    spec: { consortiumRef: { name: 'demo' }, organization, environment: 'Development', ...spec },
    status: stored,
  });
  const node = (organization: string, role: 'Validator' | 'Member', spec: object = {}) => {
    const validator = role === 'Validator';
    const lastBlock = { number: 103, time: '2026-01-01T00:00:05Z' };
    const membership = condition('InValidatorSet', validator ? 'True' : 'False', validator ? 'InSet' : 'NotInSet');
    const stored = status(
      { address: `0x${organization}${validator ? '' : '-member'}`, peers: 4, validator, lastBlock },
      membership,
      condition('Sealing', 'True', 'RecentBlocks'),
    );
    return member('QuorumNode', organization, role.toLowerCase(), { role, ...spec }, stored);
  };
  const validators = ORGANIZATIONS.map((organization) => ({ organization, node: `${organization}-validator` }));
  const organizations = ORGANIZATIONS.map((name) => ({ name, hosted: true }));
  return {
    consortiums: [
      {
        kind: 'Consortium',
        metadata: { name: 'demo' },
        spec: { environment: 'Development', chainId: 83210, organizations, validators },
        status: status({
          validators: validators.map((one) => ({ ...one, address: `0x${one.organization}`, ready: true })),
          validatorSet: ORGANIZATIONS.map((name) => `0x${name}`),
        }),
      },
    ],
    quorumNodes: [
      node('alpha', 'Member', { tesseraRef: { name: 'alpha-tessera' } }),
      ...ORGANIZATIONS.map((organization) => node(organization, 'Validator')),
    ],
    tesseraNodes: ['alpha', 'bravo'].map((name) => member('TesseraNode', name, 'tessera', {}, status())),
    hsmSigners: [member('HsmSigner', 'alpha', 'signer', {}, status())],
    quorumBackups: [
      member('QuorumBackup', 'alpha', 'backup', {}, { conditions: [condition('Ready', 'True', 'BackupCurrent')] }),
    ],
    missing: [],
  } as unknown as NetworkState;
}

/** Replaces conditions and other status fields of the resource with this name. */
function set(state: NetworkState, name: string, conditions: Condition[], fields: object = {}): NetworkState {
  const { status } = [...state.consortiums, ...membersOf(state)].find(({ metadata }) => metadata.name === name)!;
  const kept = status!.conditions!.filter(({ type }) => !conditions.some((one) => one.type === type));
  Object.assign(status!, { conditions: [...kept, ...conditions], ...fields });
  return state;
}

const problems = (state: NetworkState) => renderStatus(state, now).split('Problems:\n')[1];

function inNamespace(state: NetworkState, namespace: string): NetworkState {
  const only = <T extends { metadata: { namespace?: string } }>(all: readonly T[]) =>
    all.filter(({ metadata }) => metadata.namespace === namespace);
  const { quorumNodes, tesseraNodes, hsmSigners, quorumBackups } = state;
  const read = {
    quorumNodes: only(quorumNodes),
    tesseraNodes: only(tesseraNodes),
    hsmSigners: only(hsmSigners),
    quorumBackups: only(quorumBackups),
  };
  return selectNetwork({ ...state, ...read }, undefined, [namespace]);
}

describe('a healthy network', () => {
  test('reports no problems and shows no block age', () => {
    expect(isHealthy(network(), now)).toBe(true);
    expect(renderStatus(network(), now)).toMatchInlineSnapshot(`
      "Consortium demo, chain 83210, Development, Ready
      Validators:  4 of 4 sealing, 3 needed
      Chain:       new blocks are arriving; height 103 or more (recorded once a minute)
      Checklist:   31 controls pass, 0 fail, 1 is not required in Development

      ORGANIZATION  NAMESPACE     VALIDATORS  NODES  TESSERA  SIGNERS
      alpha         demo-alpha    1           2/2    1/1      1/1
      bravo         demo-bravo    1           1/1    1/1      -
      charlie       demo-charlie  1           1/1    -        -
      delta         demo-delta    1           1/1    -        -

      NODE                            ROLE       READY  SEALING  PEERS  BLOCK
      demo-alpha/alpha-member         Member     yes    -        4      current
      demo-alpha/alpha-validator      Validator  yes    yes      4      current
      demo-bravo/bravo-validator      Validator  yes    yes      4      current
      demo-charlie/charlie-validator  Validator  yes    yes      4      current
      demo-delta/delta-validator      Validator  yes    yes      4      current

      TESSERA                   READY  KEYS
      demo-alpha/alpha-tessera  yes    -
      demo-bravo/bravo-tessera  yes    -

      SIGNER                   READY  TOKEN  ACCOUNTS
      demo-alpha/alpha-signer  yes    -      -

      BACKUP                   READY  LAST
      demo-alpha/alpha-backup  yes    -

      No problems found.
      "
    `);
  });

  test.each([
    ['a standby validator', 'alpha-validator', condition('InValidatorSet', 'False', 'NotInSet'), false],
    ['a CA rotation', 'demo', condition('CertificatesValid', 'True', 'AuthorityRotating'), false],
    ['policies without a gateway', 'alpha-signer', condition('PoliciesLoaded', 'Unknown', 'PoliciesPending'), false],
    ['keys that stay in the HSM', 'alpha-signer', condition('KeysExportable', 'False', 'KeysNotExportable'), true],
    ['a key that has an owner', 'alpha-signer', condition('KeysRetained', 'False', 'KeyHasOwner'), true],
    ['break-glass access', 'demo', condition('BreakGlass', 'True', 'BreakGlassOpened'), true],
    ['a certificate about to expire', 'demo', condition('CertificatesValid', 'True', 'CertificateExpiring'), true],
  ])('stays healthy with %s', (_, name, normal, warns) => {
    const state = set(network(), name, [normal]);
    expect(isHealthy(state, now)).toBe(true);
    expect(renderStatus(state, now).includes(`Runbook: docs/runbooks/${normal.reason}.md`)).toBe(warns);
  });
});

describe('problem reporting', () => {
  const stale = [condition('Ready', 'False', 'BlocksStale', 'old'), condition('Sealing', 'False', 'BlocksStale', 'no')];

  function withoutPeers(): NetworkState {
    const state = set(network(), 'bravo-validator', [
      condition('Ready', 'False', 'NoPeers', 'No peer is connected.'),
      condition('PeersConnected', 'False', 'NoPeers', 'None.'),
      stale[1]!,
    ]);
    state.consortiums[0]!.status!.validators![1]!.ready = false;
    return set(state, 'demo', [condition('Ready', 'False', 'ValidatorsNotReady', 'waiting for bravo-validator')]);
  }

  test('reports a validator without peers once, with its runbook', () => {
    expect(isHealthy(withoutPeers(), now)).toBe(false);
    expect(problems(withoutPeers())).toMatchInlineSnapshot(`
      "  QuorumNode demo-bravo/bravo-validator: NoPeers: No peer is connected. (60s)
          Also affects: Consortium demo
          Runbook: docs/runbooks/NoPeers.md
      "
    `);
    expect(renderStatus(withoutPeers(), now)).toContain('3 of 4 sealing, 3 needed');
  });

  test("reports a validator's fault at the Consortium if the validator is not shown", () => {
    expect(problems(inNamespace(withoutPeers(), 'demo-alpha'))).toContain('Consortium demo: ValidatorsNotReady');
  });

  test('reports a Terminating claim of a Ready resource', () => {
    const state = set(network(), 'alpha-tessera', [condition('VolumesRetained', 'False', 'VolumeTerminating')]);
    expect(isHealthy(state, now)).toBe(false);
    expect(problems(state)).toContain('docs/runbooks/VolumeTerminating.md');
  });

  test('reports a crashing gateway at its node, and names the signer as affected', () => {
    const state = set(network(), 'alpha-signer', [condition('Ready', 'False', 'SignersFailing')]);
    set(state, 'alpha-member', [condition('Ready', 'False', 'ContainerFailing')]);
    state.quorumNodes.find(({ metadata }) => metadata.name === 'alpha-member')!.spec.signerRef = {
      name: 'alpha-signer',
    };
    expect(problems(state)).toContain('Also affects: HsmSigner demo-alpha/alpha-signer');
  });

  test('reports a crashing Tessera once, with the resources that it affects', () => {
    const state = network();
    set(state, 'alpha-tessera', [condition('Ready', 'False', 'ContainerFailing', 'exit\ncode 1')]);
    set(state, 'alpha-member', [condition('TesseraReachable', 'False', 'TesseraNotReady')]);
    const unreachable = [condition('PeersReachable', 'False', 'PeersUnreachable')];
    set(state, 'bravo-tessera', unreachable, { peers: { unreachable: ['alpha/alpha-tessera'] } });
    expect(problems(state)).toMatchInlineSnapshot(`
      "  TesseraNode demo-alpha/alpha-tessera: ContainerFailing: exit code 1 (60s)
          Also affects: QuorumNode demo-alpha/alpha-member, TesseraNode demo-bravo/bravo-tessera
          Runbook: docs/runbooks/ContainerFailing.md
      "
    `);
    set(state, 'bravo-tessera', unreachable, { peers: { unreachable: ['alpha/alpha-tessera', 'echo/elsewhere'] } });
    expect(problems(state)).toContain('PeersReachable is False');
  });

  test('reports a halted chain once, with the age of the newest block', () => {
    const state = set(network(), 'demo', [condition('ChainProgressing', 'False', 'ChainHalted', 'halted')]);
    for (const { metadata } of state.quorumNodes) set(state, metadata.name, stale);
    expect(problems(state)?.match(/Runbook: .*/g)).toEqual(['Runbook: docs/runbooks/ChainHalted.md']);
    expect(renderStatus(state, now)).toMatch(/Chain: +no .*block 103, 55s/);
  });

  test('reports failing controls, except those that Development does not require', () => {
    const state = network();
    const counts = { passing: 30, failing: 2, relaxed: 1, attested: 0, notApplicable: 0 };
    const checklist = { ...counts, failingIds: ['client.tls', 'host.dos'] };
    for (const name of ['demo', 'alpha-member']) set(state, name, [], { checklist });
    expect(isHealthy(state, now)).toBe(false);
    expect(problems(state)).toMatchInlineSnapshot(`
      "  Consortium demo: ControlsFail: 1 security control fails: client.tls. For remedies, run kubectl quorum checklist.
          Also affects: QuorumNode demo-alpha/alpha-member
          Runbook: docs/runbooks/ControlsFail.md
      "
    `);
  });

  test('lists unknown controls under the problem that hides them, or else as one problem', () => {
    const controls = ['client.tls', 'consortium.bft'];
    const causes = [{ object: 'QuorumNode/demo-alpha/alpha-member', message: 'it is silent', controls }];
    const counts = { passing: 29, failing: 3, unknown: 2, relaxed: 1, attested: 0, notApplicable: 0 };
    const state = set(network(), 'demo', [], {
      checklist: { ...counts, failingIds: [...controls, 'host.dos'], causes },
    });
    expect(isHealthy(state, now)).toBe(false);
    expect(renderStatus(state, now)).toContain('29 controls pass, 0 fail, 2 are unknown, 1 is not required');
    expect(problems(state)?.match(/\w+\.md/g)).toEqual(['ControlsUnknown.md']);
    set(state, 'alpha-member', [condition('Ready', 'False', 'JwksInvalid', 'The JWK Set has no key.')]);
    expect(problems(state)?.match(/\w+\.md/g)).toEqual(['JwksInvalid.md']);
    expect(problems(state)).toContain('Hides 2 checklist controls: client.tls, consortium.bft');
  });

  test('reports a second, unrelated fault of the same node', () => {
    const state = set(network(), 'alpha-member', [
      condition('Ready', 'False', 'JwksNotFound', 'The ConfigMap is missing.'),
      condition('PeersConnected', 'False', 'NoPeers', 'None.'),
    ]);
    expect(problems(state)?.match(/\w+\.md/g)).toEqual(['JwksNotFound.md', 'NoPeers.md']);
  });

  test('reports a resource whose Consortium does not exist', () => {
    const state = set(network(), 'alpha-signer', [condition('Ready', 'False', 'ConsortiumNotFound')]);
    state.hsmSigners[0]!.spec.consortiumRef.name = 'dmeo';
    expect(problems(state)).toContain('HsmSigner demo-alpha/alpha-signer: ConsortiumNotFound');
  });
});

describe('the BLOCK column', () => {
  const blocks = (text: string) => text.match(/(?<=^demo-\S+ +(Member|Validator)( +\S+){3} +)\S.*/gm);
  const early = { lastBlock: { number: 2, time: '2026-01-01T00:00:01Z' } };

  test('is the same for nodes that are in step, although their heights were recorded at different times', () => {
    expect(blocks(renderStatus(set(network(), 'alpha-member', [], early), now))).toEqual(Array(5).fill('current'));
  });

  test('shows the height of a node that lags or is unreachable', () => {
    const state = set(network(), 'alpha-member', [condition('Sealing', 'False', 'BlocksStale')], early);
    set(state, 'alpha-validator', [condition('Sealing', 'Unknown', 'NotObserved')]);
    expect(blocks(renderStatus(state, now))?.slice(0, 3)).toEqual([
      '2 (59s old)',
      'unknown (103 when last recorded)',
      'current',
    ]);
  });

  test('calls no node current if the operator has stopped updating status', () => {
    const checklists = new Map([['demo', { generatedAt: '2025-12-31T21:01:00Z', heartbeatSeconds: 600 }]]);
    expect(blocks(renderStatus(network(), now, checklists))).toEqual(Array(5).fill('unknown (103 when last recorded)'));
  });
});

test('shows the recorded height and no block age for unreachable nodes', () => {
  const state = network();
  for (const { metadata } of state.quorumNodes)
    set(state, metadata.name, [condition('Sealing', 'Unknown', 'NotObserved')]);
  expect(renderStatus(state, now)).toMatch(/Chain: +unknown\b.* 103$/m);
  expect(renderStatus(state, now)).not.toContain('55s');
});

test('a namespace shows its organization, and does not count the other validators as down', () => {
  const state = inNamespace(network(), 'demo-bravo');
  const text = renderStatus(state, now, undefined, undefined, ['demo-bravo']);
  expect(text).toMatch(/Validators: +1 of 1 \D+ 4 \D+ 3$/m);
  expect(text + renderValidators(state, ['demo-bravo'])).not.toMatch(/alpha|does not exist/);
  expect(renderValidators(state, ['demo-bravo'])).toMatch(/\b4 .*declared.* 3 needed/);
  expect(renderStatus(inNamespace(network(), 'other'), now, undefined, undefined, ['other'])).toMatch(
    /^No resources .*namespace other\.\n$/,
  );
});

test('a repeated namespace counts once, and a list with commas is refused', () => {
  expect(namespacesOf({ namespace: ['a', 'a', ''], 'all-namespaces': false })).toEqual(['a']);
  expect(() => namespacesOf({ namespace: ['a,b'], 'all-namespaces': false })).toThrow(/^--namespace .*Repeat/);
});

test('names a missing permission and shows the readable resources', () => {
  const missing = [{ user: 'eve', verb: 'list', resource: 'consortiums', group: 'quorum-operator.io' }];
  const text = renderStatus({ ...network(), consortiums: [], missing }, now);
  expect(text).toContain('demo-alpha/alpha-validator');
  expect(text).toMatch(/Incomplete.* eve .*list consortiums\.quorum-operator\.io .*cluster/);
  expect(text).toContain('--verb=list --resource=consortiums.quorum-operator.io');
});

test('treats a network with an overdue checklist as unhealthy, regardless of its conditions', () => {
  const state = network();
  const kept = (generatedAt: string) => new Map([['demo', { generatedAt, heartbeatSeconds: 600 }]]);
  const [fresh, old] = [kept('2026-01-01T00:00:20Z'), kept('2025-12-31T21:01:00Z')];
  expect(isHealthy(state, now, fresh)).toBe(true);
  expect(isHealthy(state, now, old)).toBe(false);
  const text = renderStatus(state, now, old);
  expect(text).toMatch(/Consortium demo: .*checklist 3h ago/);
  expect(text).toMatch(/Checklist: +stale; 3h ago, 31 /);
  expect(text).not.toContain('blocks are arriving');
  Object.assign(state.consortiums[0]!.spec, { suspend: true });
  expect(isHealthy(state, now, old)).toBe(true);
});

test('reports that no Consortium exists', () => {
  expect(
    renderStatus(
      { consortiums: [], quorumNodes: [], tesseraNodes: [], hsmSigners: [], quorumBackups: [], missing: [] },
      now,
    ),
  ).toMatch(/^No Consortium .*\n$/);
});

test("shows the chain's validators to a member that declares none", () => {
  const state = network();
  const validatorSet = ['0xa', '0xb', '0xc', '0xd', '0xe'];
  const [{ spec, status }] = state.consortiums as [NetworkState['consortiums'][0]];
  Object.assign(spec, { validators: [] });
  Object.assign(status!, { validatorSet: undefined });
  const lone = { ...state, quorumNodes: state.quorumNodes.filter((node) => node.spec.role === 'Member') };
  expect(renderValidators(lone)).not.toMatch(/-1|\b0 needed/);
  Object.assign(status!, { validators: [], validatorSet });
  expect(renderSealing(state.consortiums[0]!, lone.quorumNodes, true)).toMatch(/others.* 5 .* 4$/);
  expect(renderValidators(lone)).toMatch(/5 in the set, 4 needed.*0xe +no +yes/s);
});

test("a node in another organization's namespace is a problem of its own, and does not count as a validator", () => {
  const state = network();
  const real = state.quorumNodes.at(-1)!;
  const conditions = [condition('Ready', 'False', 'NamespaceMismatch')];
  const stray = {
    ...real,
    metadata: { ...real.metadata, namespace: 'demo-charlie' },
    status: { observedGeneration: 1, conditions },
  };
  const mixed = { ...state, quorumNodes: [stray, ...state.quorumNodes] };
  const totals = (of: NetworkState) => renderStatus(of, now).split('\nNODE ')[0];
  expect(totals(mixed)).toBe(totals(state));
  expect(renderValidators(mixed)).toBe(renderValidators(state));
  expect(problems(mixed)).toContain('demo-charlie/delta-validator');
});

describe("the chain's validator set", () => {
  test('counts a validator that lost only its entry, and names it as a problem', () => {
    const state = network();
    const [consortium] = state.consortiums as [NetworkState['consortiums'][0]];
    consortium.spec.validators.pop();
    consortium.status!.validators!.pop();
    expect(renderStatus(state, now)).toMatch(/Validators: +4 of 4 sealing, 3 needed$.*^delta +demo-delta +1 /ms);
    expect(renderValidators(state)).toMatch(/3 validators declared, 4 in the set, 3 needed.* losing 1\. .*4 of 4/);
    expect(validatorRows(consortium, state.quorumNodes).filter(({ why }) => why)).toMatchObject([
      {
        node: 'demo-delta/delta-validator',
        declared: false,
        inSet: true,
        why: expect.stringMatching(/^ValidatorUndeclared/),
      },
    ]);
  });

  test('does not count a declared validator that has not been voted in', () => {
    const state = network();
    state.consortiums[0]!.status!.validatorSet!.pop();
    expect(renderStatus(state, now)).toMatch(/Validators: +3 of 3 sealing, 2 needed$.*^delta +demo-delta +0 /ms);
  });

  test('is not passed off as known before a node has reported it', () => {
    const state = set(network(), 'demo', [], { validatorSet: undefined });
    for (const text of [renderStatus(state, now), renderValidators(state)]) expect(text).toContain('(from the spec;');
  });

  const timedOut = [condition('Ready', 'False', 'DoorUnreachable'), condition('Sealing', 'Unknown', 'NotObserved')];

  test.each([
    [4, 0, 'sealing is unknown for 4 of 4'],
    [2, 0, '2 sealing and 2 unknown of 4'],
    [3, 1, '1 not sealing and 3 unknown of 4'],
    [0, 4, '0 of 4 sealing'],
  ])('with %i gateways that time out and %i stale validators reads "%s"', (unknown, stale, expected) => {
    const state = network();
    const names = ORGANIZATIONS.map((name) => `${name}-validator`);
    for (const name of names.slice(0, unknown)) set(state, name, timedOut, { peers: undefined });
    for (const name of names.slice(4 - stale)) set(state, name, [condition('Sealing', 'False', 'BlocksStale')]);
    expect(renderStatus(state, now)).toContain(`  ${expected}, 3 needed\n`);
    expect(renderValidators(state)).toContain(` ${expected}.\n`);
  });

  test('shows no number for a node that is unreachable or suspended', () => {
    const state = set(network(), 'charlie-validator', timedOut, { peers: undefined });
    state.quorumNodes.at(-1)!.spec.suspend = true;
    const text = renderStatus(state, now);
    expect(text).toMatch(/^charlie +demo-charlie +1 +unknown /m);
    for (const name of ['charlie', 'delta'])
      expect(text).toMatch(new RegExp(`${name}-validator +Validator +\\w+ +unknown +unknown `));
  });
});

describe('a QuorumBackup', () => {
  const pending = condition('BackupsCurrent', 'False', 'BackupPending', 'the cause');
  const runbooks = (state: NetworkState) => renderStatus(state, now).match(/\w+(?=\.md)/g);

  test.each(['DestinationNotFound', 'BackupFailed', 'ScheduleInvalid'])('is one problem with %s', (reason) => {
    const state = set(network(), 'alpha-backup', [condition('Ready', 'False', reason, 'the cause'), pending]);
    expect(problems(state)).toContain(`QuorumBackup demo-alpha/alpha-backup: ${reason}: the cause`);
    expect([isHealthy(state, now), runbooks(state)]).toEqual([false, [reason]]);
  });

  test.each([
    ['True', 'BackupPending'],
    ['False', 'BackupPending'],
    ['False', 'BackupRunning'],
    ['False', 'BackupSuspended'],
  ] as const)('is only a warning before its first backup, with Ready %s and %s', (status, reason) => {
    const state = set(network(), 'alpha-backup', [condition('Ready', status, reason, 'the cause'), pending]);
    expect([isHealthy(state, now), runbooks(state)]).toEqual([true, ['BackupPending']]);
  });

  test('that the user may not list is named as missing, and does not fail a health check', () => {
    const missing = [{ user: 'eve', verb: 'list', resource: 'quorumbackups', group: 'quorum-operator.io' }];
    const state = { ...network(), quorumBackups: [], missing };
    expect(renderStatus(state, now)).toMatch(/Incomplete.*list quorumbackups/);
    expect(isHealthy(state, now)).toBe(true);
  });
});

test('reports a wrong network ID once, at the Consortium', () => {
  const state = set(network(), 'demo', [condition('Ready', 'False', 'NetworkIdMismatch', 'declared')]);
  set(state, 'alpha-member', [
    condition('Ready', 'False', 'NetworkIdMismatch'),
    condition('PeersConnected', 'False', 'NoPeers'),
  ]);
  set(state, 'bravo-validator', [condition('Ready', 'False', 'RolloutWaiting')]);
  expect(problems(state)?.match(/\w+\.md/g)).toEqual(['NetworkIdMismatch.md']);
});

test('a hibernated network is healthy, and its unknown controls are no problem', () => {
  const state = network();
  const causes = [{ message: 'Consortium demo is hibernated', controls: ['host.dos'] }];
  const checklist = {
    passing: 0,
    failing: 1,
    unknown: 1,
    attested: 0,
    notApplicable: 0,
    failingIds: ['host.dos'],
    causes,
  };
  for (const { status } of [...state.consortiums, ...membersOf(state)])
    Object.assign(status!, { checklist, conditions: [condition('Ready', 'True', 'Hibernated', 'It is hibernated.')] });
  expect(isHealthy(state, now)).toBe(true);
  expect(renderStatus(state, now)).toMatch(/^Chain: +Hibernated.* 103$/m);
  expect(renderStatus(state, now)).not.toMatch(/\b(Ready|yes)\b/);
});
