import type { HsmSignerStatus } from '@quorum-operator/common/api/hsm-signer.ts';
import type { ContainerStatus } from '@quorum-operator/common/kube/manifests.ts';
import type { Condition } from '@quorum-operator/common/kube/types.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import {
  account,
  consortium,
  createdToken,
  job,
  knownStatus,
  observation,
  pins,
  readyPod,
  SERIAL,
  signer,
} from '../../../test/hsm-signer/fixtures.ts';
import { headline } from '../../runtime/finding.ts';
import { decide, tokenStep } from './decide.ts';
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

it.each(['database', 'pods'] as const)('blocks only the %s when the CA cannot issue its certificate', (scope) => {
  const found = decide(observation({ missingCas: [{ scope, message: 'The CA is missing' }] }));
  expect(found).toMatchObject([{ kind: 'waiting', blocks: scope, reason: 'CertificateNotReady' }]);
});

it('explains how to retry a correct PIN that the token had locked', () => {
  const refused = { signer: device(), pin: pins, job: job('Failed', '2026-01-01T00:00:00Z', 'PodFailurePolicy') };
  expect(headline(decide(observation(refused)))?.message).toMatch(/unlock.*delete.*Job/);
});

describe('the headline finding of an HsmSigner', () => {
  it.each<[string, Partial<SignerObservation>, string | undefined]>([
    ['a valid new signer', {}, undefined],
    ['no Consortium', { consortium: undefined }, 'ConsortiumNotFound'],
    ['an unlisted organization', { signer: signer({ organization: 'zulu' }) }, 'OrganizationUnknown'],
    ['an organization that is not hosted', { signer: signer({ organization: 'remote' }) }, 'OrganizationNotHosted'],
    [
      'the wrong namespace',
      { consortium: { ...consortium, metadata: { name: 'other' } } as typeof consortium },
      'NamespaceMismatch',
    ],
    [
      "an environment that differs from the Consortium's",
      {
        consortium: { ...consortium, spec: { ...consortium.spec, environment: 'Production' } } as typeof consortium,
      },
      'EnvironmentMismatch',
    ],
    ['an unprepared namespace', { prepared: false }, 'OrganizationNotPrepared'],
    ['placement Deployment and no genesis yet', { signer: signer({ placement: 'Deployment' }) }, 'GenesisNotReady'],
    ['a vendor module and its PINs', { signer: device(), pin: pins }, undefined],
    [
      'no SoftHSM image',
      { operator: { namespace: 'o', sidecarImage: 's', defaultPostgresImage: 'p' } },
      'ImageMissing',
    ],
    [
      'no Postgres image',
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
      'a missing user-supplied PIN Secret',
      { signer: signer({ token: { pinSecretRef: { name: 'pins' } } }) },
      'PinSecretNotFound',
    ],
    ['a PIN Secret that lacks a key', { pin: { ...pins, missing: ['so-pin'] } }, 'PinSecretInvalid'],
    ['no API server address', { apiServer: [] }, 'ApiServerUnknown'],
    [
      'an existing token and PINs, and no API server address',
      { signer: known, token: createdToken, pin: pins, apiServer: [] },
      undefined,
    ],
    ['a deleted token Secret', { signer: known, pin: pins }, 'KeyLost'],
    ['an emptied token Secret', { signer: known, pin: pins, token: { kind: 'empty' } }, 'KeyLost'],
    ['a deleted PIN Secret', { signer: known, token: createdToken }, 'KeyLost'],
    ['a deleted PIN Secret and an empty status', { token: createdToken }, 'KeyLost'],
    [
      'service-pin removed from the PIN Secret',
      { signer: known, token: createdToken, pin: { ...pins, missing: ['service-pin'] } },
      'KeyLost',
    ],
    [
      'account-pin and so-pin removed from the PIN Secret',
      { signer: known, token: createdToken, pin: { ...pins, missing: ['account-pin', 'so-pin'] } },
      undefined,
    ],
    [
      'added keys and no account-pin',
      { signer: grown, token: createdToken, pin: { ...pins, missing: ['account-pin'] } },
      'PinSecretInvalid',
    ],
    ['a hardware HSM whose token Secret was deleted', { signer: device({}, knownStatus), pin: pins }, undefined],
    ['a hardware HSM without so-pin', { signer: device(), pin: { ...pins, missing: ['so-pin'] } }, undefined],
    [
      "a hardware HSM with a different key under the account's name",
      {
        signer: device({}, { ...knownStatus, accounts: [{ ...account, address: `0x${'ee'.repeat(20)}` }] }),
        token: createdToken,
        pin: pins,
      },
      'KeyLost',
    ],
    [
      'a hardware HSM with a different serial',
      { signer: device({ token: { serial: '42', pinSecretRef: { name: 'pins' } } }), token: createdToken, pin: pins },
      'TokenMismatch',
    ],
    [
      'a PIN that the token rejected',
      { signer: device(), pin: pins, job: job('Failed', '2026-01-01T00:00:00Z', 'PodFailurePolicy') },
      'PinRefused',
    ],
    [
      'a rejected PIN that has since been changed',
      {
        signer: device(),
        pin: { ...pins, version: '8' },
        job: job('Failed', '2026-01-01T00:00:00Z', 'PodFailurePolicy'),
      },
      undefined,
    ],
    [
      'a token other than the recorded one',
      {
        signer: signer({}, { ...knownStatus, token: { label: 'alpha-signer', serial: 'eeee' } }),
        token: createdToken,
        pin: pins,
      },
      'KeyLost',
    ],
    ['a damaged token Secret', { signer: known, token: { kind: 'invalid', message: 'x' }, pin: pins }, 'TokenInvalid'],
    [
      'a token with a different label',
      { signer: signer({ token: { label: 'other' } }), token: createdToken, pin: pins },
      'TokenMismatch',
    ],
    [
      'a key that the token lacks',
      {
        signer: grown,
        token: createdToken,
        pin: pins,
      },
      'KeysNotInToken',
    ],
  ])('has the expected reason, if any, with %s', (_, changes, reason) => {
    expect(reasonOf(changes)).toBe(reason);
  });

  it('names the Secret, the account and the remedy when a key is lost', () => {
    const finding = headline(decide(observation({ signer: known, pin: pins })))!;
    expect(finding.kind).toBe('stalled');
    expect(finding.message).toContain('Secret alpha-signer-token');
    expect(finding.message).toContain(account.address);
    expect(finding.message).toContain('backup');
  });
});

