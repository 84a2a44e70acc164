import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { GROUP, labels, objectNames, uids } from '@quorum-operator/common/base/names.ts';
import {
  type CheckConfig,
  type CheckedToken,
  type CheckReport,
  checkNames,
  TOKEN_ROLES,
  type TokenRole,
} from '@quorum-operator/common/contracts/signer-check.ts';
import { finalSerial } from '@quorum-operator/common/contracts/token-file.ts';
import type {
  ConfigMap,
  Job,
  NetworkPolicy,
  PodSpec,
  Secret,
  Volume,
  VolumeMount,
} from '@quorum-operator/common/kube/manifests.ts';
import { type ModulePlan, moduleFile, moduleMounts, moduleVolumes } from '../../domain/gateway/module.ts';
import { moduleContainers } from '../../domain/gateway/module-containers.ts';
import { pinSecretName, serviceTokenLabel, tokenLabel } from '../../domain/gateway/token-names.ts';
import { secret } from '../../domain/gateway/volumes.ts';
import { secretData } from '../../domain/pki/secrets.ts';
import { childLabels } from '../../domain/workload/children/labels.ts';
import { manifest } from '../../domain/workload/children/manifest.ts';
import { policySpec } from '../../domain/workload/networking/network-policy.ts';
import { podDefaults, SECRET_MODE } from '../../domain/workload/pod-template/security.ts';
import { initSidecarContainer } from '../../domain/workload/pod-template/sidecar.ts';
import { grantPin, PIN_DIRECTORY, type PinMemory } from './pin-memory.ts';

export const REQUEST_ANNOTATION = `${GROUP}/check-request`;
export const MEMORY_KEY = 'memory.json';
export const DEADLINE_SECONDS = 540;

const COMPONENT = 'signer-check';
const CONFIG_KEY = 'config.json';
const paths = { config: '/etc/quorum/check', token: '/etc/quorum/token', softhsm: '/run/softhsm' } as const;

function checkLabels({ metadata, spec }: HsmSigner): Record<string, string> {
  const { consortiumRef, organization } = spec;
  const instance = metadata.name;
  return childLabels({
    program: 'hsm-signer',
    instance,
    consortium: consortiumRef.name,
    organization,
    component: COMPONENT,
  });
}

function head<Kind extends string>(signer: HsmSigner, kind: Kind, name: string) {
  return { kind, name, namespace: signer.metadata.namespace, labels: checkLabels(signer), owner: signer };
}

/** @param pins trimmed PINs, empty if missing from the Secret */
export function checkConfig(
  signer: HsmSigner,
  module: ModulePlan,
  memory: PinMemory,
  pins: Readonly<Record<TokenRole, string>>,
): CheckConfig {
  const { spec, status } = signer;
  const token = (
    role: TokenRole,
    label: string,
    serial: string | undefined,
    keys: CheckedToken['keys'],
  ): CheckedToken => ({
    label,
    ...(serial === undefined ? {} : { serial: finalSerial(serial, spec.token.replacements ?? []) }),
    keys,
    pin: grantPin(signer, memory, role, label, pins[role]),
  });
  const accounts = (status?.accounts ?? []).map(({ name, keyId, address }) => ({ name, id: keyId, address }));
  const service = status?.service;
  return {
    modulePath: moduleFile(module),
    environment: module.environment,
    daemon: module.daemon !== undefined,
    ...(module.softhsm && { softhsm: { archiveFile: `${paths.token}/token.tar.gz`, directory: paths.softhsm } }),
    exportable: spec.token.exportable === true,
    sessions: module.sessions,
    signTimeoutMs: module.signTimeoutMs,
    salt: memory.salt,
    account: token('account', tokenLabel(signer), status?.token?.serial ?? spec.token.serial, accounts),
    service: token(
      'service',
      service?.label ?? serviceTokenLabel(signer),
      service?.serial ?? spec.token.service.serial,
      service ? [{ name: 'service', id: service.keyId, address: service.address }] : [],
    ),
  };
}

