import { objectNames, uids } from '@quorum-operator/common/base/names.ts';
import type { TokenConfig } from '@quorum-operator/common/contracts/token-config.ts';
import { EXIT_LOGINS_NOT_SEPARATED, EXIT_PIN_REFUSED } from '@quorum-operator/common/contracts/token-exit-codes.ts';
import type { ConfigMap, Container, EnvVar, Job, Volume } from '@quorum-operator/common/kube/manifests.ts';
import { type ModulePlan, moduleFile, moduleMounts, moduleVolumes } from '../../../domain/gateway/module.ts';
import { jobInitContainers } from '../../../domain/gateway/module-containers.ts';
import { stableJson } from '../../../domain/workload/children/hash.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { hardenedCommand } from '../../../domain/workload/pod-template/hardened-command.ts';
import { containerSecurityContext, podDefaults, SECRET_MODE } from '../../../domain/workload/pod-template/security.ts';
import { containerResources } from '../../../domain/workload/sizing/resources.ts';
import { GENERATION_ANNOTATION, PIN_RECORD_ANNOTATION, PIN_VERSION_ANNOTATION } from '../observation.ts';
import { type SignerParent, signerChild, signerLabels } from '../parent.ts';

/** Identifies a PKCS#11 token. Without a serial, the label must be unique. */
interface TokenName {
  readonly label: string;
  readonly serial?: string | undefined;
}

export interface TokenPlan {
  readonly sidecarImage: string;
  readonly module: ModulePlan;
  readonly pinSecret: string;
  /** resourceVersion of the PIN Secret, recorded so that a rejected PIN is not tried again. */
  readonly pinVersion?: string | undefined;
  readonly pinRecord?: string | undefined;
  /** Generation of the HsmSigner. A Job that refused the signer is replaced when the spec changes. */
  readonly generation?: number | undefined;
  readonly exportable?: boolean | undefined;
  readonly replacement?: TokenConfig['replacement'];
  readonly token: TokenName;
  readonly service: TokenName;
  readonly keys: readonly {
    readonly name: string;
    readonly label: string;
    /** Address of a key that was generated earlier. */
    readonly address?: string | undefined;
    readonly imported?: { readonly address: string } | undefined;
  }[];
}

const paths = {
  config: '/etc/quorum/token-init',
  pin: '/etc/quorum/pin',
  softhsm: '/run/softhsm',
  apiServer: '/var/run/secrets/quorum-operator',
} as const;

/** Label of the key that signs checkpoints. The service user may share a device with other users. */
const SERVICE_KEY_LABEL = 'service';

/** Lifetime of the Job's API token. This is the minimum that Kubernetes issues. */
const TOKEN_SECONDS = 600;

/** Contains the paths of PIN files, never a PIN. */
export function tokenConfig(parent: SignerParent, plan: TokenPlan): TokenConfig {
  return {
    modulePath: moduleFile(plan.module),
    ...(plan.module.softhsm
      ? { softhsm: { directory: paths.softhsm, securityOfficerPinFile: `${paths.pin}/so-pin` } }
      : {}),
    pins: { serviceFile: `${paths.pin}/service-pin`, accountFile: `${paths.pin}/account-pin` },
    account: { ...tokenName(plan.token), keys: plan.keys.map(keyConfig) },
    service: { ...tokenName(plan.service), keys: [{ name: 'service', label: SERVICE_KEY_LABEL }], sealing: true },
    ...(plan.exportable ? { exportable: true } : {}),
    ...(plan.replacement ? { replacement: plan.replacement } : {}),
    secret: { namespace: parent.namespace, name: objectNames.token(parent.name) },
    apiServer: { tokenFile: `${paths.apiServer}/token`, caFile: `${paths.apiServer}/ca.crt` },
  };
}

function keyConfig({
  name,
  label,
  address,
  imported,
}: TokenPlan['keys'][number]): TokenConfig['account']['keys'][number] {
  return { name, label, ...(address === undefined ? {} : { address }), ...(imported ? { imported } : {}) };
}

function tokenName({ label, serial }: TokenName): { label: string; serial?: string } {
  return serial === undefined ? { label } : { label, serial };
}

