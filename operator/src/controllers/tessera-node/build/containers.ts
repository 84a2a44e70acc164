import { ports, TESSERA_SIDECAR, uids } from '@quorum-operator/common/base/names.ts';
import type { Container, EnvVar, VolumeMount } from '@quorum-operator/common/kube/manifests.ts';
import { jvmOptions, NO_OTHER_OPTIONS } from '../../../domain/tessera/jvm-options.ts';
import type { TesseraParent } from '../../../domain/tessera/parent.ts';
import { VAULT_FOLDER, vaultKinds } from '../../../domain/tessera/vaults.ts';
import { REPORT_ERRORS } from '../../../domain/workload/pod-status/log-error.ts';
import { hardenedCommand } from '../../../domain/workload/pod-template/hardened-command.ts';
import { slowStartProbes } from '../../../domain/workload/pod-template/probes.ts';
import { containerSecurityContext } from '../../../domain/workload/pod-template/security.ts';
import { initSidecarContainer, sidecarContainer } from '../../../domain/workload/pod-template/sidecar.ts';
import { containerResources } from '../../../domain/workload/sizing/resources.ts';
import { KEYS_FILE } from './config.ts';
import { logOptions } from './logging.ts';
import {
  DATABASE_RECORD_PATH,
  keysPaths,
  Q2T_SOCKET,
  THIRD_PARTY_SOCKET,
  tesseraPaths,
  tesseraSidecarPaths,
} from './paths.ts';
import type { TesseraPodPlan } from './pod-plan.ts';
import { MEMBERS_PASSWORD } from './tessera-config.ts';

/**
 * Shell commands that prepare the sockets. A socket left by a killed process would keep Tessera from starting. The umask
 * gives write access to the sidecar, which runs as another user in the pod's group.
 */
const SOCKET_READY = ['umask 007', `rm -f ${THIRD_PARTY_SOCKET}`, `rm -f ${Q2T_SOCKET}`];

/** Time for a pod's deletion to reach every Kubernetes node. */
const DRAIN_SECONDS = 5;

/** Returns a shell command that exports a file's content, which keeps the value out of the pod template. */
const fromFile = (variable: string, file: string) => `${variable}="$(cat ${file})" && export ${variable}`;

function secretVariables(plan: TesseraPodPlan): string[] {
  const kinds = vaultKinds(plan.vaults);
  const credentials = kinds.flatMap(({ type, environment }) =>
    Object.entries(environment).map(([key, variable]) =>
      fromFile(variable, `${VAULT_FOLDER}/${type.toLowerCase()}/${key}`),
    ),
  );
  const stores = kinds.flatMap(({ stores: all }) =>
    all.map(({ file, variable }) => fromFile(variable, `${VAULT_FOLDER}/${file}/password`)),
  );
  return [...credentials, ...stores];
}

export function tesseraContainer(parent: TesseraParent, plan: TesseraPodPlan): Container {
  const folder = plan.password ? tesseraPaths.keyFiles : tesseraPaths.config;
  const variables = vaultKinds(plan.vaults).flatMap(({ variables: all }) => Object.entries(all));
  const resources = containerResources('tessera', parent.environment, plan.resources);
  return {
    name: 'tessera',
    image: plan.images.tessera,
    imagePullPolicy: 'IfNotPresent',
    command: hardenedCommand('/tessera/bin/tessera', [NO_OTHER_OPTIONS, ...SOCKET_READY, ...secretVariables(plan)]),
    args: ['-configfile', `${folder}/config.json`],
    ...REPORT_ERRORS,
    env: [
      { name: 'JAVA_OPTS', value: [...jvmOptions(resources), ...logOptions(plan.vaults)].join(' ') },
      { name: 'TESSERA_SERVER_TRUSTSTORE_PWD', value: MEMBERS_PASSWORD },
      { name: 'TESSERA_CLIENT_TRUSTSTORE_PWD', value: MEMBERS_PASSWORD },
      // Tessera expects the path of a file here, not the secret itself (see its class EnvironmentVariables).
      ...(plan.password ? [{ name: 'TESSERA_CONFIG_SECRET', value: `${tesseraPaths.keyFiles}/master-secret` }] : []),
      ...variables.map(([name, value]): EnvVar => ({ name, value })),
    ],
    securityContext: containerSecurityContext(uids.tessera),
    resources,
    ports: [
      { name: 'p2p', containerPort: ports.tesseraPeer, protocol: 'TCP' },
      { name: 'q2t', containerPort: ports.tesseraQ2T, protocol: 'TCP' },
    ],
    ...probes(),
    // Keep serving until the pod is removed from all Service endpoints.
    lifecycle: { preStop: { sleep: { seconds: DRAIN_SECONDS } } },
    volumeMounts: [
      { name: 'config', mountPath: tesseraPaths.config, readOnly: true },
      { name: 'tls', mountPath: tesseraPaths.tls, readOnly: true },
      { name: 'key-files', mountPath: tesseraPaths.keyFiles, readOnly: true },
      { name: 'third-party', mountPath: tesseraPaths.thirdParty },
      ...vaultMounts(plan),
      ...(plan.driver
        ? [{ name: 'driver', mountPath: tesseraPaths.driver, subPath: DRIVER_FILE, readOnly: true }]
        : []),
      ...(plan.storage ? [{ name: 'data', mountPath: tesseraPaths.data }] : []),
      { name: 'tessera-tmp', mountPath: '/tmp' },
    ],
  };
}

