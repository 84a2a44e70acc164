import { join } from 'node:path';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { repository } from '@quorum-operator/common/test/programs/repository.ts';
import { ensureSystemPrograms } from '@quorum-operator/common/test/programs/system-programs.ts';
import { type BuiltImage, buildImages, type ImageTarget } from '../images/build.ts';
import { findEngine } from '../images/engine.ts';
import { pushImages } from '../images/push.ts';
import type { Output } from './output.ts';
import { type Parts, saveOfficial } from './parts.ts';

export const REPOSITORY = repository;
export const OPERATOR_NAMESPACE = 'quorum-system';
export const EXAMPLE = join(REPOSITORY, 'examples', 'consortium.yaml');

const chart = join(REPOSITORY, 'charts', 'quorum-operator');

export type Images = ReadonlyMap<ImageTarget, BuiltImage>;

/**
 * Builds the images that a network needs, or finds them in the cache, and gets them into the cluster: from files, or by way
 * of a registry that it pulls from.
 */
export async function loadNetworkImages(
  cluster: Cluster,
  parts: Parts,
  output: Output,
  registry?: string,
): Promise<Images> {
  const targets: ImageTarget[] = ['operator', 'signer-sidecar', 'fixture-postgres', 'softhsm', 'fixture-client'];
  if (parts.goquorumBinary !== undefined) targets.push('fixture-goquorum');
  else if (parts.official.quorum === undefined) targets.push('fixture-quorum');
  if (parts.official.tessera === undefined) targets.push('fixture-tessera');
  // Without Docker, podman builds on base images made by mmdebstrap.
  const engine = await findEngine().catch(() => undefined);
  if (engine?.name !== 'docker') await ensureSystemPrograms(['podman', 'mmdebstrap'], output.line);
  const architecture = cluster.kind === 'given' ? await architectureOf(cluster) : undefined;
  const built = await buildImages({ targets, goquorumBinary: parts.goquorumBinary, architecture, log: output.line });
  if (registry !== undefined) return byTarget(await pushImages(built, registry, output.line));
  const files = [...built.map(({ image, file }) => ({ name: image, file })), ...(await saveOfficial(parts))];
  await cluster.loadImages(files);
  output.line(`loaded ${files.length} images into the cluster`);
  return byTarget(built);
}

/** That of the Kubernetes nodes, which may differ from the workstation's; undefined if they have several. */
async function architectureOf(cluster: Cluster): Promise<string | undefined> {
  const query = ['get', 'nodes', '--output=jsonpath={.items[*].status.nodeInfo.architecture}'];
  const found = new Set((await cluster.kubectl(query)).stdout.match(/\S+/g));
  return found.size === 1 ? [...found][0] : undefined;
}

function byTarget(built: readonly BuiltImage[]): Images {
  return new Map(built.map((image) => [image.name, image]));
}

export function imageOf(images: Images, target: ImageTarget): string {
  const built = images.get(target);
  if (built === undefined) throw new Error(`image ${target} was not built in this run`);
  return built.image;
}

/** Installs or upgrades the chart and waits until the operator is ready. */
export async function installOperator(cluster: Cluster, images: Images, parts: Parts): Promise<void> {
  const quorum = parts.goquorumBinary === undefined ? 'fixture-quorum' : 'fixture-goquorum';
  const settings = {
    'images.operator': imageOf(images, 'operator'),
    'images.sidecar': imageOf(images, 'signer-sidecar'),
    'images.quorum': parts.official.quorum ?? imageOf(images, quorum),
    'images.tessera': parts.official.tessera ?? imageOf(images, 'fixture-tessera'),
    'images.softhsm': imageOf(images, 'softhsm'),
    'images.postgres': imageOf(images, 'fixture-postgres'),
  };
  await installChart(
    cluster,
    Object.entries(settings).flatMap(([key, value]) => ['--set-string', `${key}=${value}`]),
  );
}

/** Installs or upgrades the chart with these arguments of Helm, and waits until the operator is ready. */
export async function installChart(cluster: Cluster, values: readonly string[]): Promise<void> {
  await applyManifests(cluster, [namespace(OPERATOR_NAMESPACE)]);
  await cluster.helm([
    'upgrade',
    '--install',
    'quorum-operator',
    chart,
    '--namespace',
    OPERATOR_NAMESPACE,
    '--wait',
    '--timeout',
    '3m',
    ...values,
  ]);
}

/** A Namespace under Pod Security `restricted`. */
export function namespace(name: string, labels: Record<string, string> = {}): object {
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name, labels: { 'pod-security.kubernetes.io/enforce': 'restricted', ...labels } },
  };
}

/** Server-side apply of manifests made here; JSON is YAML. */
export async function applyManifests(cluster: Cluster, manifests: object[], as: readonly string[] = []): Promise<void> {
  const list = { apiVersion: 'v1', kind: 'List', items: manifests };
  await cluster.kubectl(['apply', '--server-side', '--force-conflicts', '--field-manager=demo', ...as, '-f', '-'], {
    input: JSON.stringify(list),
  });
}
