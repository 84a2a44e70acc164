import { ABANDON_DATABASE, CLOSE_DATABASE } from '@quorum-operator/common/api/signer-database.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { DatabaseIdentity } from '@quorum-operator/common/contracts/signer-database.ts';
import { describe, expect, test } from 'vitest';
import { createdToken, job, knownStatus, observation, signer } from '../../../../test/hsm-signer/fixtures.ts';
import type { SignerObservation } from '../observation.ts';
import type { GatewayPolicies } from '../policies.ts';
import { decideDatabase } from './decide.ts';
import { quorumCondition } from './quorum.ts';
import { DATABASE_ANNOTATION, type DatabaseRecord, type Place } from './record.ts';
import { databaseStatus, identityVerdict } from './status.ts';

const onA = { node: 'a' };
const provisioned = { host: 'alpha-signer-postgres.demo-alpha.svc', port: 5432, name: 'signer' };
const restore = { backupRef: { name: 'nightly' }, identitySecretRef: { name: 'identity-keys' } };
const serving = (id: string, replaces?: string): DatabaseIdentity => ({
  state: 'serving',
  id,
  ...(replaces && { replaces }),
});
const [empty, closed] = [{ state: 'empty' }, { state: 'closed', id: 'one' }] as const;

function gateway(place: Place, identity?: DatabaseIdentity): GatewayPolicies {
  const database = 'node' in place ? ({ kind: 'embedded' } as const) : ({ kind: 'postgres', ...place } as const);
  const signing = { accounts: [], hsmReady: true, database, databaseReady: true, ...(identity && { identity }) };
  return { node: 'node' in place ? place.node : 'a', signing };
}

interface Given extends Partial<SignerObservation> {
  database?: object;
  record?: DatabaseRecord | null;
  annotations?: Record<string, string>;
  status?: object;
}

/** A signer whose embedded database `one` is recorded on node a. */
function given({
  database = {},
  record = { id: 'one', place: onA },
  annotations = {},
  status = knownStatus,
  ...rest
}: Given) {
  const resource = signer({ database }, status);
  const metadata = {
    name: 'alpha-signer-token',
    labels: { [labels.instance]: 'alpha-signer', [labels.component]: 'signer-token' },
    annotations: { [DATABASE_ANNOTATION]: JSON.stringify(record) },
  };
  return observation({
    signer: { ...resource, metadata: { ...resource.metadata, annotations } },
    token: createdToken,
    tokenSecret: { kind: 'Secret', metadata },
    nodes: ['a'],
    postgres: 'provision' in database ? {} : undefined,
    ...rest,
  });
}

const decide = (input: Given) => decideDatabase(given(input));

describe('a signer without a record', () => {
  const claims = (...nodes: string[]) => ({
    claims: nodes.map((node, age) => ({
      kind: 'PersistentVolumeClaim',
      metadata: { name: `${node}-signer-database`, creationTimestamp: `202${age}-01-01T00:00:00Z` },
    })),
    created: [],
    needsRecord: false,
    risks: {},
  });
  const served = { ...knownStatus, policies: { doors: [{ node: 'a' }] } };

  test.each<[string, Given, DatabaseRecord]>([
    ['whose Job has just created the token', { status: {}, job: job('Complete') }, { create: true }],
    [
      'with a token that the user supplied',
      { status: {}, tokenSecret: { kind: 'Secret', metadata: { name: 't' } } },
      { create: true },
    ],
    ['with the token of an earlier signer', { status: {} }, {}],
    ['without a record that never had a gateway', {}, { create: true }],
    [
      'without a record, edited before a gateway reported the database',
      { status: { ...served, database: { kind: 'Provision', ...provisioned } } },
      { place: provisioned },
    ],
    [
      'without a record, with two embedded databases',
      { status: { ...served, database: { kind: 'Embedded' } }, nodes: ['a', 'b'], retained: claims('b', 'a') },
      { place: { node: 'b' } },
    ],
  ])('%s', (_, input, record) => {
    const decision = decide({ record: null, ...input });
    expect(decision.record).toEqual(record);
    expect(decision.expected.create).toBe(record.create === true);
  });

  test('adopts the database that its gateway serves', () => {
    for (const record of [{}, { create: true }, { place: onA }] as const) {
      expect(decide({ record, gateways: [gateway(onA, serving('one'))] })).toMatchObject({
        record: { id: 'one', place: onA },
        expected: { id: 'one', create: false, closed: false },
        state: 'Serving',
      });
    }
  });

  test('does not stall while a new gateway waits for permission to create the database', () => {
    expect(decide({ record: { create: true }, gateways: [gateway(onA, empty)] }).state).toBeUndefined();
  });

  test('creates no database while a restore is declared', () => {
    const decision = decide({ record: { create: true }, database: { restore }, gateways: [gateway(onA, empty)] });
    expect(decision).toMatchObject({ expected: { create: false }, state: 'Loading' });
  });
});

