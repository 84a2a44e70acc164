import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { isHibernating } from '@quorum-operator/common/api/hibernation.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { labels } from '@quorum-operator/common/base/names.ts';
import { mapConcurrently } from '@quorum-operator/common/base/parallel.ts';
import {
  CONFIGMAPS,
  LIMITRANGES,
  NAMESPACES,
  NETWORKPOLICIES,
  RESOURCEQUOTAS,
  ROLEBINDINGS,
  SECRETS,
  SERVICES,
} from '@quorum-operator/common/kube/resources.ts';
import type { ResourceType } from '@quorum-operator/common/kube/types.ts';
import { apiVersionOf, type Key, type KubeObject, keyOf } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { ATTESTATIONS, attestationsCurrent, attestationsDue } from '../../domain/directory/attestations.ts';
import { type Claim, wasClaimed } from '../../domain/directory/claims.ts';
import type { Emergency } from '../../domain/emergency.ts';
import { ensureMonitoringAccess } from '../../domain/monitoring/access.ts';
import { secondsUntil } from '../../domain/pki/inspect.ts';
import { certificateMetrics } from '../../domain/pki/metrics.ts';
import { ensureOperatorCa, type OperatorCa } from '../../domain/pki/operator-ca.ts';
import { type Reason, reasons } from '../../domain/reasons/consortium.ts';
import { VALIDATORS_AGREED } from '../../domain/voting/messages.ts';
import { followNamespace } from '../../domain/workload/children/follow.ts';
import { getCondition, type Verdict } from '../../runtime/conditions.ts';
import { Controller, type Outcome, type Watch } from '../../runtime/controller.ts';
import { waiting } from '../../runtime/finding.ts';
import { outranksRejection } from '../../runtime/rejected-status.ts';
import { rejectionOf } from '../../runtime/rejection.ts';
import { applyAll } from './apply-children.ts';
import { breakGlassDue } from './break-glass.ts';
import { children, namespaceAndRbac } from './build/children.ts';
import { applyProbe } from './cert-manager.ts';
import { type Decision, decide } from './decide.ts';
import { emergencyCondition, endEmergencies, openEmergencies, watchEmergencies } from './emergencies.ts';
import { expiries, expiriesOfOwner } from './expiries.ts';
import { gather, gatherClaims } from './gather.ts';
import { GENESIS_SOURCE, genesisSourceMatches } from './genesis-status.ts';
import { memberDirectory } from './members.ts';
import type { Observation } from './observation.ts';
import { namespaceOfStep, perform } from './perform.ts';
import { rotateCas } from './rotate.ts';
import { statusOf, statusOfFailure, statusOfSuspended, validatorsAgreed, verdictOf } from './status.ts';
import { TenantRejections } from './tenants/rejections.ts';
import { inheritanceEvents, tenantMetrics, tenantWarnings } from './tenants/status.ts';
import { transitionMetrics } from './transitions/metrics.ts';
import { awaitsTransition, TRANSITION_READY, transitionReady } from './transitions/status.ts';
import { RemoteValidatorVotes, type VoteState } from './voting/controller.ts';

type ConsortiumDeps = ControllerDeps & { readonly rejections: TenantRejections };

/** Verdict after a rejected write. Condition Applied supplies the message. */
const FAILED: Verdict = { kind: 'failing', reason: reasons.ReconcileFailed, message: '' };

/**
 * Limit on gather-and-create rounds per reconcile: keys, genesis, then the rest. More rounds would mean that objects
 * are being deleted concurrently, which is left to the next reconcile.
 */
const MAX_ROUNDS = 4;

/**
 * Reasons that are polled. The object that resolves them, such as a Secret restored from a backup, may lack the
 * operator's label and so trigger no watch.
 */
const UNWATCHED: ReadonlySet<Reason> = new Set([
  reasons.KeyLost,
  reasons.KeyMismatch,
  reasons.KeyInvalid,
  reasons.KeyRequired,
  reasons.AuthorityInvalid,
  // Certificates and Issuers are not watched, because the watch would fail forever without cert-manager.
  reasons.IssuerNotReady,
  reasons.AuthorityShared,
  reasons.GenesisConflict,
  reasons.GenesisSourceNotFound,
]);
const RECHECK_SECONDS = 30;

