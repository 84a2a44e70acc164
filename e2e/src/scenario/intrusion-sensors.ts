/** AIDE, a host intrusion sensor that needs no kernel driver, logs the files changed since its previous scan. */
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { applyManifests } from '@quorum-operator/tools/demo/install.ts';
import type { NodeAgents } from './node-agents.ts';

const NAMESPACE = 'intrusion-detection';
const LABELS = { 'app.kubernetes.io/name': 'aide' };
const METADATA = { name: 'aide', namespace: NAMESPACE };

export const SENSORS: NodeAgents = {
  namespace: NAMESPACE,
  daemonSet: METADATA.name,
  selector: 'app.kubernetes.io/name=aide',
};

/** Watched host directories. The nodes of a local cluster share /etc, but each has its own kubelet certificates. */
const WATCHED = ['/etc', '/var/lib/kubelet/pki'];
const mountPathOf = (folder: string) => `/host${folder}`;

/** No hashes, because nine sensors share two cores. A modification cannot hide its ctime (c). */
const CONFIG = `
database_in=file:/state/seen
database_out=file:/state/now
database_attrs=E
report_quiet=yes
report_level=list_entries
report_url=stdout
WATCHED=ftype+p+u+g+l+n+s+i+m+c
${WATCHED.map((folder) => `${mountPathOf(folder)} WATCHED`).join('\n')}
`;

/** Logs each change once. AIDE's exit codes up to 7 describe findings, and higher ones are errors. */
const SCAN_SCRIPT = `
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
    command: ['/bin/sh', '-c', SCAN_SCRIPT],
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '128Mi' } },
    securityContext: {
      runAsUser: 0,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      // Needed to read directories that only their owner may access.
      capabilities: { drop: ['ALL'], add: ['DAC_READ_SEARCH'] },
      seccompProfile: { type: 'RuntimeDefault' },
    },
    volumeMounts: [
      { name: 'config', mountPath: '/etc/aide' },
      { name: 'state', mountPath: '/state' },
      ...WATCHED.map((path, at) => ({ name: `watched-${at}`, mountPath: mountPathOf(path), readOnly: true })),
    ],
  };
  const spec = {
    automountServiceAccountToken: false,
    // The shell ignores SIGTERM.
    terminationGracePeriodSeconds: 1,
    tolerations: [{ operator: 'Exists' }],
    containers: [container],
    volumes: [{ name: 'config', configMap: { name: METADATA.name } }, { name: 'state', emptyDir: {} }, ...volumes],
  };
  // The pods mount host directories.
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
