import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { NO_PRUNE_MARKS } from '@quorum-operator/common/api/marks.ts';
import type { Manifest } from '@quorum-operator/common/test/api-server/api-client.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { describe, expect, test } from 'vitest';
import { examples } from '../../test/manifests/examples.ts';
import { Manifests, PAYEE, TOKEN, transitionAt } from '../../test/plan/network.ts';
import { parseManifests } from '../manifests/parse.ts';
import type { Effect, Plan } from './effect.ts';
import { planChanges } from './plan.ts';
import { readBase } from './sources/base.ts';

type Edit = (network: Manifests) => unknown;

/** Plans `edit` against a base that `prepare` has changed. */
async function plan(edit: Edit, prepare: Edit = () => {}, options: object = { prune: true }): Promise<Plan> {
  const base = new Manifests('demo');
  prepare(base);
  const edited = base.copy();
  edit(edited);
  const result = await planChanges(readBase(base.input), edited.input, options);
  for (const [page] of JSON.stringify(result).matchAll(/docs\/[\w/-]+\.md/g))
    expect(existsSync(join(repository, page)), page).toBe(true);
  return result;
}

const inSection = ({ effects }: Plan, ...sections: Effect['section'][]): string[] =>
  effects
    .filter(({ section }) => sections.includes(section))
    .map(({ reason, resource }) => `${reason} ${resource?.split(/[ /]/).at(-1)}`);
const detailsOf = ({ effects }: Plan, reason: string): Manifest[] =>
  effects.filter((one) => one.reason === reason).map(({ details }) => details);
const annotate = (network: Manifests, name: string, key: string, value: string) =>
  Object.assign(network.named(name).metadata, { annotations: { [`quorum-operator.io/${key}`]: value } });
const withFive: Edit = (network) => network.addValidator('delta-second');
const POSTGRES = { host: 'db.example', name: 'db', user: 'db', cidrs: ['192.0.2.0/28'], certificate: {} };

test.each(['consortium', 'one-node', 'one-signer', 'lone-member', 'tessera-segment'])(
  'finds no change between example %s and itself',
  async (name) => {
    const input = { manifests: examples(`${name}.yaml`).flatMap(parseManifests) };
    expect(await planChanges(readBase(input), input, { prune: true })).toMatchObject({
      outcome: 'NoChange',
      effects: [],
    });
  },
);

test('finds no change in a default that is written out', async () => {
  const result = await plan((network) => network.set('alpha-member', { deletionPolicy: 'Retain' }));
  expect(result).toMatchObject({ outcome: 'NoChange', changes: [] });
});

test('lists a new network without votes or restarts, and with its permissions', async () => {
  const result = await planChanges(readBase({ manifests: [] }), new Manifests('demo').input);
  expect(result.changes.map(({ action }) => action)).toEqual(Array(10).fill('create'));
  expect(new Set(result.effects.map(({ section }) => section))).toEqual(new Set(['permissions']));
});

test.each<[string, Edit, string[], Edit?]>([
  [
    'a removed tesseraRef',
    (n) => n.set('alpha-member', { tesseraRef: undefined }),
    ['PrivateStateDiverges alpha-member'],
  ],
  [
    'deletionPolicy Delete',
    (n) => n.set('alpha-signer', { deletionPolicy: 'Delete' }),
    ['DeletionPolicyDelete alpha-signer'],
  ],
  ['a larger volume', (n) => n.set('alpha-member', { storage: { size: '2Gi' } }), ['VolumeGrows alpha-member']],
  ['gcMode Full', (n) => n.set('bravo-member', { gcMode: 'Full' }), ['HistoryNotKept bravo-member']],
  [
    'a shorter ledger',
    (n) => n.set('alpha-signer', { ledger: { retentionDays: 7 } }),
    ['RetentionShortened alpha-signer'],
  ],
  [
    "another signer's database",
    (n) => n.set('bravo-signer', { database: { postgres: POSTGRES } }),
    ['DatabaseChanged bravo-signer'],
  ],
  ['a distant transition', (n) => n.set('demo', { transitions: [transitionAt(100_000)] }), ['TransitionAccepted demo']],
  ['a forgotten key', (n) => annotate(n, 'alpha-tessera', 'forget-key', 'old'), ['KeyForgotten alpha-tessera']],
  [
    'a network ID behind a paused rollout',
    (n) => n.set('demo', { networkId: 7, rollout: { paused: true } }),
    ['NetworkIdChanged demo'],
  ],
  [
    'a pruned signer with deletionPolicy Delete',
    (n) => n.remove('bravo-signer'),
    ['DataDestroyed bravo-signer'],
    (n) => n.set('bravo-signer', { deletionPolicy: 'Delete' }),
  ],
  [
    "a pruned organization's Namespace",
    (n) => n.remove('demo-bravo'),
    ['NamespaceRemoved demo-bravo'],
    (n) => {
      const labels = { 'quorum-operator.io/consortium': 'demo', 'quorum-operator.io/organization': 'bravo' };
      n.all.push({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'demo-bravo', labels } });
    },
  ],
])('puts %s first, as something that cannot be undone', async (_, edit, expected, prepare) => {
  const result = await plan(edit, prepare);
  expect([result.outcome, result.effects[0]?.section]).toEqual(['Dangerous', 'irreversible']);
  expect(inSection(result, 'irreversible')).toEqual(expected);
});

