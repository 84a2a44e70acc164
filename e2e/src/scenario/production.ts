/** The network of examples/production as the Production scenario runs it, and the values that the scenario fills in. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { REGION } from '@quorum-operator/tools/cluster/local/layout.ts';
import { CLIENT_NAMESPACE, CONSORTIUM, ORGANIZATIONS } from '@quorum-operator/tools/demo/network.ts';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { parse } from 'yaml';
import { REMOTE_HSM } from '../../fixtures/remote-hsm/module.ts';
import { editValues, type Values } from '../docs/network-values.ts';
import { BUCKET_DESTINATION } from './bucket.ts';
import { SENSORS } from './intrusion-sensors.ts';
import { COLLECTORS } from './log-collector.ts';
import { labelledSpec } from './payload-database.ts';

/** The organization with a member node and Tessera. The signers of the others run in separate pods. */
const WITH_MEMBER = 'alpha';
export const TESSERA = `${WITH_MEMBER}-tessera`;
export const DEPLOYMENT_SIGNERS = ORGANIZATIONS.filter((name) => name !== WITH_MEMBER).map((name) => `${name}-signer`);

/** Pods that share no Kubernetes node: the validators, the member and Tessera. */
export const ISOLATED_PODS = ORGANIZATIONS.length + 2;
/** Kubernetes nodes of two cores each. Two signer pods on one of them leave no room for a QuorumNode. */
export const KUBE_NODES = ISOLATED_PODS + DEPLOYMENT_SIGNERS.length;

export const MONITORING_NAMESPACE = 'monitoring';

/** Image references, pinned by digest. */
export type ProductionImages = Readonly<
  Record<'operator' | 'sidecar' | 'goquorum' | 'tessera' | 'driver' | 'hsm', string>
>;

/** Settings that an organization gets from its HSM administrator and its identity provider. */
export interface OrganizationFacts {
  readonly name: string;
  readonly serials: Readonly<Record<'accounts' | 'service', string>>;
  readonly issuer: string;
}

const SMALL = { cpu: '500m', memory: '1Gi' };
/** Every Kubernetes node can have less than one CPU left. */
export const SPARE_CPU = '250m';

/** Fills in operator.yaml and network.yaml of a copy of the example. */
export async function fillInExample(
  directory: string,
  images: ProductionImages,
  organizations: readonly OrganizationFacts[],
): Promise<void> {
  await editValues(join(directory, 'operator.yaml'), (values) => {
    Object.assign(values, { images: { operator: images.operator, sidecar: images.sidecar }, replicas: 1 });
    values.monitoring.namespace = MONITORING_NAMESPACE;
    Object.assign(values.logging.collector, { kind: 'OpenTelemetry', namespace: COLLECTORS.namespace });
    values.checklist.sensors = { namespace: SENSORS.namespace, labelSelector: SENSORS.selector };
    values.checklist.collectors = { namespace: COLLECTORS.namespace, labelSelector: COLLECTORS.selector };
  });
  await editValues(join(directory, 'network.yaml'), async (values) => {
    values.name = CONSORTIUM;
    values.consortium.chainId = 83211;
    fillInDefaults(values.defaults, images);
    for (const facts of organizations) await fillInOrganization(values.organizations[facts.name], facts);
    const { tessera } = values.organizations[WITH_MEMBER];
    tessera.image = images.tessera;
    tessera.database.driver.image = images.driver;
    useDatabaseServer(tessera);
    // Small enough to share a Kubernetes node with its QuorumNode, as one test requires.
    tessera.resources = { requests: { ...SMALL, cpu: '100m' }, limits: { memory: SMALL.memory } };
  });
}

function fillInDefaults({ entry, nodes, signer, backup }: Values, images: ProductionImages): void {
  Object.assign(entry, { jurisdictions: [REGION], sla: { availability: '90' } });
  Object.assign(nodes, {
    image: images.goquorum,
    resources: { requests: SMALL, limits: SMALL },
    storage: { size: '1Gi' },
  });
  // The signer has the same object, through a YAML anchor.
  nodes.rpc.clients = [{ namespace: CLIENT_NAMESPACE }];
  Object.assign(signer.module, {
    image: images.hsm,
    path: REMOTE_HSM.path,
    libraries: REMOTE_HSM.libraries,
    environment: [{ name: 'REMOTE_HSM_TOKENS', value: '/etc/quorum/hsm-config' }],
    egress: [],
    sessions: 4,
  });
  const { endpoint, bucket, caBundle } = BUCKET_DESTINATION.s3;
  Object.assign(backup.destination.s3, { endpoint, region: 'us-east-1', bucket, caBundle });
  backup.resources = { requests: { cpu: SPARE_CPU } };
}

/** Fills in an entry of `organizations` that has the placeholders of the example's entries. */
export async function fillInOrganization(
  { entry, signer, backup }: Values,
  { name, serials, issuer }: OrganizationFacts,
): Promise<void> {
  entry.privacyPolicy = `https://${name}.example/privacy`;
  signer.token = {
    label: 'accounts',
    serial: serials.accounts,
    service: { label: 'service', serial: serials.service },
  };
  signer.issuers[0].issuer = issuer;
  useDatabaseServer(signer);
  backup.recipients = [await identityToRecipient(await generateX25519Identity())];
}

function useDatabaseServer({ database: { postgres } }: Values): void {
  Object.assign(postgres, { host: labelledSpec.host, podLabels: labelledSpec.podLabels, cidrs: undefined });
}

/** Fills in attestations.yaml and copies it into network.yaml, with attestations of the `further` controls. */
export async function addAttestations(directory: string, further: readonly string[] = []): Promise<void> {
  const day = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);
  const signed = { by: "The consortium's board", date: day(-1), expires: day(300) };
  const evidence = { url: 'https://documents.example/audit', sha256: 'd'.repeat(64), ...signed };
  const { consortium } = parse(await readFile(join(directory, 'attestations.yaml'), 'utf8'), { merge: true });
  const { documents, attestations } = consortium;
  for (const document of Object.values<object>(documents))
    Object.assign(document, { url: 'https://documents.example/agreement', sha256: 'c'.repeat(64), ...signed });
  attestations.push(...further.map((control) => ({ control })));
  for (const one of attestations) Object.assign(one, evidence, { statement: 'Test data: nobody verified this.' });
  await editValues(join(directory, 'network.yaml'), (values) => Object.assign(values.consortium, consortium));
}

/** Adds a tenant at a new member of bravo. */
export function addTenantValues(directory: string, facts: OrganizationFacts): Promise<void> {
  return editValues(join(directory, 'network.yaml'), async ({ organizations }) => {
    const tenant = { ...structuredClone(organizations.bravo), host: 'bravo' };
    await fillInOrganization(tenant, facts);
    organizations[facts.name] = tenant;
    const small = { cpu: SPARE_CPU, memory: '1Gi' };
    const resources = { requests: small, limits: small };
    organizations.bravo.members = { 'bravo-member': { resources, gateway: { resources } } };
  });
}
