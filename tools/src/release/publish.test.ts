import { expect, test } from 'vitest';
import type { Session } from './login.ts';
import { publishIndex } from './publish.ts';

const TAGGED = 'r.example/q/cli:1.0.0';
const IMAGES = [`${TAGGED}-amd64`, `${TAGGED}-arm64`];
const digest = `sha256:${'a'.repeat(64)}`;

/** Publishes with a fake Docker. release.integration.test.ts runs the real podman. */
function publish(run: Session['run']): Promise<string> {
  const registry = { prefix: 'r.example/q', host: 'r.example', plainHttp: false };
  return publishIndex({ engine: 'docker', registry, run }, TAGGED, IMAGES, '');
}

test('Docker pushes each platform, then an index, whose digest is the reference', async () => {
  const commands: string[] = [];
  const reference = await publish(async (_, args) => {
    commands.push(args.join(' '));
    return { code: 0, stdout: JSON.stringify({ digest, manifests: [{ digest: 'sha256:other' }] }), stderr: '' };
  });
  expect(reference).toBe(`${TAGGED}@${digest}`);
  expect(commands).toEqual([
    ...IMAGES.map((image) => `push --quiet ${image}`),
    `buildx imagetools create --tag ${TAGGED} ${IMAGES.join(' ')}`,
    `buildx imagetools inspect --format {{json .Manifest}} ${TAGGED}`,
  ]);
});

test('a refused push names the image and the likely causes', async () => {
  await expect(publish(() => Promise.reject(new Error('denied')))).rejects.toThrow(
    /r\.example\/q\/cli:1\.0\.0.*may push.*denied/s,
  );
});
