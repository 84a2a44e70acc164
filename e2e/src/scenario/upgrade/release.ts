/** The release from which a running network is upgraded. */
import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import {
  applyManifests,
  type Images,
  imageOf,
  imageOfPart,
  namespace,
  OPERATOR_NAMESPACE,
  REPOSITORY,
} from '@quorum-operator/tools/demo/install.ts';
import type { Parts } from '@quorum-operator/tools/demo/parts.ts';
import type { BuiltImage } from '@quorum-operator/tools/images/build.ts';
import { runInPreviousRelease } from '@quorum-operator/tools/release/checkout.ts';

export interface Release {
  readonly chart: string;
  /** The release's examples/consortium.yaml. */
  readonly example: string;
  /** The main file of the release's `kubectl quorum`. */
  readonly plugin: string;
  readonly operator: BuiltImage;
  readonly sidecar: BuiltImage;
}

/** Builds the released images with the release's own scripts. */
export async function buildRelease(): Promise<Release> {
  const build = [join('tools', 'src', 'images', 'main.ts'), 'operator', 'signer-sidecar'];
  const { checkout, stdout } = await runInPreviousRelease(REPOSITORY, build);
  const built = (name: BuiltImage['name']): BuiltImage => {
    const [, image, file] = new RegExp(`^(\\S+/${name}:\\S+) (.+)$`, 'm').exec(stdout) ?? [];
    if (!image || !file) throw new Error(`the release's build reported no image ${name}:\n${stdout}`);
    return { name, image, file };
  };
  return {
    chart: join(checkout, 'charts', 'quorum-operator'),
    example: join(checkout, 'examples', 'consortium.yaml'),
    plugin: join(checkout, 'cli', 'src', 'main.ts'),
    operator: built('operator'),
    sidecar: built('signer-sidecar'),
  };
}

/** Installs the release's chart, operator and sidecar. The other images are those of `images` and `parts`. */
export async function installRelease(cluster: Cluster, release: Release, images: Images, parts: Parts): Promise<void> {
  await cluster.loadImages([release.operator, release.sidecar].map(({ image, file }) => ({ name: image, file })));
  const values = {
    operator: release.operator.image,
    sidecar: release.sidecar.image,
    softhsm: imageOf(images, 'softhsm'),
    quorum: imageOfPart(images, parts, 'quorum'),
    tessera: imageOfPart(images, parts, 'tessera'),
    postgres: imageOfPart(images, parts, 'postgres'),
  };
  await applyManifests(cluster, [namespace(OPERATOR_NAMESPACE)]);
  await cluster.helm([
    ...['install', 'quorum-operator', release.chart, '-n', OPERATOR_NAMESPACE, '--wait', '--timeout', '3m'],
    ...Object.entries(values).flatMap(([name, image]) => ['--set-string', `images.${name}=${image}`]),
  ]);
}
