/** The prerequisites of docs/production.md, on a local cluster. What a kept cluster already has is reused. */

import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { waitForCrds } from '@quorum-operator/common/test/established-crds.ts';
import { clusterDirectory } from '@quorum-operator/common/test/programs/cache.ts';
import type { Cluster, ImageFile } from '@quorum-operator/common/test/programs/cluster.ts';
import { ensureSystemPrograms } from '@quorum-operator/common/test/programs/system-programs.ts';
import { localPinImages, localStatus } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { openCluster } from '@quorum-operator/tools/cluster/provider.ts';
import { applyManifests, namespace } from '@quorum-operator/tools/demo/install.ts';
import { CLIENT_NAMESPACE, CONSORTIUM, loginKey, ORGANIZATIONS } from '@quorum-operator/tools/demo/network.ts';
import type { Output } from '@quorum-operator/tools/demo/output.ts';
import { findPart, partNotice } from '@quorum-operator/tools/demo/parts.ts';
import { createIssuer } from '@quorum-operator/tools/demo/users.ts';
import { buildImages, type ImageTarget } from '@quorum-operator/tools/images/build.ts';
import { fullName, saveOfficial } from '@quorum-operator/tools/images/official.ts';
import { collectorImage } from '@quorum-operator/tools/monitoring/collector/otelcol.ts';
import { remoteHsmImage } from '../../fixtures/remote-hsm/module.ts';
import { makeRemoteTokens } from '../../fixtures/remote-hsm/tokens.ts';
import { Bucket } from './bucket.ts';
import { startSensors } from './intrusion-sensors.ts';
import { startCollectors } from './log-collector.ts';
import { DATABASE_NAMESPACE, databaseSpec, startPayloadDatabase } from './payload-database.ts';
import { KUBE_NODES, MONITORING_NAMESPACE, type OrganizationFacts, type ProductionImages } from './production.ts';
import { PROMETHEUS_KINDS } from './prometheus-crds.ts';

const TARGETS = [
  'operator',
  'signer-sidecar',
  'fixture-goquorum',
  'fixture-jdbc-driver',
  'fixture-postgres',
  'fixture-aide',
] as const satisfies readonly ImageTarget[];

/** Image references, pinned by digest. */
type Images = Readonly<Record<(typeof TARGETS)[number] | 'tessera' | 'hsm' | 'collector', string>>;

/** The credentials and settings that an organization receives. */
interface Handover extends OrganizationFacts {
  /** Holds its PINs, HSM client files, database CA, JWK Set and bucket keys, under the names that the guide uses. */
  readonly directory: string;
}

export interface Platform {
  readonly cluster: Cluster;
  readonly images: ProductionImages;
  readonly bucket: Bucket;
  readonly organizations: readonly Handover[];
}

/** Nothing of the operator is installed. `goquorumBinary` is a GoQuorum geth for Linux. */
export async function openPlatform(name: string, goquorumBinary: string, output: Output): Promise<Platform> {
  const files = await imageFiles(goquorumBinary, output);
  const all = Object.values(files);
  const cluster = await openCluster({ name, prefer: 'local', nodes: KUBE_NODES, images: all, log: output.line });
  await cluster.loadImages(all); // A reused cluster lacks images that have changed since.
  const images = await byDigest(cluster.name, files);
  await applyManifests(cluster, [...PROMETHEUS_KINDS, namespace(MONITORING_NAMESPACE), namespace(CLIENT_NAMESPACE)]);
  await waitForCrds((args) => cluster.kubectl(args));
  await startCollectors(cluster, images.collector);
  await startSensors(cluster, images['fixture-aide']);
  const databaseCa = await ensureDatabaseServer(cluster, images['fixture-postgres']);
  const bucket = await Bucket.open(cluster, CLIENT_NAMESPACE);
  const organizations: Handover[] = [];
  for (const name of ORGANIZATIONS) organizations.push(await handOver({ cluster, bucket }, name, databaseCa));
  return {
    cluster,
    bucket,
    organizations,
    images: {
      operator: images.operator,
      sidecar: images['signer-sidecar'],
      goquorum: images['fixture-goquorum'],
      tessera: images.tessera,
      driver: images['fixture-jdbc-driver'],
      hsm: images.hsm,
    },
  };
}

