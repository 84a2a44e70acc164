/**
 * The cluster of the scenario in Production: as many machines as its network asks for, everything by digest, and the network on it. What a cluster that was
 * kept has already is taken as it is.
 */

import { REQUEST_ANNOTATION } from '@quorum-operator/common/api/backup.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import type { Cluster, ImageFile } from '@quorum-operator/common/test/programs/cluster.ts';
import { ensureSystemPrograms } from '@quorum-operator/common/test/programs/system-programs.ts';
import { localPinImages, localStatus } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { REGION } from '@quorum-operator/tools/cluster/local/layout.ts';
import { openCluster } from '@quorum-operator/tools/cluster/provider.ts';
import { applyManifests, installChart, namespace } from '@quorum-operator/tools/demo/install.ts';
import {
  applyLogins,
  CONSORTIUM,
  ORGANIZATIONS,
  organizationCa,
  organizationNamespace,
  waitReady,
} from '@quorum-operator/tools/demo/network.ts';
import type { Output } from '@quorum-operator/tools/demo/output.ts';
import { buildImages, type ImageTarget } from '@quorum-operator/tools/images/build.ts';
import { collectorImage } from '@quorum-operator/tools/monitoring/collector/otelcol.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { remoteHsmImage } from '../../fixtures/remote-hsm/module.ts';
import { makeRemoteTokens } from '../../fixtures/remote-hsm/tokens.ts';
import { SENSOR_VALUES, startSensors } from './intrusion-sensors.ts';
import { COLLECTOR_VALUES, startCollectors } from './log-collector.ts';
import { addDatabase, DATABASE_NAMESPACE, startPayloadDatabase } from './payload-database.ts';
import { consortium, HSM_SECRETS, MACHINES, type TokenSerials, workloads } from './production.ts';
import { RULES_KIND } from './rules-kind.ts';

const TARGETS = [
  'operator',
  'signer-sidecar',
  'fixture-goquorum',
  'fixture-tessera',
  'fixture-jdbc-driver',
  'fixture-postgres',
  'fixture-aide',
] as const satisfies readonly ImageTarget[];

/** Names of images by digest. */
type Images = Readonly<Record<(typeof TARGETS)[number] | 'hsm' | 'collector', string>>;

/**
 * Opens the cluster and brings the network up.
 * @param goquorumBinary a GoQuorum geth for linux
 * @throws Error when something of it is not Ready after ten minutes, saying what and why
 */
export async function openProduction(name: string, goquorumBinary: string, output: Output): Promise<Cluster> {
  const files = await imageFiles(goquorumBinary, output);
  const all = Object.values(files);
  const cluster = await openCluster({ name, prefer: 'local', nodes: MACHINES, images: all, log: output.line });
  await cluster.loadImages(all); // one that was kept lacks what changed since
  const images = await byDigest(cluster.name, files);
  await applyManifests(cluster, [RULES_KIND]);
  await cluster.kubectl(['wait', 'crd', RULES_KIND.metadata.name, '--for=condition=Established', '--timeout=60s']);
  await startCollectors(cluster, images.collector);
  await startSensors(cluster, images['fixture-aide']);
  await installChart(cluster, operatorValues(images));
  output.line('the operator is ready');
  await startNetwork(cluster, images);
  await waitReady(cluster, output, 600);
  // A schedule waits for its hour; by now there is something to back up.
  const request = `${REQUEST_ANNOTATION}=${new Date().toISOString()}`;
  await cluster.kubectl(['annotate', 'quorumbackups', '--all', '--all-namespaces', '--overwrite', request]);
  return cluster;
}

async function imageFiles(goquorumBinary: string, { line }: Output): Promise<Record<keyof Images, ImageFile>> {
  await ensureSystemPrograms(['podman', 'mmdebstrap'], line);
  const built = await buildImages({ targets: [...TARGETS], goquorumBinary, log: line });
  const files = built.map(({ name, image, file }) => [name, { name: image, file }] as const);
  return {
    ...(Object.fromEntries(files) as Record<(typeof TARGETS)[number], ImageFile>),
    hsm: await remoteHsmImage(),
    collector: await collectorImage(line),
  };
}

