import { daysAtGrowthOver, daysUntilFull, freeShare, settled } from '../volume-queries.ts';
import type { Alert } from './alert.ts';

const volume = 'Volume {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} of {{ $labels.organization }}';

const diagnostics = [
  'kubectl describe pvc {{ persistentvolumeclaim }} -n {{ namespace }}',
  'kubectl get storageclass -o custom-columns=NAME:.metadata.name,GROWS:.allowVolumeExpansion',
  'kubelet_volume_stats_used_bytes{namespace="{{ namespace }}"}',
];

export const volumeAlerts: readonly Alert[] = [
  {
    name: 'QuorumVolumeFillsUp',
    severity: 'warning',
    group: 'storage',
    // The last day must confirm the trend, so that growth that has ended does not fire the alert for three days.
    expr: `${daysUntilFull()} < 30 and ${daysAtGrowthOver('1d')} < 30 and ${settled}`,
    for: '1h',
    summary: `${volume} will be full in {{ $value | printf "%.0f" }} days`,
    description:
      'A volume with chain data or a database will be full in less than 30 days. The forecast uses the growth of the last three days, and needs two days of history. geth shuts down when 512 MiB are left, so that space does not count as free. All nodes store the same chain: validators with equal volumes stop together, which halts the network.',
    diagnostics,
    remediation: `Enlarge the volume. The operator expands the claim in place.

| Claim | Raise |
|---|---|
| \`data-<node>-0\` | \`spec.storage.size\` of the QuorumNode |
| \`data-<tessera>-0\` | \`spec.storage.size\` of the TesseraNode |
| \`data-<signer>-postgres-0\` | \`spec.database.provision.storage.size\` of the HsmSigner |
| \`<node>-signer-database\`, or a claim adopted \`InPlace\` | \`spec.resources.requests.storage\` of the claim itself |

If the claim does not grow, see [VolumeNotGrown](../VolumeNotGrown.md). Tell the other organizations, because their nodes grow at the same rate. Do not delete files from a volume.`,
  },
  {
    name: 'QuorumVolumeAlmostFull',
    severity: 'critical',
    group: 'storage',
    expr: `${freeShare} < 0.03 or (${freeShare} < 0.15 and ${daysAtGrowthOver('6h')} < 3)`,
    for: '5m',
    summary: `${volume} has {{ $value | humanizePercentage }} of its space left`,
    description:
      'A volume has less than 3% of its space left, or has less than 15% and will be full within three days. On a full volume geth shuts down, Tessera stores no payloads, and the signer signs nothing. The 512 MiB that geth needs do not count as free.',
    diagnostics,
    remediation:
      'Enlarge the volume now, as described in [QuorumVolumeFillsUp](QuorumVolumeFillsUp.md). A geth that has shut down starts again by itself when there is space.',
  },
];