const NEEDS_USER_ACTION: ReadonlySet<Reason> = new Set([
  reasons.RemovalNeedsConfirmation,
  reasons.JoiningNeedsConfirmation,
  reasons.RemovalWouldHalt,
  reasons.VotersUnreachable,
  reasons.ValidatorUndeclared,
]);

/** Requeue delay while a transition is pending. No watch event signals that its block is approaching. */
const TRANSITION_REQUEUE_MS = 15_000;

/** Each new node changes the directory that all nodes read. This pause between reconciles batches those updates. */
const DEBOUNCE_MS = 250;
/** A reconcile computes for about a millisecond per organization, and must leave time for the other controllers. */
const DEBOUNCE_MS_PER_ORGANIZATION = 10;

/** @param votes state of the votes on remote validators, which a separate controller conducts */
export function consortiumController(deps: ControllerDeps, votes = new RemoteValidatorVotes(deps)): Controller {
  const { informers } = deps;
  const consortiums = informers.of(CONSORTIUMS);
  const members = (object: QuorumNode | TesseraNode): Key[] =>
    object.spec?.consortiumRef?.name ? [{ name: object.spec.consortiumRef.name }] : [];
  // Any Consortium change requeues the Consortiums that lost a namespace conflict.
  const conflicting = (): Key[] =>
    consortiums.list().flatMap((consortium) => {
      const condition = getCondition(consortium.status?.conditions, 'NamespacesReady');
      return condition?.reason === reasons.NamespaceConflict ? [keyOf(consortium)] : [];
    });
  // Certificates are renewed when a network wakes, so their expiry during a hibernation must fire no alert.
  const isAwake = (namespace = ''): boolean => {
    const name = informers.namespaces.get({ name: namespace })?.metadata.labels?.[labels.consortium];
    return name === undefined || !isHibernating(consortiums.get({ name }));
  };
  certificateMetrics(deps.client.metrics.registry, {
    secrets: () =>
      informers
        .of(SECRETS)
        .list()
        .filter(({ metadata }) => isAwake(metadata.namespace)),
    others: () =>
      [
        ...consortiums.list().flatMap(expiries),
        ...informers.of(QUORUMNODES).list().flatMap(expiriesOfOwner),
        ...informers.of(TESSERANODES).list().flatMap(expiriesOfOwner),
        ...informers.of(HSMSIGNERS).list().flatMap(expiriesOfOwner),
      ].filter(({ namespace }) => isAwake(namespace)),
  });
  transitionMetrics(deps.client.metrics.registry, () => consortiums.list());
  tenantMetrics(deps.client.metrics.registry, () => consortiums.list());
  const owned: ResourceType[] = [
    NAMESPACES,
    ROLEBINDINGS,
    SECRETS,
    CONFIGMAPS,
    SERVICES,
    NETWORKPOLICIES,
    RESOURCEQUOTAS,
    LIMITRANGES,
  ];
  const watches: Watch[] = [
    { informer: consortiums, keys: conflicting },
    { informer: informers.of(QUORUMNODES), keys: members },
    { informer: informers.of(TESSERANODES), keys: members },
    ...owned.map((type) => ({ informer: informers.of(type), keys: ownedKeys })),
  ];
  const controller = new Controller({
    name: 'consortium',
    primary: consortiums,
    watches,
    log: deps.log,
    now: deps.now,
    metrics: deps.client.metrics,
    debounceMs: (key) =>
      Math.max(DEBOUNCE_MS, DEBOUNCE_MS_PER_ORGANIZATION * (consortiums.get(key)?.spec.organizations.length ?? 0)),
    reconcile: async (key) => {
      const consortium = consortiums.get(key);
      if (consortium === undefined) return requeueAtExpiry(deps, await endEmergencies(deps, deletedConsortium(key)));
      return reconcileConsortium(deps, consortium, votes);
    },
  });
  votes.onChange((key) => controller.enqueue(key));
  return controller;
}