/** Names the images as a registry would. */
async function byDigest(cluster: string, files: Record<keyof Images, ImageFile>): Promise<Images> {
  const status = await localStatus(cluster);
  if (status.kind !== 'running') throw new Error(`cluster ${cluster} does not run`);
  const pinned = await localPinImages(
    status.state,
    Object.values(files).map(({ name }) => name),
  );
  return Object.fromEntries(Object.entries(files).map(([of, { name }]) => [of, pinned.get(name)!])) as Images;
}

/** One operator, since two cores have enough to do; the alert rules of the chart, as for a Prometheus. */
function operatorValues(images: Images): string[] {
  const values = {
    'images.operator': images.operator,
    'images.sidecar': images['signer-sidecar'],
    replicas: 1,
    'monitoring.namespace': 'monitoring',
    'monitoring.monitors.enabled': false,
    ...COLLECTOR_VALUES,
    ...SENSOR_VALUES,
  };
  return Object.entries(values).flatMap(([key, value]) => ['--set', `${key}=${value}`]);
}

async function startNetwork(cluster: Cluster, images: Images): Promise<void> {
  await applyManifests(cluster, [
    ...ORGANIZATIONS.map((name) =>
      namespace(organizationNamespace(name), { [labels.consortium]: CONSORTIUM, [labels.organization]: name }),
    ),
    consortium(REGION),
  ]);
  await applyLogins(cluster);
  const serials = new Map<string, TokenSerials>();
  for (const name of ORGANIZATIONS) serials.set(name, await ensureTokens(cluster, organizationNamespace(name)));
  await ensureDatabases(cluster, images['fixture-postgres']);
  const network = {
    images: {
      quorum: images['fixture-goquorum'],
      tessera: images['fixture-tessera'],
      driver: images['fixture-jdbc-driver'],
      hsm: images.hsm,
    },
    serials,
    recipient: await identityToRecipient(await generateX25519Identity()),
  };
  await applyManifests(cluster, workloads(network));
}

/** Tokens and PINs of an organization's HSM, made once: others would be other accounts. */
async function ensureTokens(cluster: Cluster, place: string): Promise<TokenSerials> {
  const get = ['get', 'secret', HSM_SECRETS.tokens, '-n', place, '--ignore-not-found'];
  const { stdout } = await cluster.kubectl([...get, '-o', 'jsonpath={.metadata.annotations}']);
  if (stdout !== '') return JSON.parse(stdout) as TokenSerials;
  const { files, pins, serials } = await makeRemoteTokens();
  const secret = (metadata: { name: string; annotations?: TokenSerials }, content: object) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { ...metadata, namespace: place },
    ...content,
  });
  await applyManifests(cluster, [secret({ name: HSM_SECRETS.pins }, { stringData: pins })]);
  await applyManifests(cluster, [secret({ name: HSM_SECRETS.tokens, annotations: serials }, { data: files })]);
  return serials;
}

/** The server, with a certificate that is made once, and a database for each organization's signer. */
async function ensureDatabases(cluster: Cluster, image: string): Promise<void> {
  const get = ['get', 'deployments', '-n', DATABASE_NAMESPACE, '--ignore-not-found', '-o', 'name'];
  if ((await cluster.kubectl(get)).stdout === '') {
    const wait = ['wait', 'configmap/organization-ca', '--for=create', '--timeout=120s', '-n'];
    for (const name of ORGANIZATIONS) {
      await cluster.kubectl([...wait, organizationNamespace(name)], { timeoutMs: 150_000 });
    }
    const authorities = await Promise.all(ORGANIZATIONS.map((name) => organizationCa(cluster, name)));
    const beside = ORGANIZATIONS.map(organizationNamespace);
    await startPayloadDatabase(cluster, { image, clients: authorities.join('\n'), beside });
  }
  for (const name of ORGANIZATIONS) await addDatabase(cluster, name);
}
