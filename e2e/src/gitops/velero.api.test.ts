/** Restores a network into new clusters, each with install.yaml, the operator's process and kube-controller-manager. */

import { type Manifest, objectPath } from '@quorum-operator/common/test/api-server/api-client.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { serviceTokenLabel, tokenLabel } from '@quorum-operator/operator/domain/gateway/token-names.ts';
import { createdToken } from '@quorum-operator/operator/test/hsm-signer/fixtures.ts';
import { ControlPlane } from '@quorum-operator/operator/test/model/control-plane.ts';
import { testConsortium, testMember } from '@quorum-operator/operator/test/workload/operator-testing.ts';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { commandsUnder } from '../docs/page.ts';
import { type Backup, backUp, restore } from './velero.ts';

const NETWORK = 'ledger';
const namespace = `${NETWORK}-alpha`;
const PODS = ['alpha-validator-0', 'box-0', 'member-0', 'treasury-postgres-0'];
const EXCLUDED = /--exclude-resources (\S+)/.exec(commandsUnder('RESTORE.md', 'Restore with Velero'))![1]!.split(',');

let plane: ControlPlane;
let backup: Backup;

const names = (objects: readonly Manifest[] = []): string[] => objects.map(({ metadata }) => metadata.name);
const named = (objects: readonly Manifest[] | undefined, name: string): Manifest =>
  objects?.find(({ metadata }) => metadata.name === name);
const resources = (all: Backup): Manifest[] => [...all.hsmsigners!, ...all.quorumnodes!, ...all.tesseranodes!];
const stalled = (all: Backup): string[] =>
  names(
    resources(all).filter(({ status }) =>
      status?.conditions?.some(({ type, reason }: Manifest) => type === 'Stalled' && reason === 'VolumeNotRestored'),
    ),
  );
const identities = (all: Backup): unknown[] => [
  all.consortiums![0].status?.genesis?.sha256,
  ...resources(all).map(({ status }) => status?.address ?? status?.publicKeys ?? status?.accounts?.[0]?.address),
];
const keys = ({ secrets }: Backup): unknown[] =>
  secrets!.filter(({ metadata }) => /(key|-pin|-token|-database|-ca)$/.test(metadata.name)).map(({ data }) => data);

function until(check: (all: Backup) => void): Promise<Backup> {
  const read = async (): Promise<Backup> => {
    const all = await backUp(plane.api, NETWORK);
    check(all);
    return all;
  };
  return vi.waitFor(read, { timeout: 90_000, interval: 500 });
}

async function send(method: string, path: string, body?: object): Promise<Manifest> {
  const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const { status, text } = await plane.api.request(method, path, { body, contentType });
  expect(status, text).toBeLessThan(300);
  return JSON.parse(text);
}

async function newCluster(): Promise<void> {
  await plane?.stop();
  plane = new ControlPlane(repository, ['persistentvolume-binder']);
  await plane.start();
}

/** Stands in for a storage driver. Kubernetes binds the volumes. */
async function provision(): Promise<void> {
  for (const { metadata, spec } of (await backUp(plane.api, NETWORK)).persistentvolumeclaims!) {
    const { name, uid } = metadata;
    const { accessModes, resources, selector, volumeName = `pvc-${uid}` } = spec;
    await send('POST', '/api/v1/persistentvolumes', {
      metadata: { name: volumeName, labels: selector?.matchLabels },
      spec: {
        accessModes,
        capacity: resources.requests,
        claimRef: { name, namespace, uid },
        csi: { driver: 'test.local', volumeHandle: uid },
      },
    });
  }
  await until((all) => expect(all.persistentvolumeclaims!.map(({ status }) => status.phase)).not.toContain('Pending'));
}

/** Stands in for the token Job. */
async function createSigner(name: string, spec: object): Promise<void> {
  const signer = JSON.parse((await plane.api.create(testMember(NETWORK, 'HsmSigner', name, spec))).text);
  const { secrets, jobs } = await until((all) => expect(names(all.jobs)).toContain(`${name}-token`));
  const service = { ...createdToken.file.service, label: serviceTokenLabel(signer) };
  const stringData = {
    'token.json': JSON.stringify({ ...createdToken.file, label: tokenLabel(signer), service }),
    'token.tar.gz': 'tokens',
  };
  await send('PATCH', objectPath(named(secrets, `${name}-token`)), { stringData });
  await until((all) => expect(named(all.hsmsigners, name).status.token).toBeDefined());
  await plane.api.request('DELETE', objectPath(named(jobs, `${name}-token`)));
}