/** Startup timeout, after which the kubelet kills the container. */
export const START_SECONDS = 180;

/**
 * Probes go through the Tessera sidecar, because the kubelet has no client certificate. Readiness also requires keys
 * and the database.
 */
function probes(): Pick<Container, 'startupProbe' | 'readinessProbe' | 'livenessProbe'> {
  const probe = (path: string, periodSeconds: number, failureThreshold: number) => ({
    httpGet: { path, port: ports.probes },
    periodSeconds,
    timeoutSeconds: 3,
    failureThreshold,
  });
  return {
    ...slowStartProbes(probe('/livez/tessera', 1, START_SECONDS), probe('/livez/tessera', 10, 6)),
    readinessProbe: probe('/readyz', 5, 3),
  };
}

function vaultMounts(plan: TesseraPodPlan): VolumeMount[] {
  const kinds = vaultKinds(plan.vaults);
  const names = kinds.flatMap(({ type, stores }) => [type.toLowerCase(), ...stores.map(({ file }) => file)]);
  return names.map(
    (name): VolumeMount => ({ name: `vault-${name}`, mountPath: `${VAULT_FOLDER}/${name}`, readOnly: true }),
  );
}

function databaseMounts({ storage }: TesseraPodPlan): VolumeMount[] {
  return [
    { name: 'database-record', mountPath: DATABASE_RECORD_PATH, readOnly: true },
    ...(storage ? [{ name: 'data', mountPath: tesseraPaths.data, readOnly: true }] : []),
  ];
}

/** Writes keys and credentials to memory. Only this init container mounts the key Secrets. */
export function keysContainer(parent: TesseraParent, plan: TesseraPodPlan): Container {
  return initSidecarContainer({
    name: 'keys',
    command: 'tessera-keys',
    image: plan.images.sidecar,
    configFile: `${keysPaths.config}/${KEYS_FILE}`,
    environment: parent.environment,
    mounts: [
      { name: 'keys-config', mountPath: keysPaths.config, readOnly: true },
      { name: 'tls', mountPath: keysPaths.tls, readOnly: true },
      { name: 'organization-ca', mountPath: keysPaths.organizationCa, readOnly: true },
      ...plan.keys.map(
        ({ name }): VolumeMount => ({
          name: `key-${name}`,
          mountPath: `${keysPaths.secrets}/${name}`,
          readOnly: true,
        }),
      ),
      ...(plan.password ? [{ name: 'database-password', mountPath: keysPaths.databasePassword, readOnly: true }] : []),
      ...databaseMounts(plan),
      { name: 'key-files', mountPath: tesseraPaths.keyFiles },
      { name: 'keys-tmp', mountPath: '/tmp' },
    ],
  });
}

const DRIVER_FILE = 'postgresql.jar';
const DRIVER_FOLDER = '/driver-volume';

export function driverContainer(parent: TesseraParent, { driver }: TesseraPodPlan): Container[] {
  if (!driver) return [];
  return [
    {
      name: 'driver',
      image: driver.image,
      imagePullPolicy: 'IfNotPresent',
      command: ['cp', driver.path, `${DRIVER_FOLDER}/${DRIVER_FILE}`],
      securityContext: containerSecurityContext(uids.tessera),
      resources: containerResources('init', parent.environment),
      volumeMounts: [{ name: 'driver', mountPath: DRIVER_FOLDER }],
    },
  ];
}

export function tesseraSidecarContainer(parent: TesseraParent, plan: TesseraPodPlan): Container {
  return sidecarContainer({
    name: TESSERA_SIDECAR,
    image: plan.images.sidecar,
    configFile: `${tesseraSidecarPaths.config}/${TESSERA_SIDECAR}.json`,
    environment: parent.environment,
    resources: plan.sidecarResources,
    ports: [],
    mounts: [
      { name: `${TESSERA_SIDECAR}-config`, mountPath: tesseraSidecarPaths.config, readOnly: true },
      { name: 'tls', mountPath: tesseraSidecarPaths.tls, readOnly: true },
      { name: 'operator-ca', mountPath: tesseraSidecarPaths.operatorCa, readOnly: true },
      { name: 'organization-ca', mountPath: tesseraSidecarPaths.organizationCa, readOnly: true },
      { name: 'members-ca', mountPath: tesseraSidecarPaths.membersCa, readOnly: true },
      { name: 'third-party', mountPath: tesseraPaths.thirdParty, readOnly: true },
      ...databaseMounts(plan),
      { name: 'companion-tmp', mountPath: '/tmp' },
    ],
  });
}