async function imageFiles(goquorumBinary: string, { line }: Output): Promise<Record<keyof Images, ImageFile>> {
  await ensureSystemPrograms(['podman', 'mmdebstrap'], line);
  const built = await buildImages({ targets: [...TARGETS], goquorumBinary, log: line });
  const files = built.map(({ name, image, file }) => [name, { name: image, file }] as const);
  return {
    ...(Object.fromEntries(files) as Record<(typeof TARGETS)[number], ImageFile>),
    tessera: await tesseraImage(line),
    hsm: await remoteHsmImage(),
    collector: await collectorImage(line),
  };
}

/** The official image if it can be pulled, or else the stand-in. */
async function tesseraImage(log: Output['line']): Promise<ImageFile> {
  const part = await findPart('tessera', log);
  for (const notice of partNotice('tessera', part)) log(notice);
  if (part.kind === 'official') {
    const [saved] = await saveOfficial([part.image]);
    return { name: fullName(part.image), file: saved!.file };
  }
  const [built] = await buildImages({ targets: ['fixture-tessera'], log });
  return { name: built!.image, file: built!.file };
}

/** Pins the images by digest, as if pulled from a registry. */
async function byDigest(cluster: string, files: Record<keyof Images, ImageFile>): Promise<Images> {
  const status = await localStatus(cluster);
  if (status.kind !== 'running') throw new Error(`cluster ${cluster} does not run`);
  const pinned = await localPinImages(
    status.state,
    Object.values(files).map(({ name }) => name),
  );
  return Object.fromEntries(Object.entries(files).map(([of, { name }]) => [of, pinned.get(name)!])) as Images;
}

/** One server stands in for those of all organizations, and has no database yet. Returns its CA in PEM. */
async function ensureDatabaseServer(cluster: Cluster, image: string): Promise<string> {
  const flags = ['-n', DATABASE_NAMESPACE, '--ignore-not-found'];
  if ((await cluster.kubectl(['get', 'deployments', ...flags, '-o', 'name'])).stdout === '') {
    await startPayloadDatabase(cluster, { image, beside: DATABASE_NAMESPACE });
  }
  const ca = ['configmap', databaseSpec.caConfigMapRef.name, '-o', 'jsonpath={.data.ca\\.crt}'];
  return (await cluster.kubectl(['get', ...ca, ...flags])).stdout;
}

/** Tokens are created once per cluster, because new tokens would hold other accounts. */
export async function handOver(
  { cluster, bucket }: Pick<Platform, 'cluster' | 'bucket'>,
  name: string,
  databaseCa: string,
): Promise<Handover> {
  const directory = join(clusterDirectory(cluster.name), 'handover', name);
  const write = async (file: string, content: string | Buffer) => {
    await mkdir(dirname(join(directory, file)), { recursive: true, mode: 0o700 });
    await writeFile(join(directory, file), content);
  };
  const serialsFile = join(directory, 'serials.json');
  if (!existsSync(serialsFile)) {
    const { files, pins, serials } = await makeRemoteTokens();
    for (const [file, data] of Object.entries(files)) await write(`hsm-client/${file}`, Buffer.from(data, 'base64'));
    for (const [file, pin] of Object.entries(pins)) await write(file, `${pin}\n`);
    await writeFile(serialsFile, JSON.stringify(serials));
  }
  const { issuer, jwks } = await createIssuer(CONSORTIUM, name, await loginKey(cluster, name));
  await write('jwks.json', JSON.stringify(jwks));
  await write('database-ca.crt', databaseCa);
  await bucket.copyKeysTo(join(directory, 's3-credentials'));
  return { name, directory, issuer, serials: JSON.parse(await readFile(serialsFile, 'utf8')) };
}
