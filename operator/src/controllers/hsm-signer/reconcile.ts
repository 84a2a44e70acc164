import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import type { Key } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { exposureEvents, withExposurePoll } from '../../domain/gateway-exposure/status.ts';
import { unlessHibernating } from '../../domain/hibernation/gate.ts';
import { secondsUntil } from '../../domain/pki/inspect.ts';
import { readyEvents } from '../../domain/ready-event.ts';
import { type Finding, reasons } from '../../domain/reasons/hsm-signer.ts';
import { riskEvents } from '../../domain/retention/risks.ts';
import { followNamespace } from '../../domain/workload/children/follow.ts';
import { settingEvents } from '../../domain/workload/sizing/setting-warnings.ts';
import type { Outcome } from '../../runtime/controller.ts';
import { Rejections } from '../../runtime/rejections.ts';
import { applyChildren, applyOwnership, type SignerDeps } from './apply.ts';
import { custodyEvents, tokenEvents } from './custody-events.ts';
import { decide, isBlocked, type TokenStep, tokenStep } from './decide.ts';
import { type GatewayPolicyWatch, isSettled } from './gateway-policies.ts';
import { gather } from './gather.ts';
import type { SignerObservation } from './observation.ts';
import { status, verdict } from './status.ts';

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

async function reconcile(deps: SignerDeps, signer: HsmSigner, gateways: GatewayPolicyWatch): Promise<Outcome> {
  // 1. Gather. Wait for the caches: after a restart they are empty, which would look like an unprepared organization.
  await followNamespace(deps, signer.metadata.namespace);
  const gathered = await gather(deps, signer);
  await applyOwnership(deps, gathered);
  return unlessHibernating(deps, signer, () => operate(deps, gathered, gateways));
}

async function operate(deps: SignerDeps, gathered: SignerObservation, gateways: GatewayPolicyWatch): Promise<Outcome> {
  // 2. Decide.
  const found = decide(gathered);
  const step = tokenStep(gathered, found, deps.now());
  const appliesChildren = !isBlocked(found, 'children');

  // 3. Apply. The checks do not need the gateways' reports, but the record of the database and the status do.
  const applied = appliesChildren
    ? await applyChildren(deps, { ...gathered, gateways: await gateways.read(gathered.signer) }, found, step)
    : gathered;

  // 4. Report. The checks run again, because only issuing a certificate shows that its CA is missing.
  const findings = decide(applied);
  await report(deps, applied, findings, step);
  const renewSeconds = appliesChildren ? secondsUntilDue(applied, deps.now()) : Number.POSITIVE_INFINITY;
  return withExposurePoll(next(findings, applied, step, renewSeconds), applied.exposure);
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

async function report(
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
