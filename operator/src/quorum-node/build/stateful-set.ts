import { type ModulePlan, moduleContainer, moduleMounts, moduleVolumes } from '../../hsm-signer/build/module.ts';
import type { KubeObject } from '../../kube/types.ts';
import { objectNames, ports, uids } from '../../names.ts';
import { CERTIFICATE_ANNOTATION, TRUSTS_ANNOTATION } from '../../pki/annotations.ts';
import { podAffinity } from '../../workload/affinity.ts';
import { manifest } from '../../workload/manifest.ts';
import type { ResourceRequirements } from '../../workload/resources.ts';
import { podDefaults, SECRET_MODE } from '../../workload/security.ts';
import { sidecarContainer, type VolumeMount } from '../../workload/sidecar.ts';
import { claimLabels, frameLabels, frameSelector, type NodeFrame } from '../frame.ts';
import { doorPaths } from './door-config.ts';
import { dataCopy, type GethPlan, genesisInit, gethContainer } from './geth-containers.ts';
import { MANAGER_TLS_VOLUME } from './geth-flags.ts';

/** What the pod needs of the signer beyond the door's configuration. */
export interface SignerVolumes {
  readonly module: ModulePlan;
  readonly tokenSecret: string;
  readonly pinSecret: string;
  /** ConfigMap with the policies of the signer. */
  readonly policiesConfigMap: string;
  /** Secret with the database's client certificate; absent with the embedded database. */
  readonly databaseTlsSecret?: string | undefined;
  /** ConfigMap and key with the authority of the database's server, where it is not the organization's. */
  readonly databaseCa?: { readonly name: string; readonly key: string } | undefined;
  /** Claim of the volume of an embedded database. */
  readonly embeddedDatabaseClaim?: string | undefined;
}

export interface PodPlan
  extends Pick<GethPlan, 'networkId' | 'settings' | 'cleanNodeKey' | 'compressedGenesis' | 'initializesOnce'> {
  readonly images: { readonly geth: string; readonly sidecar: string };
  readonly chainId: number;
  /** Block gas limit of the genesis, decimal string. */
  readonly gasLimit: string;
  readonly genesisSha256: string;
  /** ConfigMap of the genesis; that of the Consortium unless transitions changed it. */
  readonly genesisConfigMap?: string | undefined;
  readonly verbosity: number;
  readonly externalAddress?: string | undefined;
  readonly transactionManagerUrl?: string | undefined;
  /** Secret with the certificate that it is shown. */
  readonly transactionManagerSecret?: string | undefined;
  /** What geth reads at its start of certificates: its own, and whom it trusts. */
  readonly transactionManagerTls?: { readonly fingerprint: string; readonly trusts: string } | undefined;
  readonly extraArgs?: readonly string[] | undefined;
  readonly gcMode?: 'Archive' | 'Full' | undefined;
  readonly resources?: ResourceRequirements | undefined;
  readonly doorConfigSecret: string;
  readonly signer?: SignerVolumes | undefined;
  readonly storage: { readonly size: string; readonly storageClassName?: string | undefined };
  /** Data of a node that ran elsewhere: the volume is used as it is, or copied at the first start. */
  readonly adopt?: { readonly claimName: string; readonly path: string; readonly mode: 'InPlace' | 'Copy' } | undefined;
  readonly deletionPolicy: 'Retain' | 'Delete';
  /** No pod for a while: the volume is read. */
  readonly stopped?: boolean | undefined;
  /** Regions whose machines may run the pod; empty: any. */
  readonly regions: readonly string[];
}

/** Time for a clean stop. A kill loses private state and, in a whole network, finalised blocks. */
const GRACE_SECONDS = 180;

/** Volume of the pod by which the genesis is read that it was started with. */
export const GENESIS_VOLUME = 'genesis';

/** On the StatefulSet: generation of the QuorumNode that it was made from. */
export const GENERATION_ANNOTATION = 'quorum-operator.io/node-generation';

/** On the StatefulSet: the images that its template was made for, as they were asked for; admission may write others into it. */
export const IMAGES_ANNOTATION = 'quorum-operator.io/images';

/** Both images of a node in one word by which nodes are compared. */
export const imagesWord = ({ geth, sidecar }: PodPlan['images']) => `${geth} ${sidecar}`;

const GENESIS_ANNOTATION = 'quorum-operator.io/genesis-sha256';