test.each<[string, Edit, string[]]>([
  ['another network ID', (n) => n.set('demo', { networkId: 7 }), ['FieldValueInvalid demo']],
  ['another chain ID', (n) => n.set('demo', { chainId: 7, networkId: 83210 }), ['FieldValueForbidden demo']],
  [
    'a transition that is too soon for any chain',
    (n) => n.set('demo', { transitions: [transitionAt(20)] }),
    ['TransitionRefused demo'],
  ],
  ['four validator entries cut to one', (n) => n.consortium.spec.validators.splice(1), ['ValidatorUndeclared demo']],
  [
    'a fourth validator that is removed',
    (n) => n.remove('delta-validator'),
    ['RemovalNeedsConfirmation delta-validator'],
  ],
  [
    'a mistyped signerRef',
    (n) => n.set('alpha-member', { signerRef: { name: 'singer' }, image: 'a:1' }),
    ['SignerNotFound alpha-member'],
  ],
  ['a pruned Tessera that a node uses', (n) => n.remove('alpha-tessera'), ['TesseraNotFound alpha-member']],
  [
    'a replaced Tessera key',
    (n) => n.set('alpha-tessera', { keys: [{ name: 'other', secretRef: { name: 'other', generate: true } }] }),
    ['KeyRemoved alpha-tessera'],
  ],
])('reports %s as an error that restarts no pod', async (_, edit, expected) => {
  const result = await plan(edit);
  expect([result.outcome, inSection(result, 'refused'), detailsOf(result, 'Restart')]).toEqual(['Error', expected, []]);
});

test('does not count a problem that the earlier revision has too', async () => {
  const result = await plan(
    (n) => n.set('bravo-member', { image: 'a:1' }),
    (n) => n.set('alpha-member', { signerRef: { name: 'singer' } }),
  );
  expect(result.outcome).toBe('Safe');
});

test('prunes nothing while a document cannot be read', async () => {
  const base = new Manifests('demo');
  const manifests = parseManifests({ name: 'in.yaml', text: base.text.replace('"bravo-signer"', '"bravo-signer') });
  const result = await planChanges(readBase(base.input), { manifests }, { prune: true });
  expect([result.outcome, result.changes]).toEqual(['Error', []]);
});

test('keeps a removed resource that Helm, Argo CD and Flux are all told to keep', async () => {
  const annotations = { ...NO_PRUNE_MARKS, 'helm.sh/resource-policy': 'keep' };
  const result = await plan(
    (n) => n.remove('bravo-member'),
    (n) => Object.assign(n.named('bravo-member').metadata, { annotations }),
  );
  expect(result.outcome).toBe('NoChange');
});

test('counts a removed resource as dangerous even without --prune', async () => {
  const result = await plan((n) => n.remove('bravo-member'), undefined, {});
  expect([result.outcome, result.effects.map(({ reason }) => reason)]).toEqual(['Dangerous', ['NotPruned']]);
});

