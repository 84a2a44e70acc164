import { GATEWAY, objectNames, ports, uids } from '@quorum-operator/common/base/names.ts';
import type {
  Container,
  PodSpec,
  ResourceRequirements,
  StatefulSet,
  Volume,
} from '@quorum-operator/common/kube/manifests.ts';
import { gatewayPaths } from '../../../domain/gateway/config.ts';
import {
  type ExternalListener,
  listenerMount,
  listenerPort,
  listenerVolume,
} from '../../../domain/gateway/external-listener.ts';
import { moduleContainers } from '../../../domain/gateway/module-containers.ts';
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
import { CERTIFICATE_ANNOTATION, TRUSTS_ANNOTATION } from '../../../domain/pki/annotations.ts';
import { TESSERA_TLS_VOLUME } from '../../../domain/tessera/node-link.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import {
  claimLabels,
  type NodeParent,
  nodeLabels,
  nodePodSelector,
} from '../../../domain/workload/children/node-parent.ts';
import { podAffinity } from '../../../domain/workload/pod-template/affinity.ts';
import { podDefaults } from '../../../domain/workload/pod-template/security.ts';
import { sidecarContainer } from '../../../domain/workload/pod-template/sidecar.ts';
import { dataClaim } from '../../../domain/workload/sizing/data-claim.ts';
import type { Requirements } from '../../../domain/workload/sizing/resources.ts';
import { dataCopy, type GethPlan, genesisInit, gethContainer } from './geth-containers.ts';
import type { PermissionPlan } from './permission-files.ts';

export interface PodPlan
  extends Pick<
      GethPlan,
      | 'networkId'
      | 'settings'
      | 'cleanNodeKey'
      | 'compressedGenesis'
      | 'initializesOnce'
      | 'tracing'
      | 'graphql'
      | 'permissionApi'
    >,
    PermissionPlan {
  readonly images: { readonly geth: string; readonly sidecar: string };
  readonly chainId: number;
  /** Block gas limit of the genesis, decimal string. */
  readonly gasLimit: string;
  readonly genesisSha256: string;
  /** Name of the chain configuration's ConfigMap. Defaults to the Consortium's genesis ConfigMap. */
  readonly genesisConfigMap?: string | undefined;
  readonly verbosity: number;
  readonly externalAddress?: string | undefined;
  readonly tesseraUrl?: string | undefined;
  /** Secret with the client certificate that the node presents to Tessera. */
  readonly tesseraSecret?: string | undefined;
  /** Fingerprints of the client certificate and trusted CAs, which geth reads only at startup. */
  readonly tesseraTls?: { readonly fingerprint: string; readonly trusts: string } | undefined;
  readonly extraArgs?: readonly string[] | undefined;
  readonly gcMode?: 'Archive' | 'Full' | undefined;
  readonly external?: readonly ExternalListener[] | undefined;
  readonly resources?: ResourceRequirements | undefined;
  readonly gatewayResources?: Requirements | undefined;
  readonly gatewayConfigSecret: string;
  readonly signer?: SignerVolumes | undefined;
  readonly storage: { readonly size: string; readonly storageClassName?: string | undefined };
  readonly adopt?: { readonly claimName: string; readonly path: string; readonly mode: 'InPlace' | 'Copy' } | undefined;
  /** Scales the StatefulSet to zero while a backup reads the volume. */
  readonly stopped?: boolean | undefined;
  /** Regions in which the pod may run. Empty allows any region. */
  readonly regions: readonly string[];
}

/** Time allowed for a clean shutdown. A kill loses private state, and finalized blocks if it hits the whole network. */
const GRACE_SECONDS = 180;

/** Name of the pod volume from which the operator reads which genesis a pod started with. */
export const GENESIS_VOLUME = 'genesis';

/** StatefulSet annotation: the QuorumNode generation that it was built from. */
export const GENERATION_ANNOTATION = 'quorum-operator.io/node-generation';

/** StatefulSet annotation with the requested images. Admission webhooks may rewrite those in the template. */
export const IMAGES_ANNOTATION = 'quorum-operator.io/images';

export const imagesKey = ({ geth, sidecar }: PodPlan['images']) => `${geth} ${sidecar}`;

const GENESIS_ANNOTATION = 'quorum-operator.io/genesis-sha256';

/**
 * With `OnDelete`, the pod is replaced only under the rollout lock. The claim template is immutable, so a volume is
 * resized on its PVC instead.
 */