/**
 * StatefulSet `<node>`: one pod, replaced only when the roll-out lock says so (`OnDelete`), its volume kept.
 * The claim template cannot change once it exists; a larger volume is asked for at the claim.
 */
export function nodeStatefulSet(frame: NodeFrame, plan: PodPlan): KubeObject {
  return manifest(
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      name: frame.name,
      namespace: frame.namespace,
      labels: frameLabels(frame),
      annotations: {
        [GENERATION_ANNOTATION]: String(frame.owner.metadata.generation),
        [IMAGES_ANNOTATION]: imagesWord(plan.images),
      },
      owner: frame.owner,
    },
    {
      spec: {
        replicas: plan.stopped ? 0 : 1,
        serviceName: frame.name,
        podManagementPolicy: 'Parallel',
        revisionHistoryLimit: 1,
        updateStrategy: { type: 'OnDelete' },
        persistentVolumeClaimRetentionPolicy: { whenDeleted: plan.deletionPolicy, whenScaled: 'Retain' },
        selector: { matchLabels: frameSelector(frame) },
        template: {
          metadata: { labels: frameLabels(frame), annotations: annotations(plan) },
          spec: podSpec(frame, plan),
        },
        ...(plan.adopt?.mode === 'InPlace' ? {} : { volumeClaimTemplates: [dataClaim(frame, plan)] }),
      },
    },
  );
}

/** A changed annotation is a restart: of geth's genesis, and of the certificates that it reads at its start. */
function annotations({ genesisSha256, transactionManagerTls }: PodPlan): Record<string, string> {
  return {
    [GENESIS_ANNOTATION]: genesisSha256,
    ...(transactionManagerTls
      ? {
          [CERTIFICATE_ANNOTATION]: transactionManagerTls.fingerprint,
          [TRUSTS_ANNOTATION]: transactionManagerTls.trusts,
        }
      : {}),
  };
}

function podSpec(frame: NodeFrame, plan: PodPlan): Record<string, unknown> {
  const geth = {
    ...plan,
    image: plan.images.geth,
    environment: frame.environment,
    dataFolder: plan.adopt?.mode === 'InPlace' ? plan.adopt.path : undefined,
  };
  return {
    ...podDefaults(uids.geth),
    terminationGracePeriodSeconds: GRACE_SECONDS,
    ...podAffinity({ ...frame, regions: plan.regions }),
    // The door comes up while the genesis is written; it waits for geth by itself.
    initContainers: [
      ...(plan.signer ? [moduleInit(frame, plan.signer)] : []),
      door(frame, plan),
      ...(plan.adopt?.mode === 'Copy' ? [dataCopy(geth, plan.adopt.path)] : []),
      genesisInit(geth),
    ],
    containers: [gethContainer(geth)],
    volumes: volumes(frame, plan),
  };
}

/** Copies the PKCS#11 module out of its image. */
export function moduleInit(frame: Pick<NodeFrame, 'environment'>, signer: SignerVolumes): Record<string, unknown> {
  return moduleContainer(frame.environment, signer.module);
}

function door(frame: NodeFrame, plan: PodPlan): Record<string, unknown> {
  return sidecarContainer({
    name: 'door',
    image: plan.images.sidecar,
    configFile: `${doorPaths.config}/door.json`,
    environment: frame.environment,
    ports: [{ name: 'door', containerPort: ports.door }],
    mounts: [
      { name: 'door-config', mountPath: doorPaths.config, readOnly: true },
      { name: 'tls', mountPath: doorPaths.tls, readOnly: true },
      { name: 'operator-ca', mountPath: doorPaths.operatorCa, readOnly: true },
      { name: 'organization-ca', mountPath: doorPaths.organizationCa, readOnly: true },
      { name: 'peers', mountPath: doorPaths.doors, readOnly: true },
      { name: 'door-tmp', mountPath: '/tmp' },
      ...(plan.transactionManagerUrl
        ? [{ name: MANAGER_TLS_VOLUME, mountPath: doorPaths.transactionManagerTls, readOnly: true }]
        : []),
      ...(plan.signer ? signerMounts(plan.signer) : []),
    ],
  });
}

