import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import type { Key } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { applyExposure } from '../../domain/gateway-exposure/apply.ts';
import { exposureEvents, withExposure, withExposurePoll } from '../../domain/gateway-exposure/status.ts';
import { CaMissingError, type EnsuredCertificate } from '../../domain/pki/certificate.ts';
import { secondsUntil } from '../../domain/pki/inspect.ts';
import { readyEvents } from '../../domain/ready-event.ts';
import { type Finding, reasons } from '../../domain/reasons/hsm-signer.ts';
import { requireRestoredNode, requireRestoredVolumes } from '../../domain/retention/restored-volumes.ts';
import { riskEvents } from '../../domain/retention/risks.ts';
import { followNamespace } from '../../domain/workload/children/follow.ts';
import { requireName } from '../../domain/workload/children/require-name.ts';
import { deleteJob } from '../../domain/workload/jobs/job.ts';
import { settingEvents } from '../../domain/workload/sizing/setting-warnings.ts';
import type { Outcome } from '../../runtime/controller.ts';
import { waiting } from '../../runtime/finding.ts';
import { Rejections } from '../../runtime/rejections.ts';
import { applyBaseObjects, applyDatabase, createTokenJob, recordDatabase, removeTokenJob } from './children.ts';
import { custodyEvents, tokenEvents } from './custody-events.ts';
import { decide, type TokenStep, tokenStep } from './decide.ts';
import { applyAccess, applyDeployment } from './deployment/children.ts';
import { canCreatePods } from './deployment/decide.ts';
import { type GatewayPolicyWatch, isSettled } from './gateway-policies.ts';
import { gather } from './gather.ts';
import type { DeploymentObservation, SignerObservation } from './observation.ts';
import { parentOf, signerLabels } from './parent.ts';
import { applyDeletionPolicy, embeddedDatabaseNodes, recordKeys, volumesOf } from './retention.ts';
import { status, tokenStatus, verdict } from './status.ts';

/** Requeue delay while waiting for an unwatched object, such as a user's Secret or an EndpointSlice. */
const UNWATCHED_REQUEUE_SECONDS = 5;
/** Requeue delay for rereading user-supplied Secrets. */
const USER_SECRET_REQUEUE_SECONDS = 300;
const CLAIM_REQUEUE_SECONDS = 30;
/** Gateway poll interval: `same` when all gateways are settled, and `other` before. */
const GATEWAY_POLL_SECONDS = { other: 3, same: 30 } as const;

export async function reconcileSigner(deps: ControllerDeps, key: Key, gateways: GatewayPolicyWatch): Promise<Outcome> {
  const signer = deps.informers.of(HSMSIGNERS).get(key);
  // The garbage collector deletes the children. PINs, token and volume are kept unless `deletionPolicy` is Delete.
  if (!signer || signer.metadata.deletionTimestamp) return { kind: 'done' };
  const rejections = new Rejections(deps, HSMSIGNERS, signer);
  return rejections.during(() => reconcile({ ...deps, rejections }, signer, gateways));
}

type SignerDeps = ControllerDeps & { readonly rejections: Rejections };

async function reconcile(deps: SignerDeps, signer: HsmSigner, gateways: GatewayPolicyWatch): Promise<Outcome> {
  const { rejections } = deps;
  const { namespace } = signer.metadata;
  // Wait for the caches. After a restart they are empty, which would look like an unprepared organization.
  await followNamespace(deps, namespace);

  const observation = await gather(deps, signer);
  await rejections.attempt(() => applyDeletionPolicy(deps, observation));
  await requireName(deps, signer);
  await requireRestoredVolumes(deps, signer, volumesOf(observation));
  requireRestoredNode(embeddedDatabaseNodes(deps, signer));
  const findings = decide(observation);
  const step = tokenStep(observation, findings, deps.now());
  const isBlocked = blocked(findings, 'children');
  const polled = isBlocked ? observation : { ...observation, gateways: await gateways.read(signer) };
  const applied = isBlocked ? observation : await apply(deps, polled, findings, step);
  await writeStatus(deps, applied, findings, step);
  const renewSeconds = isBlocked ? Number.POSITIVE_INFINITY : secondsUntilDue(applied, deps.now());
  return withExposurePoll(next(findings, applied, step, renewSeconds), applied.exposure);
}

async function apply(
  deps: SignerDeps,
  observation: SignerObservation,
  findings: Finding[],
  step: TokenStep,
): Promise<SignerObservation> {
  const { rejections } = deps;
  const { signer } = observation;
  // Before the status shows the token, which changes what a missing record means.
  if (!blocked(findings, 'token')) await rejections.attempt(() => recordDatabase(deps, observation));
  // First, so that a new pod finds its certificate.
  const exposure = await applyExposure(deps, signer, signerLabels(parentOf(signer), 'signer'));
  const [, database, pods] = await Promise.all([
    rejections.attempt(() => takeTokenStep(deps, observation, step)),
    rejections.attempt(() => withCertificates(findings, 'database', () => applyDatabase(deps, observation))),
    rejections.attempt(() => reconcilePods(deps, observation, findings)),
  ]);
  // Report certificates only if both steps ran, or the status would drop the other step's certificates.
  const certificateResult = database && pods ? mergeCertificateResults(database, pods) : {};
  const applied = withExposure(
    { ...observation, ...certificateResult, pods: pods?.pods ?? observation.pods },
    exposure,
  );
  await rejections.attempt(() => recordKeys(deps, applied, findings));
  return applied;
}

