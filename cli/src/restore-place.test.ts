import { expect, it } from 'vitest';
import { restore } from './restore.ts';

const FROM = '--from https://localhost/backups/nightly';

it.each([
  [FROM, 'credentials are missing. Pass --credentials DIRECTORY'],
  [`${FROM} --role-arn arn`, 'needs both --role-arn and --web-identity-token-file'],
  [`${FROM} --web-identity-token-file token`, 'needs both'],
  [`${FROM} --credentials keys --role-arn arn`, 'either --credentials or --role-arn'],
  [`${FROM} --role-arn arn --web-identity-token-file token --sts-endpoint http://localhost`, 'expected https://HOST'],
  ['--from s3://backups/nightly', 'Use https://SERVER/BUCKET/FOLDER'],
])('restore --list %s says what to write', async (args, message) => {
  await expect(restore(['--list', ...args.split(' ')])).rejects.toThrow(message);
});
