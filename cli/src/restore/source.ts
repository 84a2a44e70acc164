import { existsSync } from 'node:fs';
import { defaultStsEndpoint } from '@quorum-operator/common/contracts/backup-config.ts';
import type { Destination } from '@quorum-operator/common/formats/backup/destination.ts';
import { openDestination } from '@quorum-operator/common/formats/backup/open-destination.ts';
import { VolumeDestination } from '@quorum-operator/common/formats/backup/volume.ts';
import { environmentTunnel } from '../base/outbound.ts';

export const bucketOptions = {
  '--credentials <DIRECTORY>':
    'For S3: directory with the files accessKeyId, secretAccessKey and optionally sessionToken, as in the Secret',
  '--role-arn <ARN>': 'For S3: role to assume instead of using --credentials',
  '--web-identity-token-file <FILE>':
    'For S3: OIDC token that the role trusts, such as the output of kubectl create token',
  '--sts-endpoint <URL>':
    'For S3: STS endpoint for --role-arn. Default: the regional AWS STS endpoint for Amazon S3, otherwise SERVER',
  '--region <NAME>': ['For S3: region of the bucket', 'us-east-1'],
  '--virtual-hosted': 'For S3: use virtual-hosted URLs (https://BUCKET.SERVER)',
  '--ca <FILE>': 'For S3: PEM file with the CA certificates of the S3 and STS servers',
} as const;

interface Options {
  readonly from: string;
  readonly credentials?: string | undefined;
  readonly 'role-arn'?: string | undefined;
  readonly 'web-identity-token-file'?: string | undefined;
  readonly 'sts-endpoint'?: string | undefined;
  readonly region: string;
  readonly 'virtual-hosted'?: boolean | undefined;
  readonly ca?: string | undefined;
}

export function openBackupSource(options: Options): Destination {
  const { from, region } = options;
  if (from.startsWith('s3://'))
    throw new Error(
      '--from does not accept s3:// URLs. Use https://SERVER/BUCKET/FOLDER. For Amazon S3, SERVER is s3.REGION.amazonaws.com',
    );
  if (!/^https?:/.test(from)) {
    if (!existsSync(from)) throw new Error(`directory ${from} does not exist`);
    return new VolumeDestination(from, `directory ${from}`);
  }
  const url = new URL(from);
  const [bucket, ...folder] = url.pathname.split('/').filter((part) => part !== '');
  if (bucket === undefined || folder.length === 0) throw new Error('--from: expected https://SERVER/BUCKET/FOLDER');
  return openDestination(
    {
      kind: 's3',
      endpoint: url.origin,
      bucket,
      folder: decodeURIComponent(folder.join('/')),
      region,
      virtualHosted: options['virtual-hosted'],
      caFile: options.ca,
      ...credentialsOf(options),
    },
    environmentTunnel,
  );
}

function credentialsOf(options: Options) {
  const { credentials, 'role-arn': roleArn, 'web-identity-token-file': tokenFile, 'sts-endpoint': sts } = options;
  if ((roleArn ?? tokenFile ?? sts) === undefined) {
    if (credentials !== undefined) return { credentialsDirectory: credentials };
    throw new Error(
      'S3 credentials are missing. Pass --credentials DIRECTORY with the files accessKeyId and secretAccessKey, or --role-arn with --web-identity-token-file. AWS environment variables and profiles are not read',
    );
  }
  if (credentials !== undefined) throw new Error('use either --credentials or --role-arn with its options');
  if (roleArn === undefined || tokenFile === undefined)
    throw new Error('a web identity needs both --role-arn and --web-identity-token-file');
  if (sts !== undefined && URL.parse(sts)?.protocol !== 'https:')
    throw new Error(`--sts-endpoint ${sts}: expected https://HOST[:PORT]`);
  const stsEndpoint = sts ?? defaultStsEndpoint(options.from, options.region);
  return { webIdentity: { roleArn, tokenFile, stsEndpoint, sessionName: 'kubectl-quorum' } };
}