async function expectSameNetwork(): Promise<void> {
  await until((all) => {
    expect(names(all.pods)).toEqual(PODS);
    expect(stalled(all)).toEqual([]);
    expect(identities(all)).toEqual(identities(backup));
    expect(keys(all)).toEqual(keys(backup));
    expect(names(all.deployments)).toEqual(['treasury']);
    expect(names(all.networkpolicies)).toEqual(
      expect.arrayContaining(['default-deny', 'alpha-validator', 'box', 'member']),
    );
    // Peers and gateways must learn the new cluster's Service addresses and operator CA.
    expect(JSON.stringify(named(all.configmaps, `${NETWORK}-members`).data)).toContain(
      `@${named(all.services, 'alpha-validator-p2p').spec.clusterIP}:`,
    );
    expect(named(all.configmaps, 'operator-ca').data).not.toEqual(named(backup.configmaps, 'operator-ca').data);
    const conditions = [...all.consortiums!, ...resources(all)].flatMap(({ status }) => status.conditions);
    expect(conditions.filter(({ type }) => type === 'Applied' || type === 'Stalled')).toEqual([]);
  });
}

async function expectNothingStarted(): Promise<Backup> {
  const everyResource = ['embedded', 'treasury', 'alpha-validator', 'member', 'box'];
  const all = await until((now) => expect(stalled(now)).toEqual(everyResource));
  expect(names([...all.pods!, ...all.statefulsets!, ...all.deployments!])).toEqual([]);
  expect(keys(all)).toEqual(keys(backup));
  return all;
}

describe.runIf(process.env.QUORUM_NIGHTLY === '1')('a Velero restore (QUORUM_NIGHTLY=1)', { timeout: 600_000 }, () => {
  beforeAll(async () => {
    await newCluster();
    await plane.api.create(testConsortium(NETWORK));
    await until((all) => expect(names(all.configmaps)).toContain(`${NETWORK}-genesis`));
    await createSigner('treasury', { placement: 'Deployment', database: { provision: {} } });
    await createSigner('embedded', {});
    const tessera = {
      keys: [{ name: 'default', secretRef: { name: 'box-key', generate: true } }],
      database: { embedded: {} },
    };
    await plane.api.create(testMember(NETWORK, 'TesseraNode', 'box', tessera));
    await plane.api.create(testMember(NETWORK, 'QuorumNode', 'alpha-validator', { role: 'Validator' }));
    await plane.api.create(
      testMember(NETWORK, 'QuorumNode', 'member', { role: 'Member', signerRef: { name: 'embedded' } }),
    );
    await until((all) => expect(names(all.pods)).toEqual(PODS));
    await provision();
    backup = await until((all) => {
      expect(identities(all)).not.toContain(undefined);
      expect(names(all.deployments)).toEqual(['treasury']);
    });
    expect(backup.persistentvolumeclaims).toHaveLength(5);
  }, 600_000);
  afterAll(() => plane?.stop());

  test.for(['dataMover', 'nativeSnapshot'] as const)(
    'with %s, as documented, has no refusal and starts the same network',
    async (method) => {
      await newCluster();
      await plane.stopOperator();
      expect(await restore(plane.api, backup, method, EXCLUDED)).toEqual([]);
      await provision();
      const validator = objectPath(named(backup.quorumnodes, 'alpha-validator'));
      await send('PATCH', validator, { spec: { suspend: true } });
      await plane.restartOperator();
      await until((all) => expect(names(all.pods)).toEqual(PODS.slice(1)));
      await send('PATCH', validator, { spec: { suspend: null } });
      await expectSameNetwork();
    },
  );

  test('of a file-system backup starts nothing, until the claims are restored from snapshots', async () => {
    await newCluster();
    expect(await restore(plane.api, backup, 'fileSystem')).toEqual(
      expect.arrayContaining(['pods', 'deployments', 'networkpolicies', 'statefulsets']),
    );
    await provision();
    const { persistentvolumeclaims } = await expectNothingStarted();

    await plane.stopOperator();
    for (const claim of persistentvolumeclaims!) {
      await send('PATCH', objectPath(claim), {
        metadata: { annotations: { 'quorum-operator.io/confirm-deletion': claim.metadata.name } },
      });
      await send('DELETE', objectPath(claim));
    }
    await until((all) => expect(all.persistentvolumeclaims).toEqual([]));
    expect(await restore(plane.api, backup, 'csiSnapshot', EXCLUDED)).toEqual([]);
    await plane.restartOperator();
    await expectSameNetwork();
  });

  test('without claims starts nothing, until the user accepts that', async () => {
    await newCluster();
    await restore(plane.api, backup, 'csiSnapshot', [...EXCLUDED, 'persistentvolumeclaims']);
    const all = await expectNothingStarted();
    expect(all.persistentvolumeclaims).toEqual([]);
    for (const resource of resources(all))
      await send('PATCH', objectPath(resource), { metadata: { labels: { 'velero.io/restore-name': null } } });
    await expectSameNetwork();
  });
});
