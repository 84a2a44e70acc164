/** Tests the bundled programs, as shipped in the image and the release, against a real S3 and STS server. */
import { randomBytes } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { programForTests } from '@quorum-operator/common/test/programs-fixture.ts';
import { ROLE_ARN, type SeaweedFs, startSeaweedFs } from '@quorum-operator/common/test/seaweedfs-fixture.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { RELEASES, useStored } from './release-fixture.ts';

const weed = await programForTests('weed');

describe.skipIf(weed === undefined)('bundled programs against a SeaweedFS bucket with a web identity', () => {
  const first = RELEASES[0]!;
  const { path, json } = useStored(first);
  let server: SeaweedFs;

  beforeAll(async () => {
    const programs = ['signer-sidecar', 'operator', 'kubectl-quorum'];
    const bundled = run(process.execPath, [join(repository, 'scripts/bundle.mjs'), '--out', path('dist'), ...programs]);
    await Promise.all([bundled, startSeaweedFs(weed!).then((started) => (server = started))]);
    copyFileSync(path('dist/kubectl-quorum/kubectl-quorum'), path('kubectl-quorum.mjs'));
    writeFileSync(path('ca.crt'), server.ca);
    writeFileSync(path('token'), `${server.token()}\n`);
    for (const name of ['proof', 'logs']) mkdirSync(path(name));
  });
  afterAll(() => server?.stop());

  const node = (...args: string[]) =>
    run(process.execPath, args, { allowFailure: true, env: { AWS_EC2_METADATA_DISABLED: 'true' } });
  const restore = (folder: string, ...args: string[]) =>
    node(
      ...[path('kubectl-quorum.mjs'), 'restore', ...args, '--from', `${server.endpoint}/backups/${folder}`],
      ...['--role-arn', ROLE_ARN, '--web-identity-token-file', path('token'), '--ca', path('ca.crt')],
    );

  function backup(step: 'write' | 'prove', bucket: string) {
    const { endpoint } = server;
    const webIdentity = { roleArn: ROLE_ARN, tokenFile: path('token'), stsEndpoint: endpoint, sessionName: 'test' };
    const config: BackupConfig = {
      name: 'nightly-20270101030000',
      time: '2027-01-01T03:00:00Z',
      backup: { namespace: 'demo-alpha', name: 'nightly' },
      consortium: 'demo',
      organization: 'alpha',
      recipients: json<{ recipients: string[] }>(`backups/${first.backup}/manifest.json`).recipients,
      restoreTest: true,
      retention: { count: 1 },
      destination: {
        kind: 's3',
        endpoint,
        bucket,
        folder: 'new',
        region: 'us-east-1',
        webIdentity,
        caFile: path('ca.crt'),
      },
      objects: [],
      resourcesFile: path('examples.json'),
      signers: [],
      databases: [],
      embedded: [],
      logsDirectory: path('logs'),
      expected: { nodeKeys: [], tesseraKeys: [], genesis: [], tokens: [] },
      spoolDirectory: path(`spool-${bucket}`),
      scratchDirectory: path('.'),
      proofDirectory: path(`proof/${bucket}`),
    };
    mkdirSync(config.proofDirectory, { recursive: true });
    writeFileSync(path('backup.json'), JSON.stringify(config));
    return node(path('dist/signer-sidecar/main.mjs'), `backup-${step}`, '--config', path('backup.json'));
  }

  test('the gateway and the operator do not contain the SDK, and no bundle has its default credential chain', () => {
    const text = (file: string) => readFileSync(path(`dist/${file}`), 'utf8');
    const files = ['signer-sidecar/main.mjs', 'operator/main.mjs', 'signer-sidecar/aws-sdk.mjs'];
    expect(files.map((file) => text(file).includes('amz-sdk-invocation-id'))).toEqual([false, false, true]);
    expect(existsSync(path('dist/operator/aws-sdk.mjs'))).toBe(false);
    for (const list of ['signer-sidecar/packages.json', 'kubectl-quorum/THIRD-PARTY-LICENSES']) {
      expect(text(list)).toContain('@aws-sdk/client-s3');
      expect(text(list)).not.toMatch(/credential-provider-(imds|env|ini|http|sso|process)/);
    }
  });

  test('the CLI assumes the role and lists the bucket', async () => {
    expect(await restore('empty', '--list')).toMatchObject({
      stdout: expect.stringContaining('contains no backups'),
      stderr: '',
    });
  });

  test('the backup program assumes the role and reports a bucket that it may not write to', async () => {
    const { code, stdout, stderr } = await backup('write', 'locked');
    expect([code, stderr]).toEqual([1, expect.stringContaining(`check the permissions of role ${ROLE_ARN}`)]);
    expect(stdout + stderr).not.toContain('eyJ');
  });

  describe.skipIf(process.env.QUORUM_NIGHTLY !== '1')('with uploads (QUORUM_NIGHTLY=1)', () => {
    const identity = () => ['--identity', path('test-only-age-identity')];

    test('a backup of several parts is written, passes its restore test and restores', async () => {
      const content = randomBytes(70 * 1024 * 1024);
      writeFileSync(path('logs/large'), content);
      for (const step of ['write', 'prove'] as const) expect(await backup(step, 'backups')).toMatchObject({ code: 0 });
      expect(await restore('new', 'last', ...identity(), '--to', path('new'))).toMatchObject({ code: 0 });
      expect(readFileSync(path('new/logs/large')).equals(content)).toBe(true);
    });

    describe.each(RELEASES)('release $name', (release) => {
      const stored = useStored(release);

      test('the released backup restores', async () => {
        const folder = `released-${release.name}`;
        for (const file of readdirSync(stored.path(`backups/${release.backup}`))) {
          const Body = readFileSync(stored.path(`backups/${release.backup}/${file}`));
          await server.admin.putObject({ Bucket: 'backups', Key: `${folder}/${release.backup}/${file}`, Body });
        }
        const { stdout, stderr } = await restore(folder, 'last', '--identity', stored.path('test-only-age-identity'));
        expect(stdout, stderr).toMatch(new RegExp(`^Backup ${release.backup} .* is intact`));
      });
    });
  });
});