function ownedKeys(object: KubeObject): Key[] {
  const { labels: objectLabels = {}, name } = object.metadata;
  const consortium = objectLabels[labels.consortium];
  const relevant =
    object.kind === 'Namespace' || objectLabels[labels.component] === 'consortium' || /-(nodekey|p2p)$/.test(name);
  return consortium !== undefined && relevant ? [{ name: consortium }] : [];
}

export async function reconcileConsortium(
  deps: ControllerDeps,
  consortium: Consortium,
  votes?: RemoteValidatorVotes,
): Promise<Outcome> {
  const rejections = new TenantRejections(deps, consortium);
  return rejections.during(() => reconcile({ ...deps, rejections }, consortium, votes), FAILED);
}

async function reconcile(
  deps: ConsortiumDeps,
  consortium: Consortium,
  votes: RemoteValidatorVotes | undefined,
): Promise<Outcome> {
  // Deleting a Consortium removes nothing. Keys, data and the policies that protect them outlive it.
  if (consortium.metadata.deletionTimestamp !== undefined)
    return requeueAtExpiry(deps, await endEmergencies(deps, consortium));
  if (consortium.spec.suspend === true) {
    const open = await watchEmergencies(deps, consortium);
    const status = statusOfSuspended(consortium, deps.now(), emergencyCondition(deps, open));
    await deps.rejections.report(status, undefined);
    return requeueAtExpiry(deps, open);
  }
  try {
    return await converge(deps, consortium, votes?.state(consortium.metadata.name));
  } catch (error) {
    // A failed reconcile must not leave break-glass access open. Only the original error is rethrown.
    await endEmergencies(deps, consortium).catch(() => {});
    const status = rejectionOf(error) ? undefined : statusOfFailure(consortium, error, deps.now());
    if (status) await deps.status.write(CONSORTIUMS, consortium, status);
    throw error;
  }
}

/** Only the operator enforces break-glass expiry, so suspended and deleted Consortiums are requeued too. */
function requeueAtExpiry({ now }: ControllerDeps, open: readonly Emergency[]): Outcome {
  const breakGlassExpiry = breakGlassDue(open);
  return breakGlassExpiry ? { kind: 'requeue', afterSeconds: secondsUntil(breakGlassExpiry, now()) } : { kind: 'done' };
}

/** Placeholder for a deleted Consortium, as the subject of events. Its namespaces and policies still exist. */
function deletedConsortium({ name }: Key): Consortium {
  return { apiVersion: apiVersionOf(CONSORTIUMS), kind: CONSORTIUMS.kind, metadata: { name } } as Consortium;
}

/** A rejection skips the remaining writes in its namespace. The status is still built from what can be observed. */
async function converge(deps: ConsortiumDeps, consortium: Consortium, votes: VoteState | undefined): Promise<Outcome> {
  const operatorCa = await ensureOperatorCa(deps);
  const claims = await prepareNamespaces(deps, consortium, await gatherClaims(deps, consortium));
  const { observation: gathered, decision } = await createMissing(deps, consortium, claims, operatorCa);
  const observation = { ...gathered, votes, failures: deps.rejections.failures };
  const desiredByNamespace = Map.groupBy(
    children(observation, memberDirectory(observation), decision.forks),
    ({ manifest }) => manifest.metadata.namespace!,
  );
  await mapConcurrently([...desiredByNamespace], ([namespace, desired]) =>
    deps.rejections.attemptIn(namespace, () => applyAll(deps, desired)),
  );
  await write(deps, () => ensureMonitoringAccess(deps));
  const emergencies =
    (await deps.rejections.attempt(() => watchEmergencies(deps, consortium))) ?? openEmergencies(deps, consortium);
  const due = decision.halted ? undefined : await write(deps, () => rotateCas(deps, consortium, observation));
  return report(deps, observation, decision, due, emergencies);
}

