import { HSM_DAEMON, uids } from '@quorum-operator/common/base/names.ts';
import type { Container } from '@quorum-operator/common/kube/manifests.ts';
import { REPORT_ERRORS } from '../workload/pod-status/log-error.ts';
import { hardenedCommand } from '../workload/pod-template/hardened-command.ts';
import { containerSecurityContext } from '../workload/pod-template/security.ts';
import { containerResources, type Environment } from '../workload/sizing/resources.ts';
import { daemonMounts, type ModulePlan, moduleFile, moduleMounts } from './module.ts';

export function moduleContainers(environment: Environment, plan: ModulePlan): Container[] {
  return [moduleContainer(environment, plan), ...daemonContainers(environment, plan)];
}

/** Copies the module out of the vendor's image, because the sidecar image contains no vendor code. */
function moduleContainer(environment: Environment, plan: ModulePlan): Container {
  return {
    name: 'hsm-module',
    image: plan.image,
    imagePullPolicy: 'IfNotPresent',
    command: ['/bin/cp', plan.path, ...plan.libraries, '/hsm/'],
    ...REPORT_ERRORS,
    securityContext: containerSecurityContext(uids.sidecar),
    resources: containerResources('init', environment),
    volumeMounts: [{ name: 'hsm-module', mountPath: '/hsm' }],
  };
}

/**
 * Builds the HSM daemon as a native sidecar, so that Jobs can finish. It has its own UID, because signing pods share a
 * process namespace and the gateway's UID could read the PIN through /proc. It has no startup probe: geth must not wait
 * for an HSM, and the gateway retries. Its log is not copied into the status, because the daemon handles PINs and might
 * print them.
 */
function daemonContainers(environment: Environment, plan: ModulePlan): Container[] {
  const { daemon } = plan;
  if (!daemon) return [];
  return [
    {
      name: HSM_DAEMON,
      image: daemon.image ?? plan.image,
      imagePullPolicy: 'IfNotPresent',
      restartPolicy: 'Always',
      // The umask lets the module use the daemon's sockets through the pod's fsGroup. The program is the first of `args`.
      command: hardenedCommand('', ['umask 0007']).with(-1, HSM_DAEMON),
      args: daemon.command,
      workingDir: daemon.workingDir || undefined,
      env: daemon.environment?.length ? daemon.environment : undefined,
      securityContext: containerSecurityContext(uids.hsmDaemon),
      resources: containerResources('sidecar', environment, daemon.resources),
      volumeMounts: daemonMounts(plan),
    },
  ];
}

/** A Job waits for the HSM daemon, because each retry is a new pod that would race the daemon again. */
export function jobInitContainers(environment: Environment, plan: ModulePlan, sidecarImage: string): Container[] {
  const wait: Container = {
    name: 'hsm-wait',
    image: sidecarImage,
    imagePullPolicy: 'IfNotPresent',
    command: hardenedCommand('/usr/local/bin/node'),
    args: ['/app/main.mjs', 'hsm-wait', moduleFile(plan), JSON.stringify(plan.environment)],
    securityContext: containerSecurityContext(uids.sidecar),
    resources: containerResources('init', environment),
    volumeMounts: [...moduleMounts(plan), { name: 'tmp', mountPath: '/tmp' }],
  };
  return [...moduleContainers(environment, plan), ...(plan.daemon && !plan.softhsm ? [wait] : [])];
}
