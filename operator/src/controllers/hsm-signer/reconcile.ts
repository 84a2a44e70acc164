import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import type { Condition, Key, KubeObject } from '@quorum-operator/common/kube/types.ts';
import { policiesHash } from '@quorum-operator/common/policies/document.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { AuthorityMissingError, type EnsuredCertificate } from '../../domain/pki/certificate.ts';
import { secondsUntil } from '../../domain/pki/inspect.ts';
import { type Finding, reasons } from '../../domain/reasons/hsm-signer.ts';
import { followNamespace } from '../../domain/workload/follow.ts';
import { getCondition } from '../../runtime/conditions.ts';
import type { Outcome } from '../../runtime/controller.ts';
import { Rejections } from '../../runtime/rejections.ts';
import { applyDatabase, applyGround, deleteJob, followDeletionPolicy, makeToken, removeTokenJob } from './children.ts';
import { custodyEvents, tokenEvents } from './custody-events.ts';
import { decide, type TokenStep, tokenStep } from './decide.ts';
import { applyDeployment } from './deployment/children.ts';
import { podsCanBeMade } from './deployment/decide.ts';
import type { DoorPolicyWatch } from './door-policies.ts';
import { frameOf } from './frame.ts';
import { gather } from './gather.ts';
import type { DeploymentReading, SignerObservation } from './observation.ts';
import { status, tokenStatus, verdict } from './status.ts';

/** Seconds until something outside the caches (a Secret of the user's, EndpointSlices) is looked at again. */
const LOOK_AGAIN_SECONDS = 5;
/** Seconds until a certificate that a user brings is looked at again. */
const LOOK_AT_GIVEN_SECONDS = 300;
/** Seconds until doors are asked again which policies they go by: while some goes by others, and when all are as they should be. */
const ASK_DOORS_SECONDS = { other: 3, same: 30 } as const;

/** One signer's way from what is declared to what is there: gather, decide, apply, say how it stands. */
export async function reconcileSigner(deps: ControllerDeps, key: Key, doors: DoorPolicyWatch): Promise<Outcome> {
  const signer = deps.informers.of<KubeObject>(HSMSIGNERS).get(key) as HsmSigner | undefined;
  // Children go with the garbage collector; PINs, token and volume stay unless deletion is to destroy them.
  if (!signer || signer.metadata.deletionTimestamp) return { kind: 'done' };
  const rejections = new Rejections(deps, HSMSIGNERS, signer);
  return rejections.during(() => reconcile({ ...deps, rejections }, signer, doors));
}

type SignerDeps = ControllerDeps & { readonly rejections: Rejections };

async function reconcile(deps: SignerDeps, signer: HsmSigner, doors: DoorPolicyWatch): Promise<Outcome> {
  const { rejections } = deps;
  const { namespace } = signer.metadata;
  // A process that has just started has empty caches, which must not be taken for an organization that is not prepared.
  await followNamespace(deps, namespace!);

  let observation = await gather(deps, signer);
  const findings = decide(observation);
  const step = tokenStep(observation, findings, deps.now());
  let renewSeconds = Number.POSITIVE_INFINITY;
  if (!blocked(findings, 'children')) {
    const [, database, pods] = await Promise.all([
      rejections.attempt(() => takeTokenStep(deps, observation, step)),
      rejections.attempt(() => withCertificates(findings, 'database', () => applyDatabase(deps, observation))),
      rejections.attempt(() => podsOf(deps, observation, findings)),
    ]);
    // With half of the certificates, status would drop the others.
    const seenTo = database && pods ? bothOf(database, pods) : {};
    const hash = policiesHash(signer.spec.policies);
    observation = {
      ...observation,
      ...seenTo,
      pods: pods?.pods ?? observation.pods,
      doors: await doors.read(namespace!, signer.metadata.name, hash),
    };
    renewSeconds = Math.min(
      ...(observation.certificates ?? []).map(({ renewAt }) => secondsUntil(renewAt, deps.now())),
      // What a user brings is in no cache.
      ...(observation.givenCertificate || observation.databasePassword ? [LOOK_AT_GIVEN_SECONDS] : []),
      ...(observation.doors ?? []).map(({ policies }) =>
        policies?.hash === hash && !policies.error ? ASK_DOORS_SECONDS.same : ASK_DOORS_SECONDS.other,
      ),
    );
  }
  // Whoever writes Retain may delete it next, most of all where nothing else can be done: its keys would go with it.
  if (blocked(findings, 'children')) await rejections.attempt(() => followDeletionPolicy(deps, frameOf(signer)));
  await tell(deps, observation, findings, step);
  return next(findings, observation, step, renewSeconds);
}

function blocked(findings: readonly Finding[], what: Finding['blocks']): boolean {
  return findings.some((finding) => finding.blocks === what || finding.blocks === 'children');
}

