import { objectNames, ports, uids } from '@quorum-operator/common/base/names.ts';
import type { Container, NetworkPolicy, Service, StatefulSet, Volume } from '@quorum-operator/common/kube/manifests.ts';
import { DATABASE_USER } from '../../../domain/gateway/signer.ts';
import { postgresPolicySpec } from '../../../domain/network/signer-policy.ts';
import { shortHash, stableJson } from '../../../domain/workload/children/hash.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { REPORT_ERRORS } from '../../../domain/workload/pod-status/log-error.ts';
import { podAffinity } from '../../../domain/workload/pod-template/affinity.ts';
import { hardenedCommand } from '../../../domain/workload/pod-template/hardened-command.ts';
import { slowStartProbes } from '../../../domain/workload/pod-template/probes.ts';
import { containerSecurityContext, podDefaults, SECRET_MODE } from '../../../domain/workload/pod-template/security.ts';
import { dataClaim } from '../../../domain/workload/sizing/data-claim.ts';
import { type SignerParent, signerChild, signerLabels, signerSelector } from '../parent.ts';
import { postgresFiles, postgresPaths } from './postgres-config.ts';

export interface PostgresPlan {
  readonly image: string;
  readonly storage: { readonly size: string; readonly storageClassName?: string | undefined };
  /** Regions allowed to hold the organization's data. Empty allows any. */
  readonly regions: readonly string[];
}

/** Pod annotation that changes the pod template whenever the settings change. */
const CONFIG_ANNOTATION = 'quorum-operator.io/config-hash';

function head<Kind extends string>(parent: SignerParent, kind: Kind) {
  return { kind, name: objectNames.postgres(parent.name), ...signerChild(parent, 'postgres') };
}

export function postgresService(parent: SignerParent): Service {
  return manifest(head(parent, 'Service'), {
    spec: {
      type: 'ClusterIP',
      selector: signerSelector(parent, 'postgres'),
      ports: [{ name: 'postgres', port: ports.postgres, targetPort: ports.postgres, protocol: 'TCP' }],
    },
  });
}

export function postgresNetworkPolicy(parent: SignerParent): NetworkPolicy {
  return manifest(head(parent, 'NetworkPolicy'), { spec: postgresPolicySpec(parent.name) });
}

/** For Development only. Uses `OnDelete`, so this controller decides when the pod restarts. */
export function postgresStatefulSet(parent: SignerParent, plan: PostgresPlan): StatefulSet {
  const podLabels = signerLabels(parent, 'postgres');
  const config = shortHash(stableJson(postgresFiles(parent)));
  return manifest(head(parent, 'StatefulSet'), {
    spec: {
      replicas: 1,
      serviceName: objectNames.postgres(parent.name),
      podManagementPolicy: 'Parallel',
      revisionHistoryLimit: 2,
      updateStrategy: { type: 'OnDelete' },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
      selector: { matchLabels: signerSelector(parent, 'postgres') },
      template: {
        metadata: { labels: podLabels, annotations: { [CONFIG_ANNOTATION]: config } },
        spec: {
          ...podDefaults(uids.postgres),
          ...podAffinity({ ...parent, regions: plan.regions }),
          shareProcessNamespace: false,
          terminationGracePeriodSeconds: 60,
          containers: [container(plan)],
          volumes: volumes(parent),
        },
      },
      volumeClaimTemplates: [dataClaim(plan.storage)],
    },
  });
}

function container(plan: PostgresPlan): Container {
  // Without a user name, libpq looks the uid up in /etc/passwd and makes no attempt if it is absent.
  const server = ['--host', postgresPaths.run, '--port', String(ports.postgres), '-U', DATABASE_USER];
  const ready = ['pg_isready', '--quiet', ...server];
  return {
    name: 'postgres',
    image: plan.image,
    imagePullPolicy: 'IfNotPresent',
    // Disable core dumps: the database holds transaction history and sealed credentials.
    command: hardenedCommand('/bin/sh'),
    args: [`${postgresPaths.config}/start.sh`],
    ...REPORT_ERRORS,
    securityContext: containerSecurityContext(uids.postgres),
    resources: { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '512Mi' } },
    ports: [{ name: 'postgres', containerPort: ports.postgres, protocol: 'TCP' }],
    // Request a fast shutdown. On SIGTERM, Postgres would wait for all clients to disconnect.
    lifecycle: {
      preStop: { exec: { command: ['pg_ctl', 'stop', '-D', postgresPaths.data, '-m', 'fast', '--no-wait'] } },
    },
    // An exec probe costs about 0.1 CPU seconds, so probe often only during startup. The 30-minute limit allows for
    // crash recovery.
    ...slowStartProbes(
      { exec: { command: ready }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 900 },
      { exec: { command: ready }, periodSeconds: 30, timeoutSeconds: 5, failureThreshold: 6 },
    ),
    readinessProbe: { exec: { command: ready }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 2 },
    volumeMounts: [
      { name: 'config', mountPath: postgresPaths.config, readOnly: true },
      { name: 'tls', mountPath: postgresPaths.tls, readOnly: true },
      { name: 'organization-ca', mountPath: postgresPaths.organizationCa, readOnly: true },
      { name: 'data', mountPath: postgresPaths.volume },
      { name: 'run', mountPath: postgresPaths.run },
      { name: 'tmp', mountPath: '/tmp' },
    ],
  };
}

function volumes(parent: SignerParent): Volume[] {
  return [
    { name: 'config', configMap: { name: objectNames.postgres(parent.name), defaultMode: 0o444 } },
    // Secret files belong to root and the pod's group. Postgres accepts such a key file with a mode up to 0640.
    { name: 'tls', secret: { secretName: objectNames.postgresTls(parent.name), defaultMode: SECRET_MODE } },
    { name: 'organization-ca', configMap: { name: objectNames.organizationCa, defaultMode: 0o444 } },
    { name: 'run', emptyDir: { sizeLimit: '8Mi' } },
    { name: 'tmp', emptyDir: { sizeLimit: '256Mi' } },
  ];
}