describe('a gateway on another database', () => {
  test.each<[string, Given, string | undefined]>([
    [
      'after a change to provision',
      { database: { embedded: {}, provision: {} }, gateways: [gateway(provisioned, empty)] },
      'claim a-signer-database of QuorumNode a',
    ],
    [
      'while the old gateway still serves',
      { database: { provision: {} }, gateways: [gateway(onA, serving('one')), gateway(provisioned, empty)] },
      'claim a-signer-database of QuorumNode a',
    ],
    [
      'after signerRef moved',
      { nodes: ['b'], gateways: [gateway({ node: 'b' }, empty)] },
      'claim a-signer-database of QuorumNode a',
    ],
    ['after the volume was lost', { gateways: [gateway(onA, empty)] }, undefined],
    ['with other data', { gateways: [gateway(onA, { state: 'foreign', id: 'two' })] }, undefined],
    ['that it serves before it has read the record', { gateways: [gateway(onA, serving('two'))] }, undefined],
  ])('stalls the signer %s', (_, input, movedFrom) => {
    expect(decide(input).record).toEqual({ id: 'one', place: onA });
    expect(databaseStatus(given(input))).toMatchObject({ id: 'one', state: 'Missing' });
    expect(databaseStatus(given(input))?.movedFrom).toBe(movedFrom);
    expect(identityVerdict(given(input))).toMatchObject({
      kind: 'stalled',
      reason: 'DatabaseMissing',
      message: expect.stringContaining(movedFrom ?? `${ABANDON_DATABASE}=one`),
    });
  });

  test('keeps the signer stalled while the gateway restarts, but not without nodes', () => {
    const status = { ...knownStatus, database: { kind: 'Embedded', id: 'one', state: 'Missing' } };
    expect(decide({ status }).state).toBe('Missing');
    expect(decide({ status, nodes: [] }).state).toBeUndefined();
  });
});

test('an older node that gets signerRef does not take the embedded database', () => {
  expect(databaseStatus(given({ nodes: ['older', 'a'] }))).toMatchObject({ kind: 'Embedded', node: 'a' });
});

test('follows the same database to another address', () => {
  const record = { id: 'one', place: { ...provisioned, host: 'pooler' } };
  const gateways = [gateway(record.place, serving('one')), gateway(provisioned, serving('one'))];
  expect(decide({ record, database: { provision: {} }, gateways })).toMatchObject({
    record: { id: 'one', place: provisioned },
    movedFrom: undefined,
    state: 'Serving',
  });
});

test('a token Secret from before a move does not displace the running database', () => {
  const status = { ...knownStatus, database: { kind: 'Embedded', id: 'three' } };
  expect(decide({ status, gateways: [gateway(onA, serving('three', 'two'))] }).record).toEqual({
    id: 'three',
    place: onA,
  });
});

describe('a move', () => {
  const annotations = { [CLOSE_DATABASE]: 'one' };
  const database = { provision: {}, restore };
  const waiting = gateway(provisioned, empty);

  test.each<[string, Given, string]>([
    [
      'one gateway has yet to close',
      { annotations, gateways: [gateway(onA, closed), gateway(onA, serving('one'))] },
      'Serving',
    ],
    ['all gateways have closed', { annotations, gateways: [gateway(onA, closed)] }, 'Closed'],
    ['the new gateway waits', { annotations, database, gateways: [gateway(onA, closed), waiting] }, 'Loading'],
    ['the database was not closed', { database, gateways: [waiting] }, 'Missing'],
    [
      'a backup is named instead',
      { database: { ...database, restore: { ...restore, backup: 'b' } }, gateways: [waiting] },
      'Loading',
    ],
    [
      'the old gateway still signs',
      { annotations, database, gateways: [gateway(onA, serving('one')), waiting] },
      'Missing',
    ],
    [
      'a gateway with an unreadable status may sign',
      { annotations, database, gateways: [{ node: 'a', unreadable: true }, waiting] },
      'Missing',
    ],
    [
      'the target has data',
      { annotations, database, gateways: [gateway(provisioned, { state: 'foreign' })] },
      'Missing',
    ],
    ['the volume was lost in place', { database: { restore }, gateways: [gateway(onA, empty)] }, 'Loading'],
  ])('when %s', (_, input, state) => {
    expect(decide(input).state).toBe(state);
  });

  test('is not ready until the loaded database has been compared with the chain', () => {
    const { node, signing } = gateway(provisioned, serving('two', 'one'));
    const input = given({ database, gateways: [{ node, signing: { ...signing!, uncompared: true } }] });
    expect(databaseStatus(input)).toMatchObject({ id: 'two', state: 'Comparing' });
    expect(identityVerdict(input)).toMatchObject({ kind: 'progressing', reason: 'DatabaseLoading' });
  });

  test('records the loaded database, which the annotation does not close', () => {
    const gateways = [gateway(onA, closed), waiting, gateway(provisioned, serving('two', 'one'))];
    expect(decide({ annotations, database, gateways })).toMatchObject({
      record: { id: 'two', place: provisioned },
      expected: { id: 'two', closed: false },
      state: 'Serving',
    });
  });
});

