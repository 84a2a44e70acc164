import { uids } from '@quorum-operator/common/base/names.ts';
import type { Job } from '@quorum-operator/common/kube/manifests.ts';
import { ADOPTION_SCRIPT, adoptionPaths } from '../../../domain/chain-data/script.ts';
import { shortHash } from '../../../domain/workload/children/hash.ts';
import { manifest } from '../../../domain/workload/children/manifest.ts';
import { type NodeParent, nodeLabels } from '../../../domain/workload/children/node-parent.ts';
import { gethScript } from '../../../domain/workload/pod-template/geth-script.ts';
import { podDefaults } from '../../../domain/workload/pod-template/security.ts';
import { containerResources } from '../../../domain/workload/sizing/resources.ts';

export interface AdoptionPlan {
  readonly image: string;
  readonly genesisConfigMap: string;
  readonly genesisSha256: string;
  /** UID of the genesis ConfigMap. It changes when an imported genesis is corrected. */
  readonly genesisUid?: string | undefined;
  readonly compressed?: boolean | undefined;
  readonly claimName: string;
  /** Directory within the volume, or empty for its root. */
  readonly path: string;
}

const ADOPTION_LABEL = 'quorum-operator.io/adoption';

/** TTL of a finished Job, in seconds. Refused data is then validated again by a new Job. */
const JOB_TTL_SECONDS = 60;

/** Derives the Job's name from the genesis, PVC and path, so that changing any of them starts a new Job. */
export function adoptionJobName({ name }: Pick<NodeParent, 'name'>, plan: AdoptionPlan): string {
  return `${name}-adopt-${shortHash(`${plan.genesisSha256} ${plan.claimName} ${plan.path}${plan.genesisUid ?? ''}`)}`;
}

/** Overrides the component label, so that the node's Services and NetworkPolicies do not select the Job's pods. */
function jobLabels(parent: NodeParent): Record<string, string> {
  return { ...nodeLabels(parent), 'quorum-operator.io/component': 'adoption', [ADOPTION_LABEL]: 'true' };
}

export function adoptionJob(parent: NodeParent, plan: AdoptionPlan): Job {
  const labels = jobLabels(parent);
  const { data, genesis, scratch, report } = adoptionPaths;
  return manifest(
    { kind: 'Job', name: adoptionJobName(parent, plan), namespace: parent.namespace, labels, owner: parent.owner },
    {
      spec: {
        backoffLimit: 2,
        ttlSecondsAfterFinished: JOB_TTL_SECONDS,
        template: {
          metadata: { labels },
          spec: {
            ...podDefaults(uids.geth),
            restartPolicy: 'Never',
            terminationGracePeriodSeconds: 5,
            containers: [
              {
                ...gethScript('adopt', plan.image, ADOPTION_SCRIPT, {
                  DATA: data,
                  GENESIS: plan.compressed ? `${genesis}.gz` : genesis,
                  GENESIS_SHA256: plan.genesisSha256,
                  SCRATCH: scratch,
                  REPORT: report,
                }),
                resources: containerResources(plan.compressed ? 'largeGenesis' : 'init', parent.environment),
                volumeMounts: [
                  {
                    name: 'data',
                    mountPath: data,
                    readOnly: true,
                    subPath: plan.path || undefined,
                  },
                  { name: 'genesis', mountPath: '/config/genesis', readOnly: true },
                  { name: 'scratch', mountPath: scratch },
                ],
              },
            ],
            volumes: [
              { name: 'data', persistentVolumeClaim: { claimName: plan.claimName } },
              { name: 'genesis', configMap: { name: plan.genesisConfigMap, defaultMode: 0o444 } },
              { name: 'scratch', emptyDir: { sizeLimit: '256Mi' } },
            ],
          },
        },
      },
    },
  );
}
