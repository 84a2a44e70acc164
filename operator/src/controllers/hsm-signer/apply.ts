import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { applyExposure } from '../../domain/gateway-exposure/apply.ts';
import { withExposure } from '../../domain/gateway-exposure/status.ts';
import { CaMissingError, type EnsuredCertificate } from '../../domain/pki/certificate.ts';
import type { Finding } from '../../domain/reasons/hsm-signer.ts';
import { requireRestoredNode, requireRestoredVolumes } from '../../domain/retention/restored-volumes.ts';
import { requireName } from '../../domain/workload/children/require-name.ts';
import { deleteJob } from '../../domain/workload/jobs/job.ts';
import type { Rejections } from '../../runtime/rejections.ts';
import { applyBaseObjects, applyDatabase, createTokenJob, recordDatabase, removeTokenJob } from './children.ts';
import { isBlocked, type TokenStep } from './decide.ts';
import { applyAccess, applyDeployment } from './deployment/children.ts';
import { canCreatePods } from './deployment/decide.ts';
import type { DeploymentObservation, MissingCa, SignerObservation } from './observation.ts';
import { parentOf, signerLabels } from './parent.ts';
import { applyDeletionPolicy, embeddedDatabaseNodes, recordKeys, volumesOf } from './retention.ts';
import { labelWriters } from './signing-pods.ts';
import { tokenStatus } from './status.ts';

export type SignerDeps = ControllerDeps & { readonly rejections: Rejections };

/**
 * Applies `deletionPolicy`, which no finding blocks, and then checks that the signer may have children.
 * @throws NameConflictError or VolumeNotRestoredError, which `Rejections` reports
 */
export async function applyOwnership(deps: SignerDeps, observation: SignerObservation): Promise<void> {
  const { signer } = observation;
  await deps.rejections.attempt(() => applyDeletionPolicy(deps, observation));
  await requireName(deps, signer);
  await requireRestoredVolumes(deps, signer, volumesOf(observation));
  requireRestoredNode(embeddedDatabaseNodes(deps, signer));
}

/**
 * Applies the children that no finding blocks.
 * @returns the observation with the certificates, exposure and Deployment that were written
 */
export async function applyChildren(
  deps: SignerDeps,
  observation: SignerObservation,
  findings: readonly Finding[],
  step: TokenStep,
): Promise<SignerObservation> {
  const { rejections } = deps;
  const { signer } = observation;
  // Before the status shows the token, which changes what a missing record means.
  if (!isBlocked(findings, 'token')) await rejections.attempt(() => recordDatabase(deps, observation));
  const writers = await labelWriters(deps, observation);
  // First, so that a new pod finds its certificate.
  const exposure = await applyExposure(deps, signer, signerLabels(parentOf(signer), 'signer'), writers);
  const [, database, pods] = await Promise.all([
    rejections.attempt(() => takeTokenStep(deps, observation, step, writers)),
    rejections.attempt(() => withCertificates(findings, 'database', () => applyDatabase(deps, observation))),
    rejections.attempt(() => applyPods(deps, observation, findings)),
  ]);
  const missingCas = [database, pods].flatMap((result) => result?.missingCa ?? []);
  // Report certificates only if both steps ran, or the status would drop the other step's certificates.
  const certificates = database && pods ? mergeCertificateResults(database, pods) : {};
  const applied = withExposure(
    { ...observation, ...certificates, missingCas, pods: pods?.pods ?? observation.pods },
    exposure,
  );
  await rejections.attempt(() => recordKeys(deps, applied, findings));
  return applied;
}

async function takeTokenStep(
  deps: ControllerDeps,
  observation: SignerObservation,
  step: TokenStep,
  writers: Record<string, string>,
): Promise<void> {
  await applyBaseObjects(deps, observation, writers);
  const { job } = observation;
  if (step.kind === 'make') await createTokenJob(deps, observation);
  if (step.kind === 'retry' && step.afterSeconds === 0 && job) await deleteJob(deps.client, job);
  if (step.kind === 'cleanUp' && job) await removeTokenJob(deps, observation, job);
}

/** Empty if a finding blocked the step. */
interface CertificateResult {
  readonly certificates?: readonly EnsuredCertificate[];
  readonly missingCa?: MissingCa;
}

/** Runs a step that issues certificates, unless a finding blocks it. Returns a missing CA instead of throwing. */
async function withCertificates(
  findings: readonly Finding[],
  scope: MissingCa['scope'],
  apply: () => Promise<EnsuredCertificate[]>,
): Promise<CertificateResult> {
  if (isBlocked(findings, scope)) return {};
  try {
    return { certificates: await apply() };
  } catch (error) {
    if (!(error instanceof CaMissingError)) throw error;
    return { missingCa: { scope, message: error.message } };
  }
}

/**
 * Applies the signer's Deployment once the token is known, or removes it with placement Sidecar. It uses the accounts
 * that this reconcile will write to the status, so that the signer is not Ready while its pods have the old ones.
 */
async function applyPods(
  deps: ControllerDeps,
  observation: SignerObservation,
  findings: readonly Finding[],
): Promise<CertificateResult & Pick<SignerObservation, 'pods'>> {
  const { pods } = observation;
  const status = { ...observation.signer.status, ...tokenStatus(observation, findings) } as HsmSigner['status'];
  const signer = { ...observation.signer, status };
  if (signer.spec.placement === 'Deployment' && !canCreatePods(signer)) return {};
  // Access is withdrawn even while the pods cannot be updated.
  if (pods?.deployment || (pods && !isBlocked(findings, 'pods'))) await applyAccess(deps, observation);
  let deployment: Partial<DeploymentObservation> = {};
  const certificateResult = await withCertificates(findings, 'pods', async () => {
    const applied = await applyDeployment(deps, { ...observation, signer });
    deployment = applied.reading;
    return applied.certificates;
  });
  return { ...certificateResult, ...(pods && { pods: { ...pods, ...deployment } }) };
}

function mergeCertificateResults(
  one: CertificateResult,
  other: CertificateResult,
): Pick<SignerObservation, 'certificates' | 'certificateProblem'> {
  const missingCa = one.missingCa ?? other.missingCa;
  const certificates = [...(one.certificates ?? []), ...(other.certificates ?? [])];
  const known = one.certificates !== undefined || other.certificates !== undefined;
  return {
    ...(known ? { certificates } : {}),
    ...(missingCa ? { certificateProblem: missingCa.message } : {}),
  };
}
