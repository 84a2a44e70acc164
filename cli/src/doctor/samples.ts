/** Builds the objects for the dry runs with the operator's own builders. */
import { GROUP, labels } from '@quorum-operator/common/base/names.ts';
import type {
  BuiltIn,
  Deployment,
  Job,
  Pod,
  PodSpec,
  RoleBinding,
  StatefulSet,
} from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject, ObjectMeta } from '@quorum-operator/common/kube/types.ts';
import type { OperatorConfig } from '@quorum-operator/operator/base/config.ts';
import { allowDns } from '@quorum-operator/operator/controllers/consortium/build/allow-dns.ts';
import { defaultDeny } from '@quorum-operator/operator/controllers/consortium/build/default-deny.ts';
import { limitRange } from '@quorum-operator/operator/controllers/consortium/build/limit-range.ts';
import { namespace as organizationNamespace } from '@quorum-operator/operator/controllers/consortium/build/namespace.ts';
import { quota } from '@quorum-operator/operator/controllers/consortium/build/quota.ts';
import { roleBinding } from '@quorum-operator/operator/controllers/consortium/build/role-binding.ts';
import { tokenConfigMap, tokenJob } from '@quorum-operator/operator/controllers/hsm-signer/build/token-job.ts';
import { signerDeployment } from '@quorum-operator/operator/controllers/hsm-signer/deployment/build.ts';
import { databaseClaim } from '@quorum-operator/operator/controllers/quorum-node/build/database-claim.ts';
import { disruptionBudget } from '@quorum-operator/operator/controllers/quorum-node/build/disruption-budget.ts';
import { gatewayService } from '@quorum-operator/operator/controllers/quorum-node/build/service.ts';
import { nodeStatefulSet } from '@quorum-operator/operator/controllers/quorum-node/build/stateful-set.ts';
import { tesseraStatefulSet } from '@quorum-operator/operator/controllers/tessera-node/build/stateful-set.ts';
import { nodeNetworkPolicy } from '@quorum-operator/operator/domain/network/node-policy.ts';
import { budgetAsApplied } from '@quorum-operator/operator/domain/rollout/disruption-budget.ts';
import type { NodeParent } from '@quorum-operator/operator/domain/workload/children/node-parent.ts';
import { withPodSettings } from '@quorum-operator/operator/domain/workload/pod-template/pod-settings.ts';
import { withRequestedImages } from '@quorum-operator/operator/domain/workload/pod-template/requested-images.ts';

export interface SamplePlan {
  /** An existing namespace. A dry run cannot use a namespace that another dry run created. */
  readonly namespace: Pick<ObjectMeta, 'name' | 'labels'>;
  readonly config: OperatorConfig;
  /** The image of every container. */
  readonly image: string;
  readonly storageClass?: string | undefined;
}

const HASH = '0'.repeat(64);
const UID = '00000000-0000-4000-8000-000000000000';
const PREFIX = 'quorum-doctor';

export const PLACEHOLDER_IMAGE = `registry.invalid/${PREFIX}:1@sha256:${HASH}`;
export const STATUS_READERS = `${PREFIX}-status-readers`;

/** The samples lose their owner references, because the custom resources do not exist. */
export function samples(plan: SamplePlan): BuiltIn[] {
  return [...organization(plan), ...validator(plan), tessera(plan), ...signer(plan)].flatMap((built): BuiltIn[] => {
    const object: BuiltIn = { ...built, metadata: { ...built.metadata, ownerReferences: undefined } };
    if (!isWorkload(object)) return [object];
    const configured = withPodSettings(object, plan.config.podDefaults);
    const workload = configured.kind === 'StatefulSet' ? withRequestedImages(configured) : configured;
    return [workload, podOf(workload)];
  });
}

export function podSpecOf(object: BuiltIn): PodSpec | undefined {
  if (isWorkload(object)) return object.spec.template.spec;
  return object.kind === 'Pod' ? object.spec : undefined;
}

function isWorkload(object: KubeObject): object is StatefulSet | Deployment | Job {
  return ['StatefulSet', 'Deployment', 'Job'].includes(object.kind);
}

/** The chart's RoleBinding for the default of `statusReaders.groups`. */
export function statusReadersBinding(namespace: string): RoleBinding {
  const apiGroup = 'rbac.authorization.k8s.io';
  return {
    apiVersion: `${apiGroup}/v1`,
    kind: 'RoleBinding',
    metadata: { name: STATUS_READERS, namespace, labels: { [labels.name]: 'quorum-operator' } },
    roleRef: { apiGroup, kind: 'Role', name: 'quorum-operator-status-readers' },
    subjects: [{ apiGroup, kind: 'Group', name: 'system:authenticated' }],
  };
}

