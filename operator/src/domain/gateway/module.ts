import { basename } from 'node:path';
import { DEFAULT_CONFIG_PATH } from '@quorum-operator/common/api/hsm-module.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSM_DAEMON, uids } from '@quorum-operator/common/base/names.ts';
import { HSM_WORKING_DIR } from '@quorum-operator/common/contracts/hsm-environment.ts';
import type { Volume, VolumeMount, VolumeProjection } from '@quorum-operator/common/kube/manifests.ts';
import { addressRange, type PolicyRule } from '../workload/networking/network-policy.ts';
import { SECRET_MODE } from '../workload/pod-template/security.ts';

export interface ModulePlan extends ModuleSettings {
  readonly image: string;
}

export interface ModuleSettings {
  /** Path of the module in its image. */
  readonly path: string;
  /** Other files in the image that the module loads. */
  readonly libraries: readonly string[];
  /** Names of a ConfigMap and a Secret whose files the module reads. */
  readonly configMap?: string | undefined;
  readonly secret?: string | undefined;
  /** Mount path of those files, if not the default. */
  readonly configPath?: string | undefined;
  /** Empty directories that the module and the daemon share. */
  readonly writablePaths?: readonly string[] | undefined;
  readonly daemon?: HsmSigner['spec']['module']['daemon'];
  readonly environment: Readonly<Record<string, string>>;
  readonly egress: readonly PolicyRule[];
  readonly softhsm: boolean;
  readonly sessions: number;
  readonly signTimeoutMs: number;
}

export const modulePaths = {
  module: '/etc/quorum/hsm',
  config: DEFAULT_CONFIG_PATH,
} as const;

/** Defaults. SoftHSM is limited by the host's cores. A device needs more sessions to hide network latency. */
const SESSIONS = { softhsm: 8, device: 64 } as const;

/** @throws Error if the spec names no image and there is no default */
export function modulePlan(signer: HsmSigner, defaultImage: string | undefined): ModulePlan {
  const { module } = signer.spec;
  const image = module.image ?? defaultImage;
  if (!image) {
    const { name } = signer.metadata;
    throw new Error(
      `HsmSigner ${name} does not set spec.module.image and the operator has no default (DEFAULT_SOFTHSM_IMAGE)`,
    );
  }
  return { image, ...moduleSettings(signer) };
}

export function moduleSettings(signer: HsmSigner): ModuleSettings {
  const { module } = signer.spec;
  const softhsm = isSoftHsm(signer);
  return {
    path: module.path,
    libraries: module.libraries,
    configMap: module.config?.configMapRef?.name,
    secret: module.config?.secretRef?.name,
    configPath: module.config?.mountPath,
    writablePaths: module.writablePaths,
    daemon: module.daemon,
    environment: {
      // The libraries are next to the module, where the loader does not search by default.
      ...(module.libraries.length > 0 ? { LD_LIBRARY_PATH: modulePaths.module } : {}),
      ...(module.workingDir ? { [HSM_WORKING_DIR]: module.workingDir } : {}),
      ...Object.fromEntries(module.environment.map(({ name, value }) => [name, value])),
    },
    egress: module.egress.flatMap(({ cidr, ports }) => ports.map((port) => ({ port, peers: [addressRange(cidr)] }))),
    softhsm,
    sessions: module.sessions ?? (softhsm ? SESSIONS.softhsm : SESSIONS.device),
    signTimeoutMs: module.signTimeoutSeconds * 1000,
  };
}

export function moduleFile({ path }: Pick<ModulePlan, 'path'>): string {
  return `${modulePaths.module}/${basename(path)}`;
}

const hasConfig = ({ configMap, secret }: ModuleSettings) => configMap !== undefined || secret !== undefined;

export function moduleVolumes(plan: ModuleSettings): Volume[] {
  const { configMap, secret } = plan;
  const sources: VolumeProjection[] = [
    ...(configMap ? [{ configMap: { name: configMap } }] : []),
    ...(secret ? [{ secret: { name: secret } }] : []),
  ];
  return [
    { name: 'hsm-module', emptyDir: { sizeLimit: '256Mi' } },
    ...(hasConfig(plan) ? [{ name: 'hsm-config', projected: { defaultMode: SECRET_MODE, sources } }] : []),
    ...[...sharedMounts(plan), ...daemonOwnMounts(plan)].map(
      ({ name }): Volume => ({ name, emptyDir: { sizeLimit: '256Mi' } }),
    ),
  ];
}

export function moduleMounts(plan: ModuleSettings): VolumeMount[] {
  return [
    { name: 'hsm-module', mountPath: modulePaths.module, readOnly: true },
    ...configMounts(plan),
    ...sharedMounts(plan),
  ];
}

export function daemonMounts(plan: ModuleSettings): VolumeMount[] {
  return [...configMounts(plan), ...sharedMounts(plan), ...daemonOwnMounts(plan)];
}

function configMounts(plan: ModuleSettings): VolumeMount[] {
  const mountPath = plan.configPath ?? modulePaths.config;
  return hasConfig(plan) ? [{ name: 'hsm-config', mountPath, readOnly: true }] : [];
}

function sharedMounts({ writablePaths = [] }: ModuleSettings): VolumeMount[] {
  return writablePaths.map((mountPath, index): VolumeMount => ({ name: `hsm-writable-${index}`, mountPath }));
}

function daemonOwnMounts({ daemon }: ModuleSettings): VolumeMount[] {
  const paths = daemon ? ['/tmp', ...(daemon.writablePaths ?? [])] : [];
  return paths.map((mountPath, index): VolumeMount => ({ name: `${HSM_DAEMON}-${index}`, mountPath }));
}

/** The daemon's entry in a gateway's `evidence.processes`, so that the checklist inspects its processes. */
export function daemonProcesses(plan: ModuleSettings | undefined): { container: string; uid: number }[] {
  return plan?.daemon ? [{ container: HSM_DAEMON, uid: uids.hsmDaemon }] : [];
}

/** SoftHSM's token files are stored as an archive in a Secret. Any other module uses a device. */
export function isSoftHsm(signer: HsmSigner): boolean {
  return signer.spec.module.path.includes('softhsm');
}
