import { DEFAULT_REPLICAS } from '@quorum-operator/common/api/hsm-signer.ts';
import { GATEWAY, labels, objectNames, ports, uids } from '@quorum-operator/common/base/names.ts';
import type { GatewayConfigInput, OtherGateway } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { BoundCa } from '@quorum-operator/common/contracts/tenants.ts';
import type { TesseraState } from '@quorum-operator/common/contracts/tessera-states.ts';
import type {
  Affinity,
  ConfigMap,
  Deployment,
  NetworkPolicy,
  PodAffinityTerm,
  PodDisruptionBudget,
  PodSpec,
  Secret,
} from '@quorum-operator/common/kube/manifests.ts';
import type { MemberDirectory } from '../../../domain/directory/directory.ts';
import {
  GATEWAY_CONFIG_LABEL,
  type GatewayPlan,
  gatewayConfig,
  gatewayConfigName,
  gatewayPaths,
} from '../../../domain/gateway/config.ts';
import {
  type ExternalListener,
  listenerMount,
  listenerPort,
  listenerVolume,
} from '../../../domain/gateway/external-listener.ts';
import { daemonProcesses } from '../../../domain/gateway/module.ts';
import { moduleContainers } from '../../../domain/gateway/module-containers.ts';
import { GATEWAYS_KEY, gatewaysJson, MEMBERS_KEY, membersJson } from '../../../domain/gateway/peers.ts';
import {
  configMap,
  gatewayMounts,
  issuersVariable,
  issuersVolume,
  type SignerVolumes,
  secret,
  signerMounts,
  signerVolumes,
} from '../../../domain/gateway/volumes.ts';
import { type SignerAccessInputs, signerPolicySpec } from '../../../domain/network/signer-policy.ts';
import { secretData } from '../../../domain/pki/secrets.ts';
import { tesseraStatesFile } from '../../../domain/tessera/network-states.ts';
import { stableJson } from '../../../domain/workload/children/hash.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { podAffinity } from '../../../domain/workload/pod-template/affinity.ts';
import { podDefaults } from '../../../domain/workload/pod-template/security.ts';
import { sidecarContainer } from '../../../domain/workload/pod-template/sidecar.ts';
import type { Requirements } from '../../../domain/workload/sizing/resources.ts';
import { type SignerParent, signerChild, signerLabels, signerSelector } from '../parent.ts';

/** The gateway exits within 29 s. It keeps serving after SIGTERM until its endpoint is removed, so it needs no preStop hook. */
const GRACE_SECONDS = 30;

export interface DeploymentPlan {
  readonly sidecarImage: string;
  /** Any replica may be disrupted. They share accounts, nonces and the audit log through the database. */
  readonly replicas?: number | undefined;
  /** Set while some pods can sign and others are outdated. The outdated ones are then replaced all at once. */
  readonly hasOutdatedPods?: boolean | undefined;
  /** Configuration without a Tessera. Private payloads go through the gateways of nodes that have one. */
  readonly gateway: GatewayPlan;
  readonly external?: readonly ExternalListener[] | undefined;
  readonly resources?: Requirements | undefined;
  readonly volumes: SignerVolumes;
  readonly regions: readonly string[];
}

function head<Kind extends string>(parent: SignerParent, kind: Kind, name = parent.name) {
  return { kind, name, ...signerChild(parent, 'signer') };
}

/** Lists the nodes' gateways and the member directory. Both can change without a restart. */
export function gatewaysConfigMap(
  parent: SignerParent,
  gateways: readonly OtherGateway[],
  directory: MemberDirectory | undefined,
  tesseraStates?: readonly TesseraState[],
  host?: BoundCa,
): ConfigMap {
  return manifest(head(parent, 'ConfigMap', objectNames.gateways(parent.name)), {
    data: {
      [GATEWAYS_KEY]: gatewaysJson(gateways, host && { host, tenant: parent.organization }),
      ...(directory ? { [MEMBERS_KEY]: membersJson(directory) } : {}),
      ...tesseraStatesFile(tesseraStates),
    },
  });
}

/**
 * Builds the immutable Secret `<signer>-door-<hash>`, so a new configuration changes the pod template. These gateways
 * observe the ledger for the organization, because only they have its database.
 */
