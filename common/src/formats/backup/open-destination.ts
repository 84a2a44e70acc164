import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupConfig } from '../../contracts/backup-config.ts';
import type { Destination } from './destination.ts';
import { S3Destination } from './s3.ts';
import { VolumeDestination } from './volume.ts';

/** @throws Error when the credentials or the authority cannot be read */
export function openDestination(config: BackupConfig['destination']): Destination {
  if (config.kind === 'volume') return new VolumeDestination(config.directory, `claim ${config.claim}`);
  const { credentialsDirectory, caFile, ...rest } = config;
  const read = (name: string) => readFileSync(join(credentialsDirectory, name), 'utf8').trim();
  const token = existsSync(join(credentialsDirectory, 'sessionToken')) ? { sessionToken: read('sessionToken') } : {};
  return new S3Destination({
    ...rest,
    credentials: { accessKeyId: read('accessKeyId'), secretAccessKey: read('secretAccessKey'), ...token },
    ...(caFile === undefined ? {} : { ca: readFileSync(caFile, 'utf8') }),
  });
}
