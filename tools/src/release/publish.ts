import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { helmFlags, type Session, transportFlags } from './login.ts';

/**
 * Pushes one image per platform and an index of them.
 * @param reference `PREFIX/NAME:TAG` of the index
 * @param images local names of the images. Docker must push them under these names before it can index them.
 * @param scratch a directory for temporary files
 * @returns `reference@sha256:…`
 */
export async function publishIndex(
  session: Session,
  reference: string,
  images: readonly string[],
  scratch: string,
): Promise<string> {
  const publish = session.engine === 'docker' ? withDocker : withPodman;
  const digest = await publish(session, reference, images, scratch).catch((error: Error) => {
    const advice =
      'Check that the account may push there, that the repository exists and that the tag is not immutable.';
    throw new Error(`cannot push ${reference}. ${advice}\n  ${error.message}`);
  });
  if (!/^sha256:[0-9a-f]{64}$/.test(digest)) throw new Error(`${session.engine} reported no digest for ${reference}`);
  return `${reference}@${digest}`;
}

export async function publishChart(session: Session, helm: string, archive: string): Promise<void> {
  const { prefix, host } = session.registry;
  await session.run(helm, ['push', archive, `oci://${prefix}`, ...(await helmFlags(session))]).catch((error: Error) => {
    const advice = `Run helm registry login ${host}, then helm push ${archive} oci://${prefix}`;
    throw new Error(`the images are pushed, but the chart is not. ${advice}\n  ${error.message}`);
  });
}

async function withDocker({ run }: Session, reference: string, images: readonly string[]): Promise<string> {
  for (const image of images) await run('docker', ['push', '--quiet', image]);
  await run('docker', ['buildx', 'imagetools', 'create', '--tag', reference, ...images]);
  const { stdout } = await run('docker', [
    'buildx',
    'imagetools',
    'inspect',
    '--format',
    '{{json .Manifest}}',
    reference,
  ]);
  return (JSON.parse(stdout) as { digest?: string }).digest ?? '';
}

async function withPodman(session: Session, reference: string, images: readonly string[], scratch: string) {
  const manifest = (...args: string[]) => session.run('podman', ['manifest', ...args]);
  const list = `localhost/quorum-operator-release:${randomUUID()}`;
  const digestFile = join(scratch, 'digest');
  await manifest('create', list);
  try {
    for (const image of images) await manifest('add', list, `containers-storage:${image}`);
    const flags = ['--all', '--quiet', '--digestfile', digestFile, ...transportFlags(session)];
    await manifest('push', ...flags, list, `docker://${reference}`);
  } finally {
    await manifest('rm', list);
  }
  return (await readFile(digestFile, 'utf8')).trim();
}
