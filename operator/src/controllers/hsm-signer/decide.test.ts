import type { HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import { describe, expect, it } from 'vitest';
import {
  account,
  consortium,
  job,
  knownStatus,
  made,
  observation,
  pins,
  readyPod,
  SERIAL,
  signer,
} from '../../../test/hsm-signer/fixtures.ts';
import { decide, headline, tokenStep } from './decide.ts';
import type { SignerObservation } from './observation.ts';
import { status, verdict } from './status.ts';

const now = new Date('2026-01-01T00:00:30Z');
const reasonOf = (changes: Partial<SignerObservation>) => headline(decide(observation(changes)))?.reason;
const known = signer({}, knownStatus);
const grown = signer({ keys: [{ name: 'default' }, { name: 'new' }] }, knownStatus);
const device = (spec: object = {}, status?: HsmSignerStatus) =>
  signer(
    {
      module: { image: 'vendor:1', path: '/opt/cloudhsm/lib/libcloudhsm_pkcs11.so' },
      token: { pinSecretRef: { name: 'pins' } },
      ...spec,
    },
    status,
  );

it('says how a PIN is tried again that was locked, and right all along', () => {
  const refused = { signer: device(), pin: pins, job: job('Failed', '2026-01-01T00:00:00Z', 'PodFailurePolicy') };
  expect(headline(decide(observation(refused)))?.message).toMatch(/unlock.*delete.*Job/);
});

describe('what stands in the way', () => {
  it.each<[string, Partial<SignerObservation>, string | undefined]>([
    ['nothing', {}, undefined],
    ['no Consortium', { consortium: undefined }, 'ConsortiumNotFound'],
    ['an organization that is not listed', { signer: signer({ organization: 'zulu' }) }, 'OrganizationUnknown'],
    ['an organization elsewhere', { signer: signer({ organization: 'remote' }) }, 'OrganizationNotHosted'],
    [
      'another namespace',
      { consortium: { ...consortium, metadata: { name: 'other' } } as typeof consortium },
      'NamespaceMismatch',
    ],
    [
      'another environment',
      {
        consortium: { ...consortium, spec: { ...consortium.spec, environment: 'Production' } } as typeof consortium,
      },
      'EnvironmentMismatch',
    ],
    ['a namespace that is not prepared', { prepared: false }, 'OrganizationNotPrepared'],
    ['pods of its own, and no genesis yet', { signer: signer({ placement: 'Deployment' }) }, 'GenesisNotReady'],
    ['nothing, with any other module', { signer: device(), pin: pins }, undefined],
    [
      'no image of SoftHSM',
      { operator: { namespace: 'o', sidecarImage: 's', defaultPostgresImage: 'p' } },
      'ImageMissing',
    ],
    [
      'no image of Postgres',
      { operator: { namespace: 'o', sidecarImage: 's', defaultSofthsmImage: 'h' } },
      'ImageMissing',
    ],
    [
      'no Secret with the database password',
      {
        databasePassword: 'noSecret',
        signer: signer({
          database: {
            postgres: { host: 'db', name: 'd', user: 'u', passwordSecretRef: { name: 'x', key: 'password' } },
          },
        }),
      },
      'DatabaseCredentialsNotFound',
    ],
    [
      'no PIN Secret of the user',
      { signer: signer({ token: { pinSecretRef: { name: 'pins' } } }) },
      'PinSecretNotFound',
    ],
    ['a PIN Secret without all keys', { pin: { ...pins, missing: ['so-pin'] } }, 'PinSecretInvalid'],
    ['no address of the API server', { apiServer: [] }, 'ApiServerUnknown'],
    ['nothing, with token and PIN', { signer: known, token: made, pin: pins, apiServer: [] }, undefined],
    ['a token Secret that is gone', { signer: known, pin: pins }, 'KeyLost'],
    ['a token Secret that is empty', { signer: known, pin: pins, token: { kind: 'empty' } }, 'KeyLost'],
    ['a PIN Secret that is gone', { signer: known, token: made }, 'KeyLost'],
    ['a PIN Secret that is gone although status says nothing', { token: made }, 'KeyLost'],
    [
      "the service token's PIN gone from its Secret",
      { signer: known, token: made, pin: { ...pins, missing: ['service-pin'] } },
      'KeyLost',
    ],
    [
      "nothing, when the users have taken the account token's PIN out",
      { signer: known, token: made, pin: { ...pins, missing: ['account-pin', 'so-pin'] } },
      undefined,
    ],
    [
      'no PIN for the keys that were added',
      { signer: grown, token: made, pin: { ...pins, missing: ['account-pin'] } },
      'PinSecretInvalid',
    ],
    ['a device whose Secret is gone: it still has the keys', { signer: device({}, knownStatus), pin: pins }, undefined],
    ['no security officer at a device', { signer: device(), pin: { ...pins, missing: ['so-pin'] } }, undefined],
    [
      'a device that holds another key under the name',
      {
        signer: device({}, { ...knownStatus, accounts: [{ ...account, address: `0x${'ee'.repeat(20)}` }] }),
        token: made,
        pin: pins,
      },
      'KeyLost',
    ],
    [
      'a device of another serial',
      { signer: device({ token: { serial: '42', pinSecretRef: { name: 'pins' } } }), token: made, pin: pins },
      'TokenMismatch',
    ],
    [
      'a PIN that the token refused',
      { signer: device(), pin: pins, job: job('Failed', '2026-01-01T00:00:00Z', 'PodFailurePolicy') },
      'PinRefused',
    ],
    [
      'nothing, once the refused PIN has changed',
      {
        signer: device(),
        pin: { ...pins, version: '8' },
        job: job('Failed', '2026-01-01T00:00:00Z', 'PodFailurePolicy'),
      },
      undefined,
    ],
    [
      'another token',
      {
        signer: signer({}, { ...knownStatus, token: { label: 'alpha-signer', serial: 'eeee' } }),
        token: made,
        pin: pins,
      },
      'KeyLost',
    ],
    ['a damaged token Secret', { signer: known, token: { kind: 'invalid', message: 'x' }, pin: pins }, 'TokenInvalid'],
    [
      'a token of another label',
      { signer: signer({ token: { label: 'other' } }), token: made, pin: pins },
      'TokenMismatch',
    ],
    [
      'a key that the token lacks',
      {
        signer: grown,
        token: made,
        pin: pins,
      },
      'KeysNotInToken',
    ],
  ])('%s', (_, changes, reason) => {
    expect(reasonOf(changes)).toBe(reason);
  });

  it('a lost key names the Secret, the account and the way back', () => {
    const finding = headline(decide(observation({ signer: known, pin: pins })))!;
    expect(finding.kind).toBe('stalled');
    expect(finding.message).toContain('Secret alpha-signer-token');
    expect(finding.message).toContain(account.address);
    expect(finding.message).toContain('backup');
  });
});

describe('the token', () => {
  const step = (changes: Partial<SignerObservation>) => {
    const seen = observation(changes);
    return tokenStep(seen, decide(seen), now);
  };
  it.each<[string, Partial<SignerObservation>, unknown]>([
    ['is made when nothing is there', {}, { kind: 'make' }],
    ['is being made', { job: job(), pin: pins, token: { kind: 'empty' } }, { kind: 'make' }],
    ['is never made again when it was lost', { signer: known }, { kind: 'none' }],
    ['is never made over a damaged one', { token: { kind: 'invalid', message: 'x' }, pin: pins }, { kind: 'none' }],
    ['waits for the Consortium', { consortium: undefined }, { kind: 'none' }],
    ['is there: the Job and its rights go', { token: made, pin: pins, job: job('Complete') }, { kind: 'cleanUp' }],
    ['is there: a Job that still runs is left alone', { token: made, pin: pins, job: job() }, { kind: 'none' }],
    ['is there', { token: made, pin: pins }, { kind: 'none' }],
    ['gets the keys that were added', { signer: grown, token: made, pin: pins }, { kind: 'make' }],
    [
      'waits for the PIN that making keys needs',
      { signer: grown, token: made, pin: { ...pins, missing: ['account-pin'] } },
      { kind: 'none' },
    ],
    [
      'gets no more attempts with a PIN that it refused',
      { signer: device(), pin: pins, job: job('Failed', '2026-01-01T00:00:00Z', 'PodFailurePolicy') },
      { kind: 'none' },
    ],
    [
      'gets one with the same PIN when somebody deleted the Job: it was locked, and is no more',
      { signer: device(), pin: pins },
      { kind: 'make' },
    ],
    [
      'gets one with a PIN that was changed, at once',
      {
        signer: device(),
        pin: { ...pins, version: '8' },
        job: job('Failed', '2026-01-01T00:00:29Z', 'PodFailurePolicy'),
      },
      expect.objectContaining({ kind: 'retry', afterSeconds: 0 }),
    ],
    [
      'of a device is looked at again when the Secret that tells of it is gone',
      { signer: device({}, knownStatus), pin: pins },
      { kind: 'make' },
    ],
  ])('%s', (_, changes, expected) => {
    expect(step(changes)).toEqual(expected);
  });

  it('a Job that failed stays for a minute, then another one tries', () => {
    const failed = { job: job('Failed'), pin: pins, token: { kind: 'empty' } } as const;
    expect(step(failed)).toMatchObject({ kind: 'retry', afterSeconds: 30 });
    expect(step({ ...failed, job: job('Failed', '2025-12-31T23:00:00Z') })).toMatchObject({
      kind: 'retry',
      afterSeconds: 0,
    });
  });
});

describe('status', () => {
  const statusOf = (changes: Partial<SignerObservation>) => {
    const seen = observation(changes);
    const findings = decide(seen);
    return status(seen, findings, tokenStep(seen, findings, now), now);
  };
  const verdictOf = (changes: Partial<SignerObservation>) => {
    const seen = observation(changes);
    const findings = decide(seen);
    return verdict(seen, findings, tokenStep(seen, findings, now));
  };
  const there = { token: made, pin: pins } as const;

  it('is ready with a token and, where it runs one, a database', () => {
    expect(verdictOf(there)).toMatchObject({ kind: 'progressing', reason: 'DatabaseStarting' });
    expect(verdictOf({ ...there, postgres: { pod: readyPod(false) } })).toMatchObject({ reason: 'DatabaseStarting' });
    const terminated = { exitCode: 1, message: 'The volume holds data of PostgreSQL 15.\n' };
    const restarting = (state: object, restartCount = 1) => {
      const pod = readyPod(false);
      pod.status.containerStatuses = [{ name: 'postgres', restartCount, state, lastState: { terminated } }];
      return verdictOf({ ...there, postgres: { pod } });
    };
    expect(restarting({ waiting: { reason: 'CrashLoopBackOff' } })).toMatchObject({
      reason: 'DatabaseFailing',
      message: expect.stringMatching(/: The volume holds data of PostgreSQL 15\.$/),
    });
    expect(restarting({ running: {} })).toMatchObject({ reason: 'DatabaseStarting' });
    for (const state of [{ running: {} }, { terminated }])
      expect(restarting(state, 3)).toEqual(restarting({ waiting: { reason: 'CrashLoopBackOff' } }));
    expect(verdictOf({ ...there, postgres: { pod: readyPod() } })).toMatchObject({ kind: 'ready' });
    expect(verdictOf({ ...there, postgres: undefined })).toMatchObject({ kind: 'ready' });
    expect(verdictOf({ postgres: { pod: readyPod() } })).toMatchObject({ kind: 'progressing', reason: 'TokenPending' });
  });

  it('names token, accounts and database', () => {
    const { token, accounts, service, database, conditions } = statusOf({ ...there, postgres: { pod: readyPod() } });
    expect(token).toEqual({ label: 'alpha-signer', serial: SERIAL });
    expect(accounts).toEqual([account]);
    expect(service).toMatchObject({ label: 'alpha-signer-service', keyId: 'fedcba9876543210' });
    expect(database).toEqual({
      kind: 'Provision',
      host: 'alpha-signer-postgres.demo-alpha.svc',
      port: 5432,
      name: 'signer',
      ready: true,
    });
    expect(conditions?.map(({ type, status: value }) => `${type}=${value}`)).toEqual([
      'TokenPresent=True',
      'DatabaseReady=True',
      'Ready=True',
    ]);
  });

  it('lists a retired key, which signs no more, and not a key that the spec has no more', () => {
    const retired = signer({ keys: [{ name: 'default', retired: true }, { name: 'new' }] }, knownStatus);
    const file = { ...made.file, keys: [...made.file.keys, { ...made.file.keys[0]!, name: 'new' }] };
    const changes = { signer: retired, token: { kind: 'made', file } as const, pin: pins, postgres: undefined };
    expect(statusOf(changes).accounts?.map(({ name, retired: is }) => [name, is])).toEqual([
      ['default', true],
      ['new', undefined],
    ]);
    expect(statusOf({ ...changes, signer: known }).accounts).toHaveLength(1);
  });

  it('tells that keys are being made, and why they could not be, while the token serves', () => {
    const growing = { ...there, signer: grown, postgres: undefined };
    expect(verdictOf(growing)).toMatchObject({ kind: 'progressing', reason: 'KeysNotInToken' });
    expect(verdictOf({ ...growing, job: job('Failed') })).toMatchObject({ kind: 'failing', reason: 'TokenJobFailed' });
    expect(statusOf({ ...growing, job: job('Failed') }).conditions).toContainEqual(
      expect.objectContaining({ type: 'TokenPresent', status: 'True' }),
    );
  });

  it('keeps token and accounts when they are lost', () => {
    const lost = statusOf({ signer: known });
    expect(lost).toMatchObject({ token: knownStatus.token, accounts: knownStatus.accounts });
    expect(lost.conditions).toContainEqual(
      expect.objectContaining({ type: 'Stalled', status: 'True', reason: 'KeyLost' }),
    );
    expect(lost.conditions).toContainEqual(
      expect.objectContaining({ type: 'TokenPresent', status: 'False', reason: 'KeyLost' }),
    );
  });

  it('does not take over another token than the known one', () => {
    const other = { ...made, file: { ...made.file, serial: 'eeee' } };
    expect(statusOf({ signer: known, token: other, pin: pins }).token).toEqual(knownStatus.token);
  });
});