describe('the next step for the token', () => {
  const step = (changes: Partial<SignerObservation>) => {
    const observed = observation(changes);
    return tokenStep(observed, decide(observed), now);
  };
  it.each<[string, Partial<SignerObservation>, unknown]>([
    ['creates a token when none exists', {}, { kind: 'make' }],
    ['continues while the Job is running', { job: job(), pin: pins, token: { kind: 'empty' } }, { kind: 'make' }],
    ['never recreates a lost token', { signer: known }, { kind: 'none' }],
    ['never overwrites a damaged token', { token: { kind: 'invalid', message: 'x' }, pin: pins }, { kind: 'none' }],
    ['waits for the Consortium', { consortium: undefined }, { kind: 'none' }],
    [
      'removes the completed Job and its RBAC once the token exists',
      { token: createdToken, pin: pins, job: job('Complete') },
      { kind: 'cleanUp' },
    ],
    [
      'leaves a running Job alone once the token exists',
      { token: createdToken, pin: pins, job: job() },
      { kind: 'none' },
    ],
    ['does nothing when the token exists and there is no Job', { token: createdToken, pin: pins }, { kind: 'none' }],
    ['generates keys that were added to the spec', { signer: grown, token: createdToken, pin: pins }, { kind: 'make' }],
    [
      'waits for account-pin before generating keys',
      { signer: grown, token: createdToken, pin: { ...pins, missing: ['account-pin'] } },
      { kind: 'none' },
    ],
    [
      'does not retry a rejected PIN',
      { signer: device(), pin: pins, job: job('Failed', '2026-01-01T00:00:00Z', 'PodFailurePolicy') },
      { kind: 'none' },
    ],
    ['retries the same PIN after the user deletes the Job', { signer: device(), pin: pins }, { kind: 'make' }],
    [
      'retries at once when the PIN changes',
      {
        signer: device(),
        pin: { ...pins, version: '8' },
        job: job('Failed', '2026-01-01T00:00:29Z', 'PodFailurePolicy'),
      },
      expect.objectContaining({ kind: 'retry', afterSeconds: 0 }),
    ],
    [
      'rereads a hardware HSM when its token Secret was deleted',
      { signer: device({}, knownStatus), pin: pins },
      { kind: 'make' },
    ],
  ])('%s', (_, changes, expected) => {
    expect(step(changes)).toEqual(expected);
  });

  it('keeps a failed Job for a minute before retrying', () => {
    const failed = { job: job('Failed'), pin: pins, token: { kind: 'empty' } } as const;
    expect(step(failed)).toMatchObject({ kind: 'retry', afterSeconds: 30 });
    expect(step({ ...failed, job: job('Failed', '2025-12-31T23:00:00Z') })).toMatchObject({
      kind: 'retry',
      afterSeconds: 0,
    });
  });
});