async function write<T>({ rejections }: ConsortiumDeps, step: () => Promise<T>): Promise<T | undefined> {
  return rejections.interrupted ? undefined : rejections.attempt(step);
}

/**
 * Applies namespaces and RoleBindings, in parallel per organization. Nothing in a namespace is readable before this.
 * @returns the claims, marked as blocked where a rejected write left the namespace unreadable
 */
async function prepareNamespaces(
  deps: ConsortiumDeps,
  consortium: Consortium,
  claims: readonly Claim[],
): Promise<Claim[]> {
  const unusable = new Set<string>();
  const unblocked = claims.filter(({ state }) => state !== 'blocked');
  await mapConcurrently(unblocked, async (claim) => {
    const prepared = await deps.rejections.attemptIn(claim.namespace, () =>
      prepareNamespace(deps, consortium, claim).then(() => true),
    );
    const isReadable =
      prepared ?? (await deps.rejections.readIn(claim.namespace, () => followNamespace(deps, claim.namespace)));
    if (!isReadable) unusable.add(claim.organization.name);
  });
  return claims.map((claim) => {
    if (!unusable.has(claim.organization.name)) return claim;
    const message = `The namespace of organization ${claim.organization.name} cannot be prepared.${claim.organization.tenant ? '' : ' See condition Applied.'}`;
    return { ...claim, state: 'blocked', finding: waiting('namespaces', reasons.ReconcileFailed, message) };
  });
}

async function prepareNamespace(deps: ControllerDeps, consortium: Consortium, claim: Claim): Promise<void> {
  const before = deps.informers.of(NAMESPACES).get({ name: claim.namespace });
  const [changed] = await applyAll(deps, namespaceAndRbac(consortium, claim, { ...deps.config }, before));
  // Emit an event only for the first claim, not when an edited label is restored.
  if (changed && !wasClaimed(before)) {
    const [reason, verb] =
      claim.state === 'create' ? [reasons.NamespaceCreated, 'Created'] : [reasons.NamespaceAdopted, 'Adopted'];
    deps.events.event(consortium, {
      type: 'Normal',
      reason,
      message: `${verb} namespace ${claim.namespace} for ${claim.isTesseraNamespace ? 'the Tessera nodes of ' : ''}organization ${claim.organization.name}.`,
    });
  }
  await deps.informers.addNamespace(claim.namespace);
  await applyProbe(deps, consortium, claim);
}

async function createMissing(
  deps: ConsortiumDeps,
  consortium: Consortium,
  claims: readonly Claim[],
  operatorCa: OperatorCa,
): Promise<{ observation: Observation; decision: Decision }> {
  for (let round = 1; ; round += 1) {
    const observation = await gather(deps, consortium, claims, operatorCa);
    const decision = decide(observation);
    const isDone = decision.steps.every((step) => deps.rejections.hasFailedIn(namespaceOfStep(step)));
    if (isDone || round === MAX_ROUNDS || deps.rejections.interrupted) return { observation, decision };
    await write(deps, () => perform(deps, consortium, decision));
  }
}