function parentOf({ namespace }: SamplePlan, suffix: string): Omit<NodeParent, 'role'> {
  const name = `${PREFIX}-${suffix}`;
  return {
    name,
    namespace: namespace.name,
    consortium: namespace.labels?.[labels.consortium] ?? 'doctor',
    organization: namespace.labels?.[labels.organization] ?? 'doctor',
    environment: namespace.labels?.[labels.environment] === 'Development' ? 'Development' : 'Production',
    owner: { apiVersion: `${GROUP}/v1alpha1`, kind: 'QuorumNode', metadata: { name, uid: UID, generation: 1 } },
  };
}

function organization(plan: SamplePlan): BuiltIn[] {
  const scope = parentOf(plan, 'organization');
  const { config } = plan;
  const fixedNames = [
    roleBinding(scope, config),
    defaultDeny(scope),
    allowDns(scope, { rules: config.dnsRules }),
    quota(scope),
    limitRange(scope),
  ];
  return [
    organizationNamespace({ ...scope, namespace: scope.name }, scope.environment),
    ...fixedNames.map((object) => ({
      ...object,
      metadata: { ...object.metadata, name: `${PREFIX}-${object.metadata.name}` },
    })),
  ];
}

function validator(plan: SamplePlan): BuiltIn[] {
  const parent: NodeParent = { ...parentOf(plan, 'node'), role: 'Validator' };
  const { image, config, storageClass } = plan;
  return [
    gatewayService(parent),
    nodeNetworkPolicy(parent, {
      operatorNamespace: config.namespace,
      rpcClients: [],
      remote: { cidrs: [], peers: [] },
      exposed: false,
      tesseras: [],
      hsm: [],
    }),
    budgetAsApplied(disruptionBudget(parent), config),
    databaseClaim(parent, parent.name, storageClass),
    nodeStatefulSet(parent, {
      images: { geth: image, sidecar: image },
      chainId: 83210,
      gasLimit: '60000000',
      genesisSha256: HASH,
      verbosity: 3,
      gatewayConfigSecret: parent.name,
      storage: { size: '10Gi', storageClassName: storageClass },
      regions: [],
    }),
  ];
}

function tessera(plan: SamplePlan): StatefulSet {
  const parent = { ...parentOf(plan, 'tessera'), clusterDomain: plan.config.clusterDomain };
  return tesseraStatefulSet(parent, {
    images: { tessera: plan.image, sidecar: plan.image },
    replicas: 1,
    configSecret: parent.name,
    configFiles: [],
    keys: [{ name: 'main', secretName: parent.name, file: 'privateKey' }],
    vaults: [],
    certificateFingerprint: HASH,
    trusts: HASH,
    payloads: { keys: [HASH] },
    regions: [],
  });
}

function signer(plan: SamplePlan): BuiltIn[] {
  const parent = parentOf(plan, 'signer');
  const { name } = parent;
  const { image } = plan;
  const module = {
    image,
    path: '/lib/pkcs11.so',
    libraries: [],
    environment: {},
    egress: [],
    softhsm: false,
    sessions: 1,
    signTimeoutMs: 1000,
  };
  const token = {
    sidecarImage: image,
    module,
    pinSecret: name,
    token: { label: 'account' },
    service: { label: 'service' },
    keys: [],
  };
  const volumes = { module, tokenSecret: name, pinSecret: name, policiesConfigMap: name };
  return [
    tokenConfigMap(parent, token),
    tokenJob(parent, token),
    signerDeployment(parent, { sidecarImage: image, volumes, regions: [] }, name),
  ];
}

/** The pod that the workload's controller would create. Most webhooks act only on pods. */
function podOf(workload: StatefulSet | Deployment | Job): Pod {
  const {
    apiVersion,
    kind,
    metadata: { name, namespace },
    spec: { template },
  } = workload;
  const claims = (workload.kind === 'StatefulSet' ? (workload.spec.volumeClaimTemplates ?? []) : []).map(
    ({ metadata }) => ({
      name: metadata!.name!,
      persistentVolumeClaim: { claimName: `${metadata!.name}-${name}-0` },
    }),
  );
  const owner = { apiVersion, kind: kind === 'Deployment' ? 'ReplicaSet' : kind, name, uid: UID, controller: true };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...template.metadata, name, namespace, ownerReferences: [owner] },
    // The API server refuses a pod whose ServiceAccount does not exist, as that of the token Job.
    spec: { ...template.spec, serviceAccountName: undefined, volumes: [...claims, ...(template.spec.volumes ?? [])] },
  };
}
