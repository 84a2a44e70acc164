import { expect, it } from 'vitest';
import { restore } from './command.ts';

const FROM = '--from https://localhost/backups/nightly';

it.each([
  [FROM, /--credentials DIRECTORY.*accessKeyId/],
  [`${FROM} --role-arn arn`, /both --role-arn .*--web-identity-token-file/],
  [`${FROM} --web-identity-token-file token`, /both --role-arn .*--web-identity-token-file/],
  [`${FROM} --credentials keys --role-arn arn`, /either --credentials .*--role-arn/],
  [
    `${FROM} --role-arn arn --web-identity-token-file token --sts-endpoint http://localhost`,
    '--sts-endpoint http://localhost:',
  ],
  ['--from s3://backups/nightly', /--from .*s3:\/\/.*https:\/\/SERVER\/BUCKET\/FOLDER/],
])('restore --list %s fails with a remedy', async (args, message) => {
  await expect(restore(['--list', ...args.split(' ')])).rejects.toThrow(message);
});
