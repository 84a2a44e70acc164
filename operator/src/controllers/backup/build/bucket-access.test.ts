import { type QuorumBackup, quorumBackupSpec } from '@quorum-operator/common/api/backup.ts';
import { destinationSchema } from '@quorum-operator/common/contracts/backup-config.ts';
import { expect, it } from 'vitest';
import { destinationOf } from '../../../domain/backup/destination.ts';
import { destinationCheckJob } from '../../../domain/backup/destination-check-job.ts';
import { parentOf } from '../../../domain/backup/parent.ts';
import { addressRange, podsIn } from '../../../domain/workload/networking/network-policy.ts';
import type { BackupObservation } from '../observation.ts';
import { planOf } from '../plan.ts';
import { backupJob } from './job.ts';

const roleArn = 'arn:aws:iam::111122223333:role/quorum-backup';
const ANYWHERE = [addressRange('0.0.0.0/0'), addressRange('::/0')];

const backupTo = (s3: object) =>
  ({
    apiVersion: 'quorum-operator.io/v1alpha1',
    kind: 'QuorumBackup',
    metadata: { name: 'nightly', namespace: 'demo-alpha', uid: 'u' },
    spec: quorumBackupSpec.parse({
      consortiumRef: { name: 'demo' },
      organization: 'alpha',
      environment: 'Development',
      recipients: ['age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'],
      destination: { s3: { endpoint: 'https://s3.example', bucket: 'backups', ...s3 } },
    }),
  }) as QuorumBackup;

it('access keys produce a configuration that names their files, and no ServiceAccount', () => {
  const { config, serviceAccountName } = destinationOf(backupTo({ credentialsSecretRef: { name: 'keys' } }));
  expect(serviceAccountName).toBeUndefined();
  expect(config).toStrictEqual({
    kind: 's3',
    endpoint: 'https://s3.example',
    bucket: 'backups',
    folder: 'demo/alpha/nightly',
    region: 'us-east-1',
    credentialsDirectory: '/run/backup/credentials',
  });
});

it.each([
  ['https://s3.eu-west-1.amazonaws.com', 'eu-west-1', 'https://sts.eu-west-1.amazonaws.com'],
  ['https://bucket.vpce-1a.s3.us-east-2.vpce.amazonaws.com/', 'us-east-2', 'https://sts.us-east-2.amazonaws.com'],
  ['https://s3.cn-north-1.amazonaws.com.cn', 'cn-north-1', 'https://sts.cn-north-1.amazonaws.com.cn'],
  ['https://minio.example:9000/', 'us-east-1', 'https://minio.example:9000'],
  ['https://s3.amazonaws.com.example', 'us-east-1', 'https://s3.amazonaws.com.example'],
])('the STS endpoint of %s in %s defaults to %s', (endpoint, region, stsEndpoint) => {
  const { config, egress } = destinationOf(backupTo({ endpoint, region, webIdentity: { roleArn } }));
  expect(destinationSchema.parse(config)).toMatchObject({ webIdentity: { roleArn, stsEndpoint } });
  expect(egress).toEqual([{ port: Number(new URL(endpoint).port || 443), peers: ANYWHERE }]);
});

it('egress is allowed to an STS endpoint at another address', () => {
  const webIdentity = { roleArn, stsEndpoint: 'https://sts.identity.svc:4223' };
  expect(destinationOf(backupTo({ endpoint: 'https://10.0.0.7', webIdentity })).egress).toEqual([
    { port: 443, peers: [addressRange('10.0.0.7/32')] },
    { port: 4223, peers: [podsIn('identity')] },
  ]);
});

it("virtual-hosted addressing is passed to the Job's configuration", () => {
  const { config } = destinationOf(backupTo({ addressing: 'VirtualHosted', webIdentity: { roleArn } }));
  expect(destinationSchema.parse(config)).toMatchObject({ virtualHosted: true });
});

it('only containers that access the bucket mount the token, not geth or H2', () => {
  const backup = backupTo({ webIdentity: { roleArn, audience: 'storage' } });
  const none = { nodes: [], tesseras: [], signers: [], sources: [], jobs: [] };
  const plan = planOf({ backup, operator: { sidecarImage: 's' }, ...none } as unknown as BackupObservation, 'b', 't');
  const job = backupJob(parentOf(backup), {
    ...plan,
    config: { ...plan.config, chain: { directory: '/c', node: 'member', block: 1, trialDirectory: '/t' } },
    chain: { claimName: 'data', image: 'geth' } as NonNullable<typeof plan.chain>,
    embedded: [{ tessera: 'tessera', image: 'tessera' }],
  });
  const mounting = [job, destinationCheckJob(backup, 'look', 's', '')].flatMap(({ spec: { template } }) => {
    const { serviceAccountName, volumes, initContainers = [], containers } = template.spec;
    expect(serviceAccountName).toBe('nightly.backup-token');
    expect(JSON.stringify(volumes)).toContain('"audience":"storage"');
    return [...initContainers, ...containers]
      .filter(({ volumeMounts }) => volumeMounts!.some(({ name }) => name === 'credentials'))
      .map(({ name }) => name);
  });
  expect(mounting).toEqual(['write', 'unpack', 'prove', 'look']);
});