/** Records rejected PINs. Also holds the Job's configuration, which contains the salt and fingerprints. */
export function memorySecret(signer: HsmSigner, memory: PinMemory, config?: CheckConfig): Secret {
  const data = secretData({ [MEMORY_KEY]: JSON.stringify(memory), [CONFIG_KEY]: JSON.stringify(config ?? {}) });
  return manifest(head(signer, 'Secret', checkNames.memory(signer.metadata.name)), { type: 'Opaque', data });
}

export function reportConfigMap(signer: HsmSigner, request: string, report: CheckReport): ConfigMap {
  const data = { request, report: JSON.stringify(report, null, 2) };
  return manifest(head(signer, 'ConfigMap', checkNames.report(signer.metadata.name)), { data });
}

/** Allows the Job egress only to the HSM, not even to the API server. */
export function checkNetworkPolicy(signer: HsmSigner, module: ModulePlan): NetworkPolicy {
  const { name } = signer.metadata;
  const spec = policySpec({ [labels.instance]: name, [labels.component]: COMPONENT }, [], module.egress);
  return manifest(head(signer, 'NetworkPolicy', checkNames.report(name)), { spec });
}

export interface CheckPlan {
  readonly request: string;
  readonly sidecarImage: string;
  readonly module: ModulePlan;
  readonly config: CheckConfig;
  /** The memory Secret owns the Job. If the signer did, a rejected check pod would change the signer's status. */
  readonly memoryUid: string;
}

/** The Job is never retried, because a retry would be another login attempt. */
export function checkJob(signer: HsmSigner, plan: CheckPlan): Job {
  const { name, namespace } = signer.metadata;
  const { environment } = signer.spec;
  const storage = volumes(signer, plan);
  const check = initSidecarContainer({
    name: 'check',
    command: 'hsm-check',
    image: plan.sidecarImage,
    configFile: `${paths.config}/${CONFIG_KEY}`,
    environment,
    mounts: [
      ...moduleMounts(plan.module),
      ...storage.map(
        ([mountPath, { name: volume, emptyDir }]): VolumeMount => ({
          name: volume,
          mountPath,
          readOnly: !emptyDir,
        }),
      ),
    ],
  });
  const pod: PodSpec = {
    ...podDefaults(uids.sidecar),
    shareProcessNamespace: false,
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 5,
    // The report quotes the output of `cp`, but not that of the daemon, which sees PINs.
    initContainers: moduleContainers(environment, plan.module),
    containers: [check],
    volumes: [...moduleVolumes(plan.module), ...storage.map(([, volume]) => volume)],
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: checkNames.job(name),
      namespace,
      labels: checkLabels(signer),
      annotations: { [REQUEST_ANNOTATION]: plan.request },
      ownerReferences: [{ apiVersion: 'v1', kind: 'Secret', name: checkNames.memory(name), uid: plan.memoryUid }],
    },
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: DEADLINE_SECONDS,
      // Leaves time to read the daemon's log.
      ttlSecondsAfterFinished: 3_600,
      template: { metadata: { labels: checkLabels(signer) }, spec: pod },
    },
  };
}

/** Mounts only the PINs that may be tried. */
function volumes(signer: HsmSigner, { config, module }: CheckPlan): [mountPath: string, volume: Volume][] {
  const { name } = signer.metadata;
  const pins = TOKEN_ROLES.filter((role) => config[role].pin.kind === 'granted').map((role) => `${role}-pin`);
  const all: ReturnType<typeof volumes> = [
    [paths.config, secret('config', checkNames.memory(name), [CONFIG_KEY])],
    ['/tmp', { name: 'tmp', emptyDir: { sizeLimit: '64Mi' } }],
  ];
  if (pins.length > 0) all.push([PIN_DIRECTORY, secret('pin', pinSecretName(signer), pins)]);
  if (module.softhsm) {
    const token: Volume['secret'] = { secretName: objectNames.token(name), defaultMode: SECRET_MODE, optional: true };
    all.push([paths.token, { name: 'token', secret: token }]);
    all.push([paths.softhsm, { name: 'softhsm', emptyDir: { medium: 'Memory', sizeLimit: '8Mi' } }]);
  }
  return all;
}