export function signerGatewaySecret(parent: SignerParent, plan: GatewayPlan): Secret {
  const config = gatewayConfig({ ...parent, role: 'Member' }, plan);
  const signerConfig: GatewayConfigInput = {
    ...config,
    node: { ...config.node, role: 'Signer' },
    upstream: null,
    evidence: {
      processes: [
        { container: GATEWAY, uid: uids.sidecar, command: 'main.mjs' },
        ...daemonProcesses(plan.signer?.module),
      ],
    },
  };
  const metadata = head(parent, 'Secret', gatewayConfigName(parent.name, signerConfig));
  return manifest(
    { ...metadata, labels: { ...metadata.labels, [GATEWAY_CONFIG_LABEL]: GATEWAY } },
    { type: 'Opaque', immutable: true, data: secretData({ [`${GATEWAY}.json`]: stableJson(signerConfig) }) },
  );
}

export function signerDeployment(
  parent: SignerParent,
  plan: Omit<DeploymentPlan, 'gateway'>,
  gatewaySecret: string,
): Deployment {
  const podLabels = { ...signerLabels(parent, 'signer'), [labels.signer]: parent.name };
  const replicas = plan.replicas ?? DEFAULT_REPLICAS;
  const maxUnavailable = plan.hasOutdatedPods ? Math.max(1, replicas - 1) : 1;
  return manifest(head(parent, 'Deployment'), {
    spec: {
      replicas,
      revisionHistoryLimit: 1,
      minReadySeconds: plan.hasOutdatedPods ? 1 : 5,
      // No surge pod: few Kubernetes nodes may be eligible to run the signer.
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable, maxSurge: 0 } },
      selector: { matchLabels: signerSelector(parent, 'signer') },
      template: { metadata: { labels: podLabels }, spec: podSpec(parent, plan, gatewaySecret) },
    },
  });
}

function podSpec(parent: SignerParent, plan: Omit<DeploymentPlan, 'gateway'>, gatewaySecret: string): PodSpec {
  // The gateway is the pod's main container here, not a native sidecar.
  const { restartPolicy: _, ...container } = sidecarContainer({
    name: GATEWAY,
    image: plan.sidecarImage,
    configFile: `${gatewayPaths.config}/${GATEWAY}.json`,
    environment: parent.environment,
    resources: plan.resources,
    env: [issuersVariable],
    ports: [{ name: GATEWAY, containerPort: ports.gateway }, ...(plan.external ?? []).map(listenerPort)],
    mounts: [
      ...gatewayMounts(`${GATEWAY}s`),
      ...(plan.external ?? []).map(listenerMount),
      ...signerMounts(plan.volumes),
    ],
  });
  return {
    ...podDefaults(uids.sidecar),
    terminationGracePeriodSeconds: GRACE_SECONDS,
    affinity: affinity(parent, plan.regions),
    initContainers: moduleContainers(parent.environment, plan.volumes.module),
    containers: [container],
    volumes: [
      secret(`${GATEWAY}-config`, gatewaySecret),
      issuersVolume(parent.name),
      secret('tls', objectNames.tls(parent.name)),
      configMap('operator-ca', objectNames.operatorCa),
      configMap('organization-ca', objectNames.organizationCa),
      configMap(`${GATEWAY}s`, objectNames.gateways(parent.name)),
      { name: 'door-tmp', emptyDir: { sizeLimit: '64Mi' } },
      ...(plan.external ?? []).map(listenerVolume),
      ...signerVolumes(plan.volumes),
    ],
  };
}

function affinity(parent: SignerParent, regions: readonly string[]): Affinity {
  const { affinity: { nodeAffinity } = {} } = podAffinity({ ...parent, regions });
  const term: PodAffinityTerm = {
    topologyKey: 'kubernetes.io/hostname',
    labelSelector: { matchLabels: signerSelector(parent, 'signer') },
  };
  const podAntiAffinity: Affinity['podAntiAffinity'] =
    parent.environment === 'Production'
      ? { requiredDuringSchedulingIgnoredDuringExecution: [term] }
      : { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }] };
  return { nodeAffinity: nodeAffinity || undefined, podAntiAffinity };
}

export function signerNetworkPolicy(parent: SignerParent, inputs: SignerAccessInputs): NetworkPolicy {
  return manifest(head(parent, 'NetworkPolicy'), { spec: signerPolicySpec(inputs) });
}

export function signerDisruptionBudget(parent: SignerParent): PodDisruptionBudget {
  return manifest(head(parent, 'PodDisruptionBudget'), {
    spec: {
      maxUnavailable: 1,
      // By default, a signer without a Ready pod would block every drain.
      unhealthyPodEvictionPolicy: 'AlwaysAllow',
      selector: { matchLabels: signerSelector(parent, 'signer') },
    },
  });
}
