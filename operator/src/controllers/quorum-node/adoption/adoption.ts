import { storedGenesis } from '@quorum-operator/common/ethereum/genesis-file.ts';
import type { Job, Pod } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, JOBS, PODS } from '@quorum-operator/common/kube/resources.ts';
import { parseReport } from '../../../domain/chain-data/report.ts';
import type { ControllerDeps } from '../../../domain/deps.ts';
import { isStuckWithOldSettings, jobProblem, jobStall, waitingSince } from '../../../domain/workload/jobs/stuck-job.ts';
import { withPodSettings } from '../../../domain/workload/pod-template/pod-settings.ts';
import type { NodeObservation } from '../observation.ts';
import { gethImage, podSettingsOf } from '../observation.ts';
import { parentOf } from '../plan.ts';
import { evaluateAdoption, lostPermissions, wasStarted } from './decide.ts';
import { type AdoptionPlan, adoptionJob, adoptionJobName } from './job.ts';
import type { Adoption } from './verdict.ts';

/** Minutes without a running container after which the wait is reported, and the Job is created again from the spec. */
const WAIT_MINUTES = { report: 2, replace: 10 } as const;

type AdoptionDeps = Pick<ControllerDeps, 'client' | 'informers' | 'now'>;

/**
 * Validates before the first start that the data in `spec.adopt` belongs to this network, using a Job that mounts it
 * read-only.
 * @returns undefined without `spec.adopt`, or while the genesis is unknown
 */
export async function validateAdoptedData(
  deps: AdoptionDeps,
  observation: NodeObservation,
): Promise<Adoption | undefined> {
  const { node, genesis } = observation;
  const image = gethImage(observation);
  const { adopt } = node.spec;
  if (!adopt) return undefined;
  const { adoption: record, startedAt } = node.status ?? {};
  // The genesis can be corrected until the node starts, and a validation holds only for the genesis it used.
  if (record && (startedAt || wasStarted(observation) || record.genesisSha256 === genesis?.sha256))
    return { kind: 'fits', record };
  // Once the node has started, its own pod has the data open.
  if (!genesis?.configMap || !image || wasStarted(observation)) return undefined;
  const parent = parentOf(observation);
  const { claimName, path } = adopt;
  const plan = {
    image,
    genesisConfigMap: genesis.configMap,
    genesisSha256: genesis.sha256,
    genesisUid: genesis.uid,
    compressed: genesis.compressed,
    claimName,
    path,
  };
  const name = adoptionJobName(parent, plan);
  const namespace = parent.namespace;
  const job = deps.informers.of(JOBS).get({ namespace, name });
  if (!job) {
    await createJob(deps, observation, plan);
    return { kind: 'checking', message: `Job ${name} is validating the data in PersistentVolumeClaim ${claimName}.` };
  }
  const pods = deps.informers.of(PODS).list(namespace);
  const now = deps.now();
  const waitedMinutes = (now.getTime() - (waitingSince(job, pods) ?? now).getTime()) / 60_000;
  if (waitedMinutes > WAIT_MINUTES.replace || isStuckWithOldSettings(job, pods, podSettingsOf(observation))) {
    await deps.client.delete(JOBS, { namespace, name }, { uid: job.metadata.uid!, propagationPolicy: 'Background' });
  }
  const text = storedGenesis(deps.informers.of(CONFIGMAPS).get({ namespace, name: genesis.configMap }));
  const report = reportOf(deps, namespace, name);
  const parsed = report === undefined ? undefined : parseReport(report);
  if (!parsed || text === undefined) return unfinished(job, pods, claimName, waitedMinutes);
  const verdict = evaluateAdoption(parsed, text);
  if (verdict.kind !== 'fits') return verdict;
  const lost = lostPermissions(parsed, adopt.mode, observation.consortium?.spec);
  if (lost) return { kind: 'refused', message: `${lost} Nothing was written.` };
  const { genesisHash, head, message } = verdict;
  const time = deps
    .now()
    .toISOString()
    .replace(/\.\d{3}Z$/, 'Z');
  return {
    kind: 'fits',
    record: { time, genesisHash, genesisSha256: genesis.sha256, block: head, message: message.slice(0, 1024) },
  };
}

async function createJob(deps: AdoptionDeps, observation: NodeObservation, plan: AdoptionPlan): Promise<void> {
  const parent = parentOf(observation);
  try {
    await deps.client.create(JOBS, withPodSettings(adoptionJob(parent, plan), podSettingsOf(observation)));
  } catch (error) {
    if (!(error as { isAlreadyExists?: boolean }).isAlreadyExists) throw error;
  }
}

function reportOf(deps: AdoptionDeps, namespace: string, job: string): string | undefined {
  const ended = deps.informers
    .of(PODS)
    .list(namespace)
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ kind, name }) => kind === 'Job' && name === job))
    .flatMap((pod) => {
      const [status] = pod.status?.containerStatuses ?? [];
      return status?.state?.terminated ? [status.state.terminated.message ?? ''] : [];
    });
  return ended.find((message) => parseReport(message) !== undefined) ?? ended.at(-1);
}

function unfinished(job: Job, pods: readonly Pod[], claimName: string, waitedMinutes: number): Adoption {
  const { name } = job.metadata;
  const waiting = 'it is still waiting. Read the events of the Job and its pod: the volume may be attached elsewhere.';
  const problem = jobProblem(job, pods) ?? (waitedMinutes > WAIT_MINUTES.report ? waiting : undefined);
  const failed = (job.status?.conditions ?? []).find(({ type, status }) => type === 'Failed' && status === 'True');
  return failed
    ? {
        kind: 'refused',
        message: `Job ${name} could not validate PersistentVolumeClaim ${claimName}: ${jobStall(job, pods) ?? failed.message ?? 'the Job failed'}. Nothing was written.`,
      }
    : {
        kind: 'checking',
        message: problem
          ? `The pod of Job ${name} cannot start: ${problem}`
          : `Job ${name} is validating the data in PersistentVolumeClaim ${claimName}.`,
      };
}
