/** The PKCS#11 module of a signer, as the pods need it that load it: the token Job's, and those that sign. */
import { basename } from 'node:path';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { uids } from '@quorum-operator/common/base/names.ts';
import { addressRange, type PolicyRule } from '../workload/network-policy.ts';
import { containerResources, type Environment } from '../workload/resources.ts';
import { containerSecurityContext, SECRET_MODE } from '../workload/security.ts';

export interface ModulePlan extends ModuleSettings {
  readonly image: string;
}

/** All but the image. */
export interface ModuleSettings {
  /** Path in the image. */
  readonly path: string;
  /** Files of the image that the module loads. */
  readonly libraries: readonly string[];
  /** Names of a ConfigMap and a Secret whose files the module reads. */
  readonly configMap?: string | undefined;
  readonly secret?: string | undefined;
  /** What the module reads from the environment of its process. */
  readonly environment: Readonly<Record<string, string>>;
  readonly egress: readonly PolicyRule[];
  readonly softhsm: boolean;
  readonly sessions: number;
  readonly signTimeoutMs: number;
}

/** Where containers find it. */
export const modulePaths = {
  module: '/etc/quorum/hsm',
  config: '/etc/quorum/hsm-config',
} as const;

/** Sessions unless told: SoftHSM computes on the node's own cores, a device takes as many requests as its wire is long. */
const SESSIONS = { softhsm: 8, device: 64 } as const;

/** @throws Error when no image is named and there is no default */
export function modulePlan(signer: HsmSigner, defaultImage: string | undefined): ModulePlan {
  const { module } = signer.spec;
  const image = module.image ?? defaultImage;
  if (!image) {
    const { name } = signer.metadata;
    throw new Error(`HsmSigner ${name} names no module.image and the operator has no default (DEFAULT_SOFTHSM_IMAGE)`);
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
    environment: {
      // beside the module, where no loader looks by itself
      ...(module.libraries.length > 0 ? { LD_LIBRARY_PATH: modulePaths.module } : {}),
      ...Object.fromEntries(module.environment.map(({ name, value }) => [name, value])),
    },
    egress: module.egress.flatMap(({ cidr, ports }) => ports.map((port) => ({ port, peers: [addressRange(cidr)] }))),
    softhsm,
    sessions: module.sessions ?? (softhsm ? SESSIONS.softhsm : SESSIONS.device),
    signTimeoutMs: module.signTimeoutSeconds * 1000,
  };
}

/** Path of the module in containers that have it. */
export function moduleFile({ path }: Pick<ModulePlan, 'path'>): string {
  return `${modulePaths.module}/${basename(path)}`;
}

/** Copies the module out of its image; the sidecar's image knows no vendor. */
export function moduleContainer(environment: Environment, plan: ModulePlan): Record<string, unknown> {
  return {
    name: 'hsm-module',
    image: plan.image,
    imagePullPolicy: 'IfNotPresent',
    command: ['/bin/cp', plan.path, ...plan.libraries, '/hsm/'],
    securityContext: containerSecurityContext(uids.sidecar),
    resources: containerResources('init', environment),
    volumeMounts: [{ name: 'hsm-module', mountPath: '/hsm' }],
  };
}

const hasConfig = ({ configMap, secret }: ModuleSettings) => configMap !== undefined || secret !== undefined;

export function moduleVolumes(plan: ModuleSettings): Record<string, unknown>[] {
  const { configMap, secret } = plan;
  const sources = [
    ...(configMap ? [{ configMap: { name: configMap } }] : []),
    ...(secret ? [{ secret: { name: secret } }] : []),
  ];
  return [
    { name: 'hsm-module', emptyDir: { sizeLimit: '256Mi' } },
    ...(hasConfig(plan) ? [{ name: 'hsm-config', projected: { defaultMode: SECRET_MODE, sources } }] : []),
  ];
}

export function moduleMounts(plan: ModuleSettings): { name: string; mountPath: string; readOnly: boolean }[] {
  return [
    { name: 'hsm-module', mountPath: modulePaths.module, readOnly: true },
    ...(hasConfig(plan) ? [{ name: 'hsm-config', mountPath: modulePaths.config, readOnly: true }] : []),
  ];
}

/** SoftHSM keeps its token in files, which travel packed in a Secret; any other module talks to a device. */
export function isSoftHsm(signer: HsmSigner): boolean {
  return signer.spec.module.path.includes('softhsm');
}