describe('votes', () => {
  const sizes = (result: Plan) =>
    detailsOf(result, 'ValidatorSet').flatMap(({ before, after }) =>
      [before, after].map((one) => [one.validators, one.tolerates]),
    );

  test('a fifth validator is safe, and restarts nobody', async () => {
    const result = await plan(withFive);
    expect([result.outcome, inSection(result, 'validators', 'restarts')]).toEqual([
      'Safe',
      ['ValidatorSet demo', 'VotedIn delta-second'],
    ]);
    expect(sizes(result)).toEqual([
      [4, 1],
      [5, 1],
    ]);
  });

  test('a confirmed removal of the fourth validator leaves no tolerance', async () => {
    const result = await plan(
      (n) => n.remove('delta-validator'),
      (n) => annotate(n, 'delta-validator', 'confirm-removal', 'delta-validator'),
    );
    expect([result.outcome, sizes(result)]).toEqual([
      'Dangerous',
      [
        [4, 1],
        [3, 0],
      ],
    ]);
  });

  test('a replacement joins before the fourth validator leaves', async () => {
    const result = await plan((n) => [n.remove('delta-validator'), withFive(n)]);
    expect(inSection(result, 'refused', 'validators')).toEqual([
      'ValidatorSet demo',
      'VotedIn delta-second',
      'VotedOut delta-validator',
    ]);
  });

  test('a vote that half of the validators withhold does not pass', async () => {
    const result = await plan(withFive, (n) =>
      ['alpha', 'bravo'].map((one) => annotate(n, `${one}-validator`, 'withhold-votes', 'true')),
    );
    expect([inSection(result, 'validators'), sizes(result)]).toEqual([
      ['ValidatorSet demo', 'VotesMissing delta-second'],
      [
        [4, 1],
        [4, 1],
      ],
    ]);
  });

  test('a validator in another cluster is voted out when its entry is removed', async () => {
    const publicKey =
      '79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798483ada7726a3c4655da4fbfc0e1108a8fd17b448a68554199c47d08ffb10d4b8';
    const result = await plan(
      (n) => n.consortium.spec.validators.pop(),
      ({ consortium: { spec } }) => {
        spec.organizations.push({ name: 'echo', hosted: false, remote: { cidrs: ['192.0.2.0/24'] } });
        spec.validators.push({
          organization: 'echo',
          address: '0x7e5f4552091a69125d5dfcb7b8c2659029395bdf',
          enode: `enode://${publicKey}@192.0.2.9:30303`,
        });
      },
    );
    expect([inSection(result, 'validators'), sizes(result)]).toEqual([
      ['ValidatorSet demo', 'VotedOut demo'],
      [
        [5, 1],
        [4, 1],
      ],
    ]);
  });
});