async function report(
  deps: ConsortiumDeps,
  observation: Observation,
  decision: Decision,
  due: Date | undefined,
  emergencies: readonly Emergency[],
): Promise<Outcome> {
  const { consortium } = observation;
  const verdict = verdictOf(observation, decision);
  const before = getCondition(consortium.status?.conditions, 'Stalled');
  const emergency = emergencyCondition(deps, emergencies);
  const status = statusOf(observation, decision, emergency);
  // A lower height lets validators seal over the lost blocks, so the confirmation must still be there.
  if ((status.highestBlock?.number ?? 0) < (consortium.status?.highestBlock?.number ?? 0))
    await deps.preconditions.requireUnchanged(consortium);
  await deps.rejections.report(status, outranksRejection(verdict) ? verdict : FAILED);
  warnOfAttestations(deps, consortium, observation.now);
  emitTransitionEvent(deps, observation, decision);
  emitVoteEvent(deps, observation);
  warnOfSourceChange(deps, observation, decision);
  for (const note of [...tenantWarnings.events(consortium.status, status), ...inheritanceEvents(consortium)])
    deps.events.event(consortium, note);
  if (
    verdict.kind === 'stalled' &&
    (before?.reason !== verdict.reason || !before.message.startsWith(verdict.message))
  ) {
    deps.events.event(consortium, { type: 'Warning', reason: verdict.reason, message: verdict.message });
  }
  if (decision.findings.some((finding) => !decision.tenantFindings.includes(finding) && UNWATCHED.has(finding.reason)))
    return { kind: 'requeue', afterSeconds: RECHECK_SECONDS };
  const breakGlassExpiry = breakGlassDue(emergencies);
  // No watch reports a change of the user's ConfigMap, which lacks the operator's labels, or a tenant's recovery.
  const polled =
    consortium.spec.genesis.import?.configMapRef !== undefined ||
    (status.organizations ?? []).some(({ problem }) => problem);
  if (verdict.kind === 'stalled' && breakGlassExpiry === undefined && !polled) return verdict;
  const attestations = attestationsDue(consortium, observation.now);
  const times = [
    observation.operatorCa.renewAt,
    ...(due ? [due] : []),
    ...(attestations ? [attestations] : []),
    ...(breakGlassExpiry ? [breakGlassExpiry] : []),
    ...(polled ? [new Date(observation.now.getTime() + RECHECK_SECONDS * 1000)] : []),
    ...(decision.forks && awaitsTransition(decision.forks)
      ? [new Date(observation.now.getTime() + TRANSITION_REQUEUE_MS)]
      : []),
  ].map((time) => time.getTime());
  return { kind: 'requeue', afterSeconds: secondsUntil(new Date(Math.min(...times)), observation.now) };
}

function warnOfSourceChange(deps: ControllerDeps, observation: Observation, decision: Decision): void {
  const { consortium } = observation;
  const message = genesisSourceMatches(observation, decision)?.message;
  const before = getCondition(consortium.status?.conditions, GENESIS_SOURCE);
  if (message !== undefined && message !== before?.message)
    deps.events.event(consortium, { type: 'Warning', reason: reasons.GenesisSourceChanged, message });
}

function emitTransitionEvent(deps: ControllerDeps, observation: Observation, { forks }: Decision): void {
  const { consortium } = observation;
  const condition = forks && transitionReady(observation, forks);
  const before = getCondition(consortium.status?.conditions, TRANSITION_READY);
  if (!condition || (before?.reason === condition.reason && before.message === condition.message)) return;
  const { reason, message } = condition as { reason: Reason; message: string };
  // The Stalled event already covers a refused transition.
  if (reason === reasons.TransitionRefused) return;
  // The message changes with each node that becomes ready. Report only the start and the end.
  if (reason === reasons.TransitionUnconfirmed && before?.reason === reason) return;
  const isRoutine = condition.status === 'True' || reason === reasons.TransitionUnconfirmed;
  deps.events.event(consortium, { type: isRoutine ? 'Normal' : 'Warning', reason, message, action: 'Observe' });
}

function emitVoteEvent(deps: ControllerDeps, observation: Observation): void {
  const { consortium } = observation;
  const condition = validatorsAgreed(observation);
  const before = getCondition(consortium.status?.conditions, VALIDATORS_AGREED);
  if (!condition || before?.reason === condition.reason) return;
  const { reason, message } = condition as { reason: Reason; message: string };
  const type = NEEDS_USER_ACTION.has(reason) ? 'Warning' : 'Normal';
  deps.events.event(consortium, { type, reason, message, action: 'Vote' });
}

function warnOfAttestations(deps: ControllerDeps, consortium: Consortium, now: Date): void {
  const condition = attestationsCurrent(consortium, now);
  const before = getCondition(consortium.status?.conditions, ATTESTATIONS);
  if (condition === undefined || condition.reason === reasons.AttestationsCurrent) return;
  if (before?.reason === condition.reason && before.message === condition.message) return;
  deps.events.event(consortium, { type: 'Warning', reason: condition.reason as Reason, message: condition.message });
}