export function nodeStatefulSet(parent: NodeParent, plan: PodPlan): StatefulSet {
  return manifest(
    {
      kind: 'StatefulSet',
      name: parent.name,
      namespace: parent.namespace,
      labels: nodeLabels(parent),
      annotations: {
        [GENERATION_ANNOTATION]: String(parent.owner.metadata.generation),
        [IMAGES_ANNOTATION]: imagesKey(plan.images),
      },
      owner: parent.owner,
    },
    {
      spec: {
        replicas: plan.stopped ? 0 : 1,
        serviceName: parent.name,
        podManagementPolicy: 'Parallel',
        revisionHistoryLimit: 1,
        updateStrategy: { type: 'OnDelete' },
        persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
        selector: { matchLabels: nodePodSelector(parent) },
        template: {
          metadata: { labels: nodeLabels(parent), annotations: annotations(plan) },
          spec: podSpec(parent, plan),
        },
        // The claim template is immutable, so it uses only labels that never change.
        volumeClaimTemplates:
          plan.adopt?.mode === 'InPlace' ? undefined : [dataClaim(plan.storage, claimLabels(parent))],
      },
    },
  );
}

/** Pod annotations that force a restart when the genesis or the certificates that geth reads at startup change. */
function annotations({ genesisSha256, tesseraTls }: PodPlan): Record<string, string> {
  return {
    [GENESIS_ANNOTATION]: genesisSha256,
    ...(tesseraTls
      ? {
          [CERTIFICATE_ANNOTATION]: tesseraTls.fingerprint,
          [TRUSTS_ANNOTATION]: tesseraTls.trusts,
        }
      : {}),
  };
}

function podSpec(parent: NodeParent, plan: PodPlan): PodSpec {
  const geth = {
    ...plan,
    image: plan.images.geth,
    environment: parent.environment,
    dataFolder: plan.adopt?.mode === 'InPlace' ? plan.adopt.path : undefined,
  };
  return {
    ...podDefaults(uids.geth),
    terminationGracePeriodSeconds: GRACE_SECONDS,
    ...podAffinity({ ...parent, regions: plan.regions }),
    // The gateway starts before `geth init` runs, and waits for geth on its own.
    initContainers: [
      ...(plan.signer ? moduleContainers(parent.environment, plan.signer.module) : []),
      gatewayContainer(parent, plan),
      ...(plan.adopt?.mode === 'Copy' ? [dataCopy(geth, plan.adopt.path)] : []),
      genesisInit(geth),
    ],
    containers: [gethContainer(geth)],
    volumes: volumes(parent, plan),
  };
}

function gatewayContainer(parent: NodeParent, plan: PodPlan): Container {
  return sidecarContainer({
    name: GATEWAY,
    image: plan.images.sidecar,
    configFile: `${gatewayPaths.config}/${GATEWAY}.json`,
    environment: parent.environment,
    resources: plan.gatewayResources,
    hasEmbeddedDatabase: plan.signer?.embeddedDatabaseClaim !== undefined,
    env: [issuersVariable],
    ports: [{ name: GATEWAY, containerPort: ports.gateway }, ...(plan.external ?? []).map(listenerPort)],
    mounts: [
      ...gatewayMounts('peers'),
      ...(plan.external ?? []).map(listenerMount),
      ...(plan.tesseraUrl
        ? [{ name: TESSERA_TLS_VOLUME, mountPath: gatewayPaths.transactionManagerTls, readOnly: true }]
        : []),
      ...(plan.signer ? signerMounts(plan.signer) : []),
    ],
  });
}

/** The node key is mounted only in geth, and the PIN and token only in the gateway. */
function volumes(parent: NodeParent, plan: PodPlan): Volume[] {
  return [
    configMap(GENESIS_VOLUME, plan.genesisConfigMap ?? objectNames.genesis(parent.consortium)),
    configMap('peers', objectNames.peers(parent.name)),
    secret('nodekey', objectNames.nodeKey(parent.name), ['nodekey']),
    ...(plan.cleanNodeKey ? [{ name: 'nodekey-clean', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } }] : []),
    ...(plan.adopt ? [adoptedVolume(plan.adopt)] : []),
    { name: 'keystore', emptyDir: { sizeLimit: '1Mi' } },
    { name: 'geth-tmp', emptyDir: { sizeLimit: '64Mi' } },
    ...(plan.tesseraSecret ? [secret(TESSERA_TLS_VOLUME, plan.tesseraSecret)] : []),
    secret(`${GATEWAY}-config`, plan.gatewayConfigSecret),
    issuersVolume(parent.name),
    secret('tls', objectNames.tls(parent.name)),
    configMap('operator-ca', objectNames.operatorCa),
    configMap('organization-ca', objectNames.organizationCa),
    { name: 'door-tmp', emptyDir: { sizeLimit: '64Mi' } },
    ...(plan.external ?? []).map(listenerVolume),
    ...(plan.signer ? signerVolumes(plan.signer) : []),
  ];
}

function adoptedVolume({ claimName, mode }: NonNullable<PodPlan['adopt']>): Volume {
  return mode === 'InPlace'
    ? { name: 'data', persistentVolumeClaim: { claimName } }
    : { name: 'adopt', persistentVolumeClaim: { claimName, readOnly: true } };
}