export function signerMounts(signer: SignerVolumes): VolumeMount[] {
  return [
    ...moduleMounts(signer.module),
    { name: 'hsm-pin', mountPath: doorPaths.pin, readOnly: true },
    { name: 'policies', mountPath: doorPaths.policies, readOnly: true },
    ...(signer.module.softhsm
      ? [
          { name: 'hsm-token', mountPath: doorPaths.token, readOnly: true },
          { name: 'softhsm', mountPath: doorPaths.softhsm },
        ]
      : []),
    ...(signer.databaseTlsSecret ? [{ name: 'database-tls', mountPath: doorPaths.databaseTls, readOnly: true }] : []),
    ...(signer.databaseCa ? [{ name: 'database-ca', mountPath: doorPaths.databaseCa, readOnly: true }] : []),
    ...(signer.embeddedDatabaseClaim ? [{ name: 'database', mountPath: doorPaths.database }] : []),
  ];
}

/** All volumes; which container sees which is said by its mounts: the node key only geth, PIN and token only the door. */
function volumes(frame: NodeFrame, plan: PodPlan): Record<string, unknown>[] {
  return [
    configMap(GENESIS_VOLUME, plan.genesisConfigMap ?? objectNames.genesis(frame.consortium)),
    configMap('peers', objectNames.peers(frame.name)),
    secret('nodekey', objectNames.nodeKey(frame.name), ['nodekey']),
    ...(plan.cleanNodeKey ? [{ name: 'nodekey-clean', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } }] : []),
    ...(plan.adopt ? [adoptedVolume(plan.adopt)] : []),
    { name: 'keystore', emptyDir: { sizeLimit: '1Mi' } },
    { name: 'geth-tmp', emptyDir: { sizeLimit: '64Mi' } },
    ...(plan.transactionManagerSecret ? [secret(MANAGER_TLS_VOLUME, plan.transactionManagerSecret)] : []),
    secret('door-config', plan.doorConfigSecret),
    secret('tls', objectNames.tls(frame.name)),
    configMap('operator-ca', objectNames.operatorCa),
    configMap('organization-ca', objectNames.organizationCa),
    { name: 'door-tmp', emptyDir: { sizeLimit: '64Mi' } },
    ...(plan.signer ? signerVolumes(plan.signer) : []),
  ];
}

export function signerVolumes(signer: SignerVolumes): Record<string, unknown>[] {
  return [
    ...moduleVolumes(signer.module),
    // the account token's PIN is nobody's but the users'
    secret('hsm-pin', signer.pinSecret, ['service-pin']),
    // not there yet, or taken away: the node runs, and its door signs nothing
    { name: 'policies', configMap: { name: signer.policiesConfigMap, defaultMode: 0o444, optional: true } },
    ...(signer.module.softhsm
      ? [secret('hsm-token', signer.tokenSecret), { name: 'softhsm', emptyDir: { medium: 'Memory', sizeLimit: '8Mi' } }]
      : []),
    ...(signer.databaseTlsSecret ? [secret('database-tls', signer.databaseTlsSecret)] : []),
    ...(signer.databaseCa ? [databaseCa(signer.databaseCa)] : []),
    ...(signer.embeddedDatabaseClaim
      ? [{ name: 'database', persistentVolumeClaim: { claimName: signer.embeddedDatabaseClaim } }]
      : []),
  ];
}

function databaseCa({ name, key }: { readonly name: string; readonly key: string }): Record<string, unknown> {
  return { name: 'database-ca', configMap: { name, defaultMode: 0o444, items: [{ key, path: 'ca.crt' }] } };
}

export function secret(name: string, secretName: string, keys?: readonly string[]): Record<string, unknown> {
  const items = keys?.map((key) => ({ key, path: key }));
  return { name, secret: { secretName, defaultMode: SECRET_MODE, ...(items ? { items } : {}) } };
}

export function configMap(name: string, configMapName: string): Record<string, unknown> {
  return { name, configMap: { name: configMapName, defaultMode: 0o444 } };
}

/** The volume of the other node: the node's own from now on, or the one that is read. */
function adoptedVolume({ claimName, mode }: NonNullable<PodPlan['adopt']>): Record<string, unknown> {
  return mode === 'InPlace'
    ? { name: 'data', persistentVolumeClaim: { claimName } }
    : { name: 'adopt', persistentVolumeClaim: { claimName, readOnly: true } };
}

/** Its labels never change, unlike those of the pod: nobody can change a claim template. */
function dataClaim(frame: NodeFrame, plan: PodPlan): Record<string, unknown> {
  return {
    metadata: { name: 'data', labels: claimLabels(frame) },
    spec: {
      accessModes: ['ReadWriteOnce'],
      ...(plan.storage.storageClassName ? { storageClassName: plan.storage.storageClassName } : {}),
      resources: { requests: { storage: plan.storage.size } },
    },
  };
}