export function tokenConfigMap(parent: SignerParent, plan: TokenPlan): ConfigMap {
  return manifest(
    { kind: 'ConfigMap', name: objectNames.token(parent.name), ...signerChild(parent, 'signer-token') },
    { data: { 'config.json': `${stableJson(tokenConfig(parent, plan), 2)}\n` } },
  );
}

/**
 * Builds Job `<signer>-token`, which generates missing keys (and, with SoftHSM, the token) and records them in Secret
 * `<signer>-token`.
 *
 * The Job is created, not applied, because a Job's template is immutable. Reruns leave existing keys unchanged. A
 * rejected PIN fails the Job without retries, because tokens lock after a few wrong PINs.
 */
export function tokenJob(parent: SignerParent, plan: TokenPlan): Job {
  const labels = signerLabels(parent, 'signer-token');
  return manifest(
    {
      kind: 'Job',
      name: objectNames.token(parent.name),
      namespace: parent.namespace,
      labels,
      owner: parent.owner,
      annotations: {
        [PIN_VERSION_ANNOTATION]: plan.pinVersion ?? '',
        ...(plan.pinRecord === undefined ? {} : { [PIN_RECORD_ANNOTATION]: plan.pinRecord }),
        ...(plan.generation === undefined ? {} : { [GENERATION_ANNOTATION]: `${plan.generation}` }),
      },
    },
    {
      spec: {
        backoffLimit: 4,
        podFailurePolicy: {
          rules: [
            {
              action: 'FailJob',
              onExitCodes: {
                containerName: 'token-init',
                operator: 'In',
                values: [EXIT_PIN_REFUSED, EXIT_LOGINS_NOT_SEPARATED],
              },
            },
          ],
        },
        activeDeadlineSeconds: 600,
        template: {
          metadata: { labels },
          spec: {
            ...podDefaults(uids.sidecar),
            shareProcessNamespace: false,
            serviceAccountName: objectNames.token(parent.name),
            restartPolicy: 'Never',
            terminationGracePeriodSeconds: 5,
            initContainers: jobInitContainers(parent.environment, plan.module, plan.sidecarImage),
            containers: [container(parent, plan)],
            volumes: volumes(parent, plan),
          },
        },
      },
    },
  );
}

function container(parent: SignerParent, plan: TokenPlan): Container {
  const { environment } = plan.module;
  return {
    name: 'token-init',
    image: plan.sidecarImage,
    imagePullPolicy: 'IfNotPresent',
    command: hardenedCommand('/usr/local/bin/node'),
    args: ['/app/main.mjs', 'token-init', '--config', `${paths.config}/config.json`],
    env:
      Object.keys(environment).length > 0
        ? Object.entries(environment).map(([name, value]): EnvVar => ({ name, value }))
        : undefined,
    securityContext: containerSecurityContext(uids.sidecar),
    resources: containerResources(plan.keys.some(({ address }) => address) ? 'init' : 'firstToken', parent.environment),
    volumeMounts: [
      { name: 'config', mountPath: paths.config, readOnly: true },
      ...moduleMounts(plan.module),
      { name: 'pin', mountPath: paths.pin, readOnly: true },
      // An HSM client library may write logs and caches to /tmp, as it does in gateway pods.
      plan.module.softhsm ? { name: 'softhsm', mountPath: paths.softhsm } : { name: 'tmp', mountPath: '/tmp' },
      { name: 'api-server', mountPath: paths.apiServer, readOnly: true },
    ],
  };
}

function volumes(parent: SignerParent, plan: TokenPlan): Volume[] {
  return [
    { name: 'config', configMap: { name: objectNames.token(parent.name), defaultMode: 0o444 } },
    ...moduleVolumes(plan.module),
    { name: 'pin', secret: { secretName: plan.pinSecret, defaultMode: SECRET_MODE } },
    // Keep the unpacked token in memory, off the Kubernetes node's disk.
    plan.module.softhsm
      ? { name: 'softhsm', emptyDir: { medium: 'Memory', sizeLimit: '8Mi' } }
      : { name: 'tmp', emptyDir: { sizeLimit: '64Mi' } },
    {
      name: 'api-server',
      projected: {
        defaultMode: SECRET_MODE,
        sources: [
          { serviceAccountToken: { path: 'token', expirationSeconds: TOKEN_SECONDS } },
          { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
        ],
      },
    },
  ];
}
