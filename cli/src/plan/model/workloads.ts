/** Builds each resource's pods with the operator's own builders. */
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { HSMSIGNERS, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { Deployment, PodTemplateSpec, Secret, StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { keyOf } from '@quorum-operator/common/kube/types.ts';
import { postgresStatefulSet } from '@quorum-operator/operator/controllers/hsm-signer/build/postgres.ts';
import { postgresPlan } from '@quorum-operator/operator/controllers/hsm-signer/children.ts';
import {
  signerDeployment,
  signerGatewaySecret,
} from '@quorum-operator/operator/controllers/hsm-signer/deployment/build.ts';
import { deploymentPlanOf } from '@quorum-operator/operator/controllers/hsm-signer/deployment/plan.ts';
import type { SignerObservation } from '@quorum-operator/operator/controllers/hsm-signer/observation.ts';
import { parentOf as signerParentOf } from '@quorum-operator/operator/controllers/hsm-signer/parent.ts';
import { nodeStatefulSet } from '@quorum-operator/operator/controllers/quorum-node/build/stateful-set.ts';
import type { NodeObservation } from '@quorum-operator/operator/controllers/quorum-node/observation.ts';
import * as nodePlan from '@quorum-operator/operator/controllers/quorum-node/plan.ts';
import { configSecret, tesseraFiles } from '@quorum-operator/operator/controllers/tessera-node/build/config.ts';
import { tesseraStatefulSet } from '@quorum-operator/operator/controllers/tessera-node/build/stateful-set.ts';
import { inClusterAliases } from '@quorum-operator/operator/controllers/tessera-node/exposure.ts';
import { readDatabase } from '@quorum-operator/operator/controllers/tessera-node/gather-database.ts';
import { rotationRequest, rotationsDue } from '@quorum-operator/operator/controllers/tessera-node/lineage.ts';
import type {
  DatabaseReading,
  TesseraObservation,
} from '@quorum-operator/operator/controllers/tessera-node/observation.ts';
import * as tesseraPlan from '@quorum-operator/operator/controllers/tessera-node/plan.ts';
import type { ReadDeps } from '@quorum-operator/operator/domain/deps.ts';
import { gatewayConfigSecret } from '@quorum-operator/operator/domain/gateway/config.ts';
import { MEMBER_CAS_ANNOTATION } from '@quorum-operator/operator/domain/pki/annotations.ts';
import type { KeyInUse } from '@quorum-operator/operator/domain/tessera/gather-keys.ts';
import { baseSecretName, generationName, generationOf } from '@quorum-operator/operator/domain/tessera/key-names.ts';
import { withPodSettings } from '@quorum-operator/operator/domain/workload/pod-template/pod-settings.ts';
import { type Applied, OPERATOR } from '../../manifests/relations/applied.ts';
import type { Published } from './consortium.ts';
import { assumedKeys, STAND_IN_KEY, standInCertificate, standInPublicKey, standInService } from './stand-ins.ts';

export interface Workload {
  readonly kind: 'node' | 'tessera' | 'signer' | 'database';
  readonly owner: QuorumNode | TesseraNode | HsmSigner;
  /** The StatefulSet or Deployment. */
  readonly object: StatefulSet | Deployment;
  readonly template: PodTemplateSpec;
  /** Name and files of the Secret that configures the pod. */
  readonly configuration?: { readonly name: string; readonly files: Readonly<Record<string, unknown>> };
}

export interface Surroundings {
  readonly applied: Applied;
  readonly published: Published;
  readonly operator: NodeObservation['operator'] & TesseraObservation['operator'] & SignerObservation['operator'];
}

function workload(
  kind: Workload['kind'],
  owner: Workload['owner'],
  built: Workload['object'],
  secret?: Secret,
): Workload {
  const object = withPodSettings(built, owner.spec.pod);
  const files = Object.entries(secret?.data ?? {}).map(([name, data]) => {
    const text = Buffer.from(data, 'base64').toString();
    return [name, parseJson(text) ?? data];
  });
  const configuration = secret && { name: secret.metadata.name, files: Object.fromEntries(files) };
  return { kind, owner, object, template: object.spec.template, configuration };
}

export function nodeWorkload({ applied, published, operator }: Surroundings, node: QuorumNode): Workload {
  const { signerRef } = node.spec;
  const observation: NodeObservation = {
    node,
    consortium: published.observation.consortium,
    operator,
    genesis: published.chainConfiguration,
    signer: signerRef && applied.informers.of(HSMSIGNERS).get({ ...keyOf(node), ...signerRef }),
    externalService: standInService(node),
    cas: {},
    issuers: [],
    others: [],
  };
  const parent = nodePlan.parentOf(observation);
  const secret = gatewayConfigSecret(parent, nodePlan.gatewayPlanOf(observation));
  return workload('node', node, nodeStatefulSet(parent, nodePlan.podPlanOf(observation, secret.metadata.name)), secret);
}

export function signerWorkloads({ published, operator }: Surroundings, signer: HsmSigner): Workload[] {
  const { consortium } = published.observation;
  const pods = { genesis: published.genesis, issuers: [], gateways: [], pods: [] };
  const observation = { signer, consortium, operator, pods } as Partial<SignerObservation> as SignerObservation;
  const parent = signerParentOf(signer);
  const database = signer.spec.database.provision
    ? [workload('database', signer, postgresStatefulSet(parent, postgresPlan(observation, undefined)))]
    : [];
  if (signer.spec.placement !== 'Deployment') return database;
  const plan = deploymentPlanOf(observation);
  const secret = signerGatewaySecret(parent, plan.gateway);
  return [...database, workload('signer', signer, signerDeployment(parent, plan, secret.metadata.name), secret)];
}

/** @param earlier the workload before the change, whose trusted CAs and handled rotation request carry over */
export async function tesseraWorkload(
  { applied, published, operator }: Surroundings,
  tessera: TesseraNode,
  earlier: Workload | undefined,
): Promise<Workload> {
  const { directory, membersCa, observation: network } = published;
  const services = new Map(
    applied.informers
      .of(TESSERANODES)
      .list()
      .map((one) => [`${one.metadata.namespace}/${objectNames.externalPeerService(one.metadata.name)}`, one]),
  );
  const observation: TesseraObservation = {
    tessera,
    consortium: network.consortium,
    now: network.now,
    operator,
    directory,
    caBundles: {
      members: membersCa.pem,
      memberOwners: membersCa.annotations[MEMBER_CAS_ANNOTATION],
      nodes: standInCertificate('nodes'),
    },
    keys: keysOf(tessera, (earlier?.owner as TesseraNode | undefined) ?? tessera, network.now),
    database: await databaseOf(applied, tessera),
    statefulSet: earlier?.object as StatefulSet | undefined,
    externalService: standInService(tessera),
    aliases: inClusterAliases(directory, keyOf(tessera), OPERATOR.clusterDomain, ({ namespace, name }) =>
      standInService(services.get(`${namespace}/${name}`)!),
    ),
    signers: {},
    tesseras: [],
    pods: [],
  };
  const parent = tesseraPlan.parentOf(observation);
  const start = tesseraPlan.planOf(observation);
  const secret = configSecret(parent, start);
  const files = { name: secret.metadata.name, files: tesseraFiles(secret) };
  const plan = tesseraPlan.podPlanOf(observation, start, files, 'certificate');
  return workload('tessera', tessera, tesseraStatefulSet(parent, plan), secret);
}

function keysOf(tessera: TesseraNode, earlier: TesseraNode, now: Date): KeyInUse[] {
  const reading = (name: string, publicKey: string, createdAt?: string): KeyInUse => {
    const { lineage, generation } = generationOf(name);
    const entry = tessera.spec.keys.find((one) => one.name === lineage)!;
    const base = baseSecretName(tessera.metadata.name, entry);
    const source = entry.vault ? 'vault' : entry.hsmSealed ? 'hsmSealed' : 'secretRef';
    const secretName = base && generationName(base, generation);
    const rotatedFor = rotationRequest(earlier)?.value;
    return { kind: 'ok', name, lineage, generation, source, secretName, publicKey, createdAt, rotatedFor };
  };
  const keys = assumedKeys(tessera).map(({ name, publicKey, createdAt }) => reading(name, publicKey, createdAt));
  const due = rotationsDue({ tessera, keys }, now).map(({ lineage, generation }) =>
    generationName(lineage, generation),
  );
  return [...keys, ...due.map((name) => reading(name, standInPublicKey(tessera, name)))];
}

/** The names of the Secret and the CA stand for their content, so that another name counts as a change. */
async function databaseOf(applied: Applied, tessera: TesseraNode): Promise<DatabaseReading> {
  const database = await readDatabase({ ...applied, now: () => new Date() } as ReadDeps<'now'>, tessera);
  if (database.kind !== 'postgres') return database;
  const credentials = { certificate: `${database.secretName} ${database.user}`, key: STAND_IN_KEY };
  const authentication = { ...database.authentication, credentials };
  return { ...database, caBundle: database.caBundle ?? database.caSource, authentication };
}