describe('restarts', () => {
  const NONE = { chain: false, signing: [], privateTransactions: false };
  const asThree: Edit = (n) => n.remove('delta-validator');

  test('members restart before validators, whatever the order of the manifests', async () => {
    const result = await plan((n) =>
      ['charlie-validator', 'bravo-member'].map((name) => n.set(name, { image: 'quorum:2' })),
    );
    expect(result.outcome).toBe('Safe');
    expect(detailsOf(result, 'Restart')).toEqual([
      {
        workload: 'StatefulSet demo-bravo/bravo-member',
        stage: 'Member',
        causes: ['the image (quorum:2)'],
        pauses: NONE,
      },
      {
        workload: 'StatefulSet demo-charlie/charlie-validator',
        stage: 'Validator',
        causes: ['the image (quorum:2)'],
        pauses: NONE,
      },
    ]);
  });

  test.each<[string, Edit, string[], object, Edit?]>([
    [
      "a signer's only gateway",
      (n) => n.set('alpha-signer', { sessions: { maxMinutes: 99 } }),
      ['alpha-member'],
      { signing: ['HsmSigner demo-alpha/alpha-signer'] },
    ],
    ['one of two gateways', (n) => n.set('bravo-signer', { sessions: { maxMinutes: 99 } }), ['bravo-signer'], {}],
    [
      "a signer's Postgres",
      (n) => Object.assign(n.named('bravo-signer').spec.database.provision, { image: 'postgres:99' }),
      ['bravo-signer'],
      { signing: ['HsmSigner demo-bravo/bravo-signer'] },
    ],
    [
      'a Tessera with an embedded database, for a new peer',
      (n) => n.addTessera('bravo'),
      ['alpha-tessera', 'alpha-member'],
      { signing: ['HsmSigner demo-alpha/alpha-signer'], privateTransactions: true },
    ],
    [
      'a Tessera with Postgres',
      (n) => n.set('alpha-tessera', { image: 'tessera:2' }),
      ['alpha-tessera'],
      {},
      (n) => n.set('alpha-tessera', { database: { postgres: POSTGRES } }),
    ],
    [
      'one of three validators, with allow-halt',
      (n) => [
        n.set('charlie-validator', { image: 'quorum:2' }),
        annotate(n, 'charlie-validator', 'allow-halt', 'true'),
      ],
      ['charlie-validator'],
      { chain: true },
      asThree,
    ],
  ])('says what pauses during the restart of %s', async (_, edit, restarted, pauses, prepare) => {
    const result = await plan(edit, prepare);
    expect(inSection(result, 'restarts')).toEqual(restarted.map((name) => `Restart ${name}`));
    expect(detailsOf(result, 'Restart')[0].pauses).toEqual({ ...NONE, ...pauses });
    expect(result.outcome).toBe('chain' in pauses ? 'Dangerous' : 'Safe');
  });

  test.each<[string, Edit, string[]]>([
    ['in a set of three', asThree, ['RolloutWaiting charlie-validator']],
    ['in a paused rollout', (n) => n.set('demo', { rollout: { paused: true } }), ['RolloutWaiting charlie-validator']],
    ['that is suspended', (n) => n.set('charlie-validator', { suspend: true }), []],
  ])('does not restart a validator %s', async (_, prepare, expected) => {
    const result = await plan((n) => n.set('charlie-validator', { image: 'quorum:2' }), prepare);
    expect(inSection(result, 'restarts')).toEqual(expected);
  });

  test('a hibernation is dangerous and restarts no pod, and waking is safe', async () => {
    const hibernate: Edit = (n) => n.set('demo', { hibernate: true });
    const stops = await plan((n) => [hibernate(n), n.set('bravo-member', { image: 'quorum:2' })]);
    const wakes = await plan((n) => n.set('demo', { hibernate: false }), hibernate);
    expect([stops, wakes].map((one) => [one.outcome, ...inSection(one, 'restarts')])).toEqual([
      ['Dangerous', 'Hibernated demo'],
      ['Safe', 'Wakes demo'],
    ]);
  });

  test('says that signing stops when the last node drops its signerRef', async () => {
    const result = await plan((n) => n.set('alpha-member', { signerRef: undefined }));
    expect(inSection(result, 'restarts')).toEqual(['Restart alpha-member', 'SigningStops alpha-signer']);
  });
});

describe('permissions', () => {
  test('names the role, the asset, the recipient and the limit of a new permission, and restarts no pod', async () => {
    const result = await plan((n) => n.named('alpha-signer').spec.policies[0].roles.push('intern'));
    expect([result.outcome, inSection(result, 'permissions', 'restarts')]).toEqual([
      'Dangerous',
      ['new_permission alpha-signer', 'policies alpha-signer'],
    ]);
    expect(result.effects[0]!.message).toMatch(new RegExp(`intern.*${TOKEN}.*${PAYEE}.*1,?000`));
  });

  test.each<[string, Edit, string, Plan['outcome']]>([
    ['all policies are removed', (n) => n.set('alpha-signer', { policies: [] }), 'unlimited_access', 'Dangerous'],
    [
      'an issuer is added',
      (n) => n.set('alpha-signer', { issuers: [{ issuer: 'https://login.example', discovery: {} }] }),
      'issuer_changed',
      'Dangerous',
    ],
    [
      "a signing node's issuer is added",
      (n) => n.set('alpha-member', { rpc: { issuers: [{ issuer: 'https://login.example', discovery: {} }] } }),
      'issuer_changed',
      'Dangerous',
    ],
    [
      'a limit is lowered',
      (n) => Object.assign(n.named('alpha-signer').spec.policies[0].tokens[0], { maxPerDay: '5' }),
      'policies',
      'Safe',
    ],
  ])('when %s, the first line has the reason of the administrators’ change', async (_, edit, reason, outcome) => {
    const result = await plan(edit);
    expect([inSection(result, 'permissions')[0], result.outcome]).toEqual([`${reason} alpha-signer`, outcome]);
  });
});
