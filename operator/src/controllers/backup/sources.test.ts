import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { describe, expect, it } from 'vitest';
import { podsIn } from '../../domain/workload/networking/network-policy.ts';
import type { BackupObservation } from './observation.ts';
import { planOf } from './plan.ts';
import { backupSources, isTransitionGenesis } from './sources.ts';

const tessera = (database: object) =>
  ({
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'TesseraNode',
    metadata: { name: 't', namespace: 'demo-alpha' },
    spec: { keys: [{ name: 'main', secretRef: { name: 't-key' } }], database },
  }) as unknown as TesseraNode;
const observation = (database: object = { embedded: {} }): BackupObservation =>
  ({
    backup: {
      metadata: { name: 'b', namespace: 'demo-alpha' },
      spec: {
        consortiumRef: { name: 'demo' },
        organization: 'alpha',
        recipients: ['age1x'],
        restoreTest: true,
        retention: { count: 1 },
        destination: { volume: { claimName: 'backups' } },
      },
    },
    operator: { sidecarImage: 's' },
    nodes: [],
    tesseras: [tessera(database)],
    signers: [],
    sources: [],
    jobs: [],
  }) as unknown as BackupObservation;

describe('the sources of a backup', () => {
  it('include rotated Tessera keys once each, and the genesis of every transition', () => {
    const since = { tesseraKeys: ['t-key', 't-key-g2'], genesis: ['demo-genesis-0123456789ab'] };
    const names = backupSources(observation(), since).map(({ content, name }) => `${content} ${name}`);
    expect(names).toEqual([
      'Genesis demo-genesis',
      'Genesis demo-members',
      'Authority organization-ca',
      'TesseraKeys t-key',
      'TesseraDatabase t-database',
      'TesseraKeys t-key-g2',
      'Genesis demo-genesis-0123456789ab',
    ]);
  });

  it("include the record of a Tessera's database once it has an identity", () => {
    const tesseras = [{ ...tessera({}), status: { database: { kind: 'Postgres' as const, id: 'a' } } }];
    const sources = backupSources({ ...observation(), tesseras }, { tesseraKeys: [], genesis: [] });
    expect(sources.at(-1)).toMatchObject({
      content: 'TesseraKeys',
      kind: 'ConfigMap',
      name: 't-tesseranode-used-keys',
    });
  });

  it.each([
    ["an organization's namespace", 'demo-alpha', {}, ['demo-genesis', 'organization-ca', 't-key']],
    ['a dedicated Tessera namespace', 'demo-alpha-tessera', {}, ['t-key']],
    [
      'a namespace whose CA is an external issuer',
      'demo-alpha',
      { issuerRef: { name: 'ours' } },
      ['demo-genesis', 't-key'],
    ],
  ])('requires only the sources that can exist in %s', (_, namespace, spec, missed) => {
    const organizations = [{ name: 'alpha', hosted: true, transactionManagers: 'Namespace' }];
    const consortium = { metadata: { name: 'demo' }, spec: { organizations, ...spec } } as unknown as Consortium;
    const { backup, ...rest } = observation();
    const there = { ...backup, metadata: { ...backup.metadata, namespace } };
    const sources = backupSources({ ...rest, backup: there, consortium }, { tesseraKeys: [], genesis: [] });
    expect(sources.filter(({ optional }) => !optional).map(({ name }) => name)).toEqual(missed);
  });

  it.each([
    ['demo-genesis-0123456789ab', true],
    ['demo-genesis', false],
    ['demo-genesis-of-mine', false],
    ['demo-two-genesis-0123456789ab', false],
  ])("identify a transition's genesis by its name: %s", (name, is) => {
    expect(isTransitionGenesis('demo', name)).toBe(is);
  });

  it('include a CloudNativePG database, accessed with its own Secrets but not its CA key', () => {
    const plan = planOf(
      observation({ clusterRef: { name: 'pg', database: 'app', user: 'app' } }),
      'b-1',
      '2026-01-01T00:00:00Z',
    );
    expect(plan.config.databases).toEqual([
      {
        name: 't',
        host: 'pg-rw.demo-alpha.svc',
        port: 5432,
        database: 'app',
        user: 'app',
        caFile: '/run/backup/databases/t/ca/ca.crt',
        passwordFile: '/run/backup/databases/t/credentials/password',
      },
    ]);
    expect(plan.volumes.map(({ source }) => source.secret).filter(Boolean)).toEqual([
      { secretName: 'pg-ca', defaultMode: 0o440, items: [{ key: 'ca.crt', path: 'ca.crt' }] },
      { secretName: 'pg-app', defaultMode: 0o440 },
    ]);
    expect(JSON.stringify(plan.egress)).toContain('"cnpg.io/cluster":"pg"');
    const certificate = { secretRef: { name: 'pg-user' } };
    const mutual = planOf(
      observation({ clusterRef: { name: 'pg', database: 'app', user: 'app', certificate } }),
      'b-1',
      'now',
    );
    expect(mutual.config.databases[0]).toMatchObject({ certFile: '/run/backup/databases/t/credentials/tls.crt' });
  });

  it('include a Postgres host, with egress narrowed to the declared pod labels', () => {
    const postgres = { host: 'db.data.svc', port: 6432, name: 'd', user: 'u', certificate: {} };
    const egress = (database: object) => planOf(observation({ postgres: database }), 'b-1', 'now').egress;
    expect(egress(postgres)).toEqual([{ port: 6432, peers: [podsIn('data')] }]);
    const podLabels = { app: 'postgres' };
    expect(egress({ ...postgres, podLabels })).toEqual([{ port: 6432, peers: [podsIn('data', podLabels)] }]);
  });
});