describe('abandoning the database', () => {
  const database = { provision: {} };
  const gateways = [gateway(onA, serving('one')), gateway(provisioned, empty)];
  const annotations = { [ABANDON_DATABASE]: 'one' };

  test('lets a gateway create a database, and does not return to the old one', () => {
    const { record, expected } = decide({ annotations, database, gateways });
    expect(expected).toEqual({ id: undefined, create: true, closed: false });
    expect(decide({ record, annotations, database, gateways }).record).toEqual({ create: true });
  });

  test.each<[string, Given]>([
    ['names another database', { annotations: { [ABANDON_DATABASE]: 'zero' }, database, gateways }],
    ['is set while the database serves', { annotations, gateways: [gateway(onA, serving('one'))] }],
    ['is set while no gateway reports', { annotations }],
  ])('has no effect if the annotation %s', (_, input) => {
    expect(decide(input).record.id).toBe('one');
  });

  test('takes the value unknown if no identity was recorded', () => {
    const input = { record: {}, gateways: [gateway(onA, empty)] };
    expect(identityVerdict(given(input))?.message).toContain(`${ABANDON_DATABASE}=unknown`);
    expect(decide({ ...input, annotations: { [ABANDON_DATABASE]: 'unknown' } }).expected.create).toBe(true);
  });
});

describe('the administrator quorum', () => {
  const quorum = (required: number, revision: number, more = {}) => ({
    id: 'q',
    required,
    revision,
    version: '',
    administrators: [],
    ...more,
  });
  const [on, off, inherited] = [quorum(2, 4), quorum(0, 5), quorum(2, 4, { inherited: true })];
  const stored = (own?: typeof on) => ({ record: { id: 'one', place: onA, quorum: own } });
  const copies = (delivered: object | undefined, ...others: object[]) => ({
    quorumCopies: {
      delivered: JSON.stringify({ quorum: delivered }),
      ofToken: others.map((each) => JSON.stringify({ quorum: each })),
    },
  });
  function reporting(report: object | null, id = 'one'): Given {
    const { node, signing } = gateway(onA, serving(id));
    return {
      gateways: [
        { node, signing: { ...signing!, quorum: report && { required: 2, accepted: true, waiting: [], ...report } } },
      ],
    };
  }

  test.each<[string, Given, object | undefined]>([
    ['is recorded from a gateway', reporting({ record: on }), on],
    ['is turned off by a later revision', { ...stored(on), ...reporting({ record: off }) }, off],
    ['ignores an earlier revision', { ...stored(on), ...reporting({ record: quorum(0, 3) }) }, on],
    ['ignores an unrelated quorum', { ...stored(on), ...reporting({ record: { ...off, id: 'x' } }) }, on],
    ['ignores another database', { ...stored(on), ...reporting({ record: off }, 'two') }, on],
    [
      'outlasts a fresh start',
      { ...stored(on), annotations: { [ABANDON_DATABASE]: 'one' }, gateways: [gateway(onA, empty)] },
      on,
    ],
    ['outlasts a restore', { ...stored(on), gateways: [gateway(onA, serving('two', 'one'))] }, on],
    ['outlasts an older token Secret', copies(on), on],
    ['passes to a second signer on the token', copies(undefined, off, on), inherited],
    [
      'ends for that signer when the first turns it off',
      { ...stored(inherited), ...copies(inherited, off) },
      { ...off, inherited: true },
    ],
    ['is not turned off by a second signer', { ...stored(on), ...copies(on, off) }, on],
  ])('%s', (_, input, expected) => {
    const decision = decide(input);
    expect([decision.record.quorum, decision.expected.quorum]).toEqual([expected, expected]);
  });

  test.each<[string | undefined, Given]>([
    ['ChangesConfirmed', reporting({})],
    ['ChangesPending', reporting({ waiting: [{ id: '1', kind: 'configuration' }] })],
    ['DatabaseNotAccepted', reporting({ accepted: false })],
    ['RecoveryRequested', reporting({ accepted: false, waiting: [{ id: '1', kind: 'recovery' }] })],
    [undefined, reporting(null)],
  ])('has the reason %s', (reason, input) => {
    expect(quorumCondition(given(input), 2)[0]?.reason).toBe(reason);
  });
});