async function takeTokenStep(deps: ControllerDeps, observation: SignerObservation, step: TokenStep): Promise<void> {
  await applyGround(deps, observation);
  const { job } = observation;
  if (step.kind === 'make') await makeToken(deps, observation);
  if (step.kind === 'retry' && step.afterSeconds === 0 && job) await deleteJob(deps, job);
  if (step.kind === 'cleanUp' && job) await removeTokenJob(deps, observation, job);
}

type SeenTo = Pick<SignerObservation, 'certificates' | 'certificateProblem'>;

/** @returns the certificates, or why there are none; a missing authority becomes a finding */
async function withCertificates(
  findings: Finding[],
  what: 'database' | 'pods',
  apply: () => Promise<EnsuredCertificate[]>,
): Promise<SeenTo> {
  if (blocked(findings, what)) return {};
  try {
    return { certificates: await apply() };
  } catch (error) {
    if (!(error instanceof AuthorityMissingError)) throw error;
    findings.push({
      kind: 'waiting',
      reason: reasons.CertificateNotReady,
      message: `${error.message}.`,
      blocks: what,
    });
    return { certificateProblem: error.message };
  }
}

/**
 * Pods of its own, once the token is known that their configuration names; none with placement Sidecar. By the accounts that the token has
 * now: status tells of them at the end of this reconcile, and must not say Ready while the pods have those of before.
 */
async function podsOf(
  deps: ControllerDeps,
  observation: SignerObservation,
  findings: Finding[],
): Promise<SeenTo & Pick<SignerObservation, 'pods'>> {
  const { pods } = observation;
  const status = { ...observation.signer.status, ...tokenStatus(observation, findings) } as HsmSigner['status'];
  const signer = { ...observation.signer, status };
  if (signer.spec.placement === 'Deployment' && !podsCanBeMade(signer)) return {};
  let deployment: Partial<DeploymentReading> = {};
  const seenTo = await withCertificates(findings, 'pods', async () => {
    const applied = await applyDeployment(deps, { ...observation, signer });
    deployment = applied.reading;
    return applied.certificates;
  });
  return { ...seenTo, ...(pods && { pods: { ...pods, ...deployment } }) };
}

function bothOf(one: SeenTo, other: SeenTo): SeenTo {
  const problem = one.certificateProblem ?? other.certificateProblem;
  const certificates = [...(one.certificates ?? []), ...(other.certificates ?? [])];
  const known = one.certificates !== undefined || other.certificates !== undefined;
  return {
    ...(known ? { certificates } : {}),
    ...(problem === undefined ? {} : { certificateProblem: problem }),
  };
}

/** Status and events, written when they say something new. */
async function tell(
  deps: SignerDeps,
  observation: SignerObservation,
  findings: readonly Finding[],
  step: TokenStep,
): Promise<void> {
  const { signer } = observation;
  const before = getCondition(signer.status?.conditions as Condition[] | undefined, 'Ready');
  const next = status(observation, findings, step, deps.now());
  const result = verdict(observation, findings, step);
  const shown = await deps.rejections.report(next, result);
  const reason = result.reason ?? reasons.Usable;
  const object = signer as unknown as KubeObject;
  for (const event of [...tokenEvents(signer, next), ...custodyEvents(signer.status, next)])
    deps.events.event(object, event);
  if (shown && (before?.reason !== reason || (before.status === 'True') !== (result.kind === 'ready'))) {
    const type = result.kind === 'stalled' || result.kind === 'failing' ? 'Warning' : 'Normal';
    deps.events.event(object, { type, reason, message: result.message });
  }
}

function next(
  findings: readonly Finding[],
  observation: SignerObservation,
  step: TokenStep,
  renewSeconds: number,
): Outcome {
  const result = verdict(observation, findings, step);
  if (step.kind === 'retry') return { kind: 'requeue', afterSeconds: Math.max(1, step.afterSeconds) };
  // Secrets that the user brings are not in the caches, so nothing tells when they come or come back.
  const outside = findings.some(({ reason }) =>
    (
      [
        reasons.PinSecretNotFound,
        reasons.PinSecretInvalid,
        reasons.PinRefused,
        reasons.LoginsNotSeparated,
        reasons.KeyLost,
        reasons.JwksNotFound,
        reasons.JwksInvalid,
        reasons.DatabaseCredentialsNotFound,
        reasons.ApiServerUnknown,
      ] as string[]
    ).includes(reason),
  );
  if (outside) return { kind: 'requeue', afterSeconds: LOOK_AGAIN_SECONDS };
  // Only the gateways can report that an account signs again.
  if (result.kind === 'stalled' && result.reason !== reasons.AccountCannotSign)
    return { kind: 'stalled', reason: result.reason, message: result.message };
  return Number.isFinite(renewSeconds) ? { kind: 'requeue', afterSeconds: renewSeconds } : { kind: 'done' };
}