describe('the HsmSigner status', () => {
  const statusOf = (changes: Partial<SignerObservation>) => {
    const observed = observation(changes);
    const findings = decide(observed);
    return status(observed, findings, tokenStep(observed, findings, now), now);
  };
  const verdictOf = (changes: Partial<SignerObservation>) => {
    const observed = observation(changes);
    const findings = decide(observed);
    return verdict(observed, findings, tokenStep(observed, findings, now));
  };
  const withToken = { token: createdToken, pin: pins } as const;

  it('becomes Ready only once its gateways can use the provisioned database, and then stays Ready', () => {
    const reporting = (databaseReady: boolean) => ({
      ...withToken,
      postgres: { pod: readyPod() },
      gateways: [{ node: 'alpha-member', signing: { accounts: [], hsmReady: true, databaseReady } }],
    });
    expect(verdictOf(reporting(false))).toMatchObject({ kind: 'progressing', reason: 'DatabaseStarting' });
    expect(verdictOf(reporting(true)).kind).toBe('ready');
    const conditions = [partial<Condition>({ type: 'Ready', status: 'True', reason: 'Usable' })];
    expect(verdictOf({ ...reporting(false), signer: signer({}, { ...knownStatus, conditions }) }).kind).toBe('ready');
  });

  it('reports Ready once the token exists and any provisioned database is ready', () => {
    expect(verdictOf(withToken)).toMatchObject({ kind: 'progressing', reason: 'DatabaseStarting' });
    expect(verdictOf({ ...withToken, postgres: { pod: readyPod(false) } })).toMatchObject({
      reason: 'DatabaseStarting',
    });
    const terminated = { exitCode: 1, message: 'The volume holds data of PostgreSQL 15.\n' };
    const restarting = (state: object, restartCount = 1) => {
      const pod = readyPod(false);
      pod.status!.containerStatuses = [
        partial<ContainerStatus>({ name: 'postgres', restartCount, state, lastState: { terminated } }),
      ];
      return verdictOf({ ...withToken, postgres: { pod } });
    };
    expect(restarting({ waiting: { reason: 'CrashLoopBackOff' } })).toMatchObject({
      reason: 'DatabaseFailing',
      message: expect.stringMatching(/: The volume holds data of PostgreSQL 15\.$/),
    });
    expect(restarting({ running: {} })).toMatchObject({ reason: 'DatabaseStarting' });
    for (const state of [{ running: {} }, { terminated }])
      expect(restarting(state, 3)).toEqual(restarting({ waiting: { reason: 'CrashLoopBackOff' } }));
    expect(verdictOf({ ...withToken, postgres: { pod: readyPod() } })).toMatchObject({ kind: 'ready' });
    expect(verdictOf({ ...withToken, postgres: undefined })).toMatchObject({ kind: 'ready' });
    expect(verdictOf({ postgres: { pod: readyPod() } })).toMatchObject({ kind: 'progressing', reason: 'TokenPending' });
  });

  it('lists the token, accounts and database', () => {
    const { token, accounts, service, database, conditions } = statusOf({
      ...withToken,
      postgres: { pod: readyPod() },
    });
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

  it('marks a retired key and omits a key that was removed from the spec', () => {
    const retired = signer(
      {
        keys: [
          { name: 'default', retired: true },
          { name: 'new', succeeds: 'default' },
        ],
      },
      knownStatus,
    );
    const file = {
      ...createdToken.file,
      keys: [...createdToken.file.keys, { ...createdToken.file.keys[0]!, name: 'new' }],
    };
    const changes = { signer: retired, token: { kind: 'made', file } as const, pin: pins, postgres: undefined };
    expect(statusOf(changes).accounts?.at(-1)?.succeeds).toBe('default');
    expect(statusOf(changes).accounts?.map(({ name, retired: is }) => [name, is])).toEqual([
      ['default', true],
      ['new', undefined],
    ]);
    expect(statusOf({ ...changes, signer: known }).accounts).toHaveLength(1);
  });

  it('reports pending or failed key generation while TokenPresent stays true', () => {
    const growing = { ...withToken, signer: grown, postgres: undefined };
    expect(verdictOf(growing)).toMatchObject({ kind: 'progressing', reason: 'KeysNotInToken' });
    expect(verdictOf({ ...growing, job: job('Failed') })).toMatchObject({ kind: 'failing', reason: 'TokenJobFailed' });
    expect(statusOf({ ...growing, job: job('Failed') }).conditions).toContainEqual(
      expect.objectContaining({ type: 'TokenPresent', status: 'True' }),
    );
  });

  it('keeps the token and accounts when they are lost', () => {
    const lost = statusOf({ signer: known });
    expect(lost).toMatchObject({ token: knownStatus.token, accounts: knownStatus.accounts });
    expect(lost.conditions).toContainEqual(
      expect.objectContaining({ type: 'Stalled', status: 'True', reason: 'KeyLost' }),
    );
    expect(lost.conditions).toContainEqual(
      expect.objectContaining({ type: 'TokenPresent', status: 'False', reason: 'KeyLost' }),
    );
  });

  it('keeps the recorded token when the Secret holds a different one', () => {
    const other = { ...createdToken, file: { ...createdToken.file, serial: 'eeee' } };
    expect(statusOf({ signer: known, token: other, pin: pins }).token).toEqual(knownStatus.token);
  });
});
