import { type PodSettings, RESERVED_LABELS, reservedPattern } from '@quorum-operator/common/api/pod.ts';
import { GATEWAY, GROUP, labels, ports } from '@quorum-operator/common/base/names.ts';
import type { Affinity, Container, Job, Pod, PodSpec } from '@quorum-operator/common/kube/manifests.ts';
import { withPodSettings } from '@quorum-operator/operator/domain/workload/pod-template/pod-settings.ts';
import type { RelayPlacement } from './choose.ts';

/** The Job's deadline is kept this far ahead, so that Kubernetes removes the relay if the command is killed. */
export const LEASE_SECONDS = 90;

/** The relay listens on loopback, so only a port-forward reaches it. */
export const RELAY_PORT = 8443;

/**
 * Source of the relay, passed as text so that it needs only Node.js from the sidecar image. Arguments: the gateway's
 * host and port, and the listen port. The relay starts each connection with one line, `OK` or a connect error code, and
 * then passes bytes unchanged.
 *
 * On SIGTERM, the relay lets the gateway close each connection, so that the TLS alert reaches the command immediately.
 * containerd closes the port-forward only later, and a request on an idle connection would be lost in between.
 */
export const RELAY_PROGRAM = `
const net = require('node:net');
const [host, port, listen] = process.argv.slice(1);
const gateways = new Set();
process.on('SIGTERM', () => {
  server.close(() => process.exit(0));
  for (const gateway of gateways) gateway.end();
});
const server = net.createServer({ noDelay: true }, (client) => {
  const gateway = net.connect({ host, port: Number(port), noDelay: true, timeout: 5000 });
  gateways.add(gateway.on('close', () => gateways.delete(gateway)));
  let connected = false;
  gateway.on('timeout', () => gateway.destroy(Object.assign(new Error(), { code: 'ETIMEDOUT' })));
  gateway.on('error', (error) => (connected ? client.destroy() : client.resume().end(error.code + '\\n')));
  gateway.on('connect', () => {
    connected = true;
    client.write('OK\\n');
    client.pipe(gateway.setTimeout(0)).pipe(client);
  });
  client.on('error', () => {}).on('close', () => gateway.destroy());
});
server.listen(Number(listen), '127.0.0.1', () => console.log(server.address().port));
`;

const RESERVED = new RegExp(reservedPattern(RESERVED_LABELS));

export function relayJob(name: string, placement: RelayPlacement, image?: string): Job {
  const { spec: gateway, metadata } = placement.gatewayPod;
  const containers = [...gateway.containers, ...(gateway.initContainers ?? [])];
  const own = { [labels.name]: 'quorum-relay', [labels.managedBy]: 'kubectl-quorum' };
  // Inherit user-defined labels, such as those that a policy engine requires on every pod.
  const configured = Object.fromEntries(Object.entries(metadata.labels ?? {}).filter(([key]) => !RESERVED.test(key)));
  const container: Container = {
    name: 'relay',
    image: image ?? containers.find((one) => one.name === GATEWAY)?.image,
    imagePullPolicy: 'IfNotPresent',
    command: ['/usr/local/bin/node', '-e', RELAY_PROGRAM, placement.host, `${ports.gateway}`, `${RELAY_PORT}`],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: { requests: { cpu: '10m', memory: '32Mi' }, limits: { cpu: '1', memory: '128Mi' } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
  };
  const pod: PodSpec = {
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    // The sidecar image sets its own user. Omitting the uid lets OpenShift assign one from the namespace's range.
    securityContext: {
      runAsNonRoot: true,
      seccompProfile: { type: 'RuntimeDefault' },
      runAsUser: image ? 10100 : undefined,
    },
    // The gateway's Kubernetes node has the image, so no pull is needed there.
    affinity: gateway.nodeName ? preferNode(gateway.nodeName) : undefined,
    // A pod with an application's labels must never be Ready, or the application's Services would send it traffic.
    readinessGates: Object.keys(placement.labels).length > 0 ? [{ conditionType: `${GROUP}/never` }] : undefined,
    containers: [container],
  };
  const job: Job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, namespace: placement.namespace, labels: { ...configured, ...own } },
    spec: {
      backoffLimit: 0,
      activeDeadlineSeconds: LEASE_SECONDS,
      ttlSecondsAfterFinished: 0,
      template: { metadata: { labels: { ...own, ...placement.labels } }, spec: pod },
    },
  };
  // The API server has validated these fields. Its types have plain strings where PodSettings has enums.
  const { nodeSelector, tolerations, imagePullSecrets } = gateway as PodSettings;
  return withPodSettings(job, { labels: configured, nodeSelector, tolerations, imagePullSecrets });
}

function preferNode(name: string): Affinity {
  return {
    nodeAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [
        { weight: 100, preference: { matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }] } },
      ],
    },
  };
}

export type RelayState = { kind: 'running' } | { kind: 'starting' | 'failed'; reason: string };

const PULL_FAILED = /^(ImagePullBackOff|ErrImageNeverPull|InvalidImageName)$/;

export function relayState({ metadata, spec, status }: Pod): RelayState {
  const { running, waiting, terminated } = status?.containerStatuses?.[0]?.state ?? {};
  const failed = (reason: string): RelayState => ({ kind: 'failed', reason });
  if (terminated)
    return failed(`it exited with code ${terminated.exitCode}: ${terminated.message ?? terminated.reason}`);
  if (metadata.deletionTimestamp) return failed('its pod was deleted');
  if (status?.phase === 'Failed') return failed(status.message ?? status.reason ?? 'its pod failed');
  if (running) return { kind: 'running' };
  if (waiting?.reason && PULL_FAILED.test(waiting.reason)) {
    const secrets = (spec.imagePullSecrets ?? []).map(({ name }) => name).join(', ');
    const remedy = secrets ? `Create the pull Secret ${secrets} in namespace ${metadata.namespace}, or give` : 'Give';
    return failed(`image ${spec.containers[0]?.image} cannot be pulled (${waiting.message}). ${remedy} --relay-image`);
  }
  if (waiting?.reason && /^Create\w+Error$/.test(waiting.reason)) return failed(waiting.message ?? waiting.reason);
  const unschedulable = status?.conditions?.find(({ reason }) => reason === 'Unschedulable')?.message;
  return { kind: 'starting', reason: unschedulable ?? waiting?.message ?? waiting?.reason ?? 'its pod is pending' };
}