function secondsUntilDue(
  { signer, certificates = [], postgres, gateways = [], pods }: SignerObservation,
  now: Date,
): number {
  const hasConsent = (pods?.hostNodes?.length ?? 0) > 0;
  return Math.min(
    ...certificates.map(({ renewAt }) => secondsUntil(renewAt, now)),
    // User-supplied Secrets and the database's claim are not watched.
    postgres ? CLAIM_REQUEUE_SECONDS : USER_SECRET_REQUEUE_SECONDS,
    ...gateways.map(({ signing, nodeError }) =>
      isSettled(signer, signing) && !(hasConsent && nodeError) ? GATEWAY_POLL_SECONDS.same : GATEWAY_POLL_SECONDS.other,
    ),
  );
}

function blocked(findings: readonly Finding[], scope: Finding['blocks']): boolean {
  return findings.some((finding) => finding.blocks === scope || finding.blocks === 'children');
}

async function takeTokenStep(deps: ControllerDeps, observation: SignerObservation, step: TokenStep): Promise<void> {
  await applyBaseObjects(deps, observation);
  const { job } = observation;
  if (step.kind === 'make') await createTokenJob(deps, observation);
  if (step.kind === 'retry' && step.afterSeconds === 0 && job) await deleteJob(deps.client, job);
  if (step.kind === 'cleanUp' && job) await removeTokenJob(deps, observation, job);
}

type CertificateResult = Pick<SignerObservation, 'certificates' | 'certificateProblem'>;

/** Adds a missing CA to `findings` instead of throwing. */
async function withCertificates(
  findings: Finding[],
  scope: 'database' | 'pods',
  apply: () => Promise<EnsuredCertificate[]>,
): Promise<CertificateResult> {
  if (blocked(findings, scope)) return {};
  try {
    return { certificates: await apply() };
  } catch (error) {
    if (!(error instanceof CaMissingError)) throw error;
    findings.push(waiting(scope, reasons.CertificateNotReady, `${error.message}.`));
    return { certificateProblem: error.message };
  }
}

/**
 * Applies the signer's Deployment once the token is known, or removes it with placement Sidecar. It uses the accounts
 * that this reconcile will write to the status, so that the signer is not Ready while its pods have the old ones.
 */
async function reconcilePods(
  deps: ControllerDeps,
  observation: SignerObservation,
  findings: Finding[],
): Promise<CertificateResult & Pick<SignerObservation, 'pods'>> {
  const { pods } = observation;
  const status = { ...observation.signer.status, ...tokenStatus(observation, findings) } as HsmSigner['status'];
  const signer = { ...observation.signer, status };
  if (signer.spec.placement === 'Deployment' && !canCreatePods(signer)) return {};
  // Access is withdrawn even while the pods cannot be updated.
  if (pods?.deployment || (pods && !blocked(findings, 'pods'))) await applyAccess(deps, observation);
  let deployment: Partial<DeploymentObservation> = {};
  const certificateResult = await withCertificates(findings, 'pods', async () => {
    const applied = await applyDeployment(deps, { ...observation, signer });
    deployment = applied.reading;
    return applied.certificates;
  });
  return { ...certificateResult, ...(pods && { pods: { ...pods, ...deployment } }) };
}

function mergeCertificateResults(one: CertificateResult, other: CertificateResult): CertificateResult {
  const problem = one.certificateProblem ?? other.certificateProblem;
  const certificates = [...(one.certificates ?? []), ...(other.certificates ?? [])];
  const known = one.certificates !== undefined || other.certificates !== undefined;
  return {
    ...(known ? { certificates } : {}),
    ...(problem === undefined ? {} : { certificateProblem: problem }),
  };
}

async function writeStatus(
  deps: SignerDeps,
  observation: SignerObservation,
  findings: readonly Finding[],
  step: TokenStep,
): Promise<void> {
  const { signer } = observation;
  const next = status(observation, findings, step, deps.now());
  const result = verdict(observation, findings, step);
  const reported = await deps.rejections.report(next, result);
  for (const event of [
    ...tokenEvents(signer, next),
    ...custodyEvents(signer.status, next),
    ...settingEvents(signer.status, next),
    ...riskEvents(signer.status, next),
    ...exposureEvents(signer.status, next),
    ...(reported ? readyEvents(signer.status?.conditions, result, reasons.Usable) : []),
  ])
    deps.events.event(signer, event);
}

function next(
  findings: readonly Finding[],
  observation: SignerObservation,
  step: TokenStep,
  renewSeconds: number,
): Outcome {
  const result = verdict(observation, findings, step);
  if (step.kind === 'retry') return { kind: 'requeue', afterSeconds: Math.max(1, step.afterSeconds) };
  // User-supplied Secrets are not watched, so poll until they are created or restored.
  const needsPolling = findings.some(({ reason }) =>
    (
      [
        reasons.PinSecretNotFound,
        reasons.PinSecretInvalid,
        reasons.PinRefused,
        reasons.LoginsNotSeparated,
        reasons.KeyLost,
        reasons.RemnantsTerminating,
        reasons.JwksNotFound,
        reasons.JwksInvalid,
        reasons.DatabaseCredentialsNotFound,
        reasons.ApiServerUnknown,
      ] as string[]
    ).includes(reason),
  );
  if (needsPolling) return { kind: 'requeue', afterSeconds: UNWATCHED_REQUEUE_SECONDS };
  // Only the gateways can report that an account signs again, or which database they use.
  if (result.kind === 'stalled' && !observation.gateways?.length)
    return { kind: 'stalled', reason: result.reason, message: result.message };
  return Number.isFinite(renewSeconds) ? { kind: 'requeue', afterSeconds: renewSeconds } : { kind: 'done' };
}
