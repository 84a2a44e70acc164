import { uids } from '@quorum-operator/common/base/names.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { ADOPTION_SCRIPT, adoptionPaths } from '../../../domain/chain-data/script.ts';
import { gethScript } from '../../../domain/workload/geth-script.ts';
import { shortHash } from '../../../domain/workload/hash.ts';
import { manifest } from '../../../domain/workload/manifest.ts';
import { frameLabels, type NodeFrame } from '../../../domain/workload/node-frame.ts';
import { containerResources } from '../../../domain/workload/resources.ts';
import { podDefaults } from '../../../domain/workload/security.ts';

export interface AdoptionPlan {
  readonly image: string;
  /** ConfigMap of the genesis that the node will be given. */
  readonly genesisConfigMap: string;
  readonly genesisSha256: string;
  /** UID of that ConfigMap. It changes when an imported genesis is corrected. */
  readonly genesisUid?: string | undefined;
  /** The ConfigMap holds the genesis compressed. */
  readonly compressed?: boolean | undefined;
  readonly claimName: string;
  /** Folder in the volume; empty: its root. */
  readonly path: string;
}

/** The data that is looked at, as label values allow it: one Job for one genesis and one folder. */
const ADOPTION_LABEL = 'quorum-operator.io/adoption';

/** A report that refuses is looked at again after this many seconds: the Job is gone by then, and made anew. */
const KEPT_SECONDS = 60;

/** Name of the Job: another genesis, claim or folder is another Job. */
export function adoptionJobName({ name }: Pick<NodeFrame, 'name'>, plan: AdoptionPlan): string {
  return `${name}-adopt-${shortHash(`${plan.genesisSha256} ${plan.claimName} ${plan.path}${plan.genesisUid ?? ''}`)}`;
}

/** Labels without those by which Services and policies find the node's pods. */
function jobLabels(frame: NodeFrame): Record<string, string> {
  return { ...frameLabels(frame), 'quorum-operator.io/component': 'adoption', [ADOPTION_LABEL]: 'true' };
}

/** Job `<node>-adopt-<hash>`: looks at the data with the volume mounted read-only, so it cannot write even by mistake. */
export function adoptionJob(frame: NodeFrame, plan: AdoptionPlan): KubeObject {
  const labels = jobLabels(frame);
  const { data, genesis, scratch, report } = adoptionPaths;
  return manifest(
    {
      apiVersion: 'batch/v1',
      kind: 'Job',
      name: adoptionJobName(frame, plan),
      namespace: frame.namespace,
      labels,
      owner: frame.owner,
    },
    {
      spec: {
        backoffLimit: 2,
        activeDeadlineSeconds: 600,
        ttlSecondsAfterFinished: KEPT_SECONDS,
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
                resources: containerResources(plan.compressed ? 'largeGenesis' : 'init', frame.environment),
                volumeMounts: [
                  {
                    name: 'data',
                    mountPath: data,
                    readOnly: true,
                    ...(plan.path === '' ? {} : { subPath: plan.path }),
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
