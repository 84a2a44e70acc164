/**
 * AIDE on every machine, as an intrusion detection of the host that needs no driver in its kernel: it tells which files of the machine's were
 * changed since it looked before.
 */
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import type { Watchers } from './watchers.ts';

const NAMESPACE = 'intrusion-detection';
const LABELS = { 'app.kubernetes.io/name': 'aide' };
const METADATA = { name: 'aide', namespace: NAMESPACE };

export const SENSORS: Watchers = {
  namespace: NAMESPACE,
  daemonSet: METADATA.name,
  selector: 'app.kubernetes.io/name=aide',
};

/** Folders of the machine. Machines of a local cluster share the first one; the kubelet's certificates each has for itself. */
const WATCHED = ['/etc', '/var/lib/kubelet/pki'];
const seenAt = (folder: string) => `/host${folder}`;

/** No hashes: nine sensors share two cores, and who changes a file cannot set the time of the change (c). */
const CONFIG = `
database_in=file:/state/seen
database_out=file:/state/now
database_attrs=E
report_quiet=yes
report_level=list_entries
report_url=stdout
WATCHED=ftype+p+u+g+l+n+s+i+m+c
${WATCHED.map((folder) => `${seenAt(folder)} WATCHED`).join('\n')}
`;

/** Each change is told once. Up to 7 the exit status says what was found, above that what went wrong. */
const LOOK = `
aide="aide --config=/etc/aide/aide.conf"
[ -e /state/seen ] || { $aide --init && mv /state/now /state/seen; } || exit 1
while sleep 30; do
  $aide --update
  [ $? -lt 8 ] && mv /state/now /state/seen || exit 1
done
`;

export async function startSensors(cluster: Cluster, image: string): Promise<void> {
  const volumes = WATCHED.map((path, at) => ({ name: `watched-${at}`, hostPath: { path, type: 'DirectoryOrCreate' } }));
  const container = {
    name: 'aide',
    image,
    command: ['/bin/sh', '-c', LOOK],
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '128Mi' } },
    securityContext: {
      runAsUser: 0,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      // folders that are closed to others than their owner
      capabilities: { drop: ['ALL'], add: ['DAC_READ_SEARCH'] },
      seccompProfile: { type: 'RuntimeDefault' },
    },
    volumeMounts: [
      { name: 'config', mountPath: '/etc/aide' },
      { name: 'state', mountPath: '/state' },
      ...WATCHED.map((path, at) => ({ name: `watched-${at}`, mountPath: seenAt(path), readOnly: true })),
    ],
  };
  const spec = {
    automountServiceAccountToken: false,
    // the shell does not end when it is asked to
    terminationGracePeriodSeconds: 1,
    tolerations: [{ operator: 'Exists' }],
    containers: [container],
    volumes: [{ name: 'config', configMap: { name: METADATA.name } }, { name: 'state', emptyDir: {} }, ...volumes],
  };
  // its pods see folders of the machine
  const privileged = { 'pod-security.kubernetes.io/enforce': 'privileged' };
  await applyManifests(cluster, [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE, labels: privileged } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: METADATA, data: { 'aide.conf': CONFIG } },
    {
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: METADATA,
      spec: { selector: { matchLabels: LABELS }, template: { metadata: { labels: LABELS }, spec } },
    },
  ]);
}
