import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { CONSORTIUMS, HSMSIGNERS, QUORUMNODES, TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import { labels, MANAGED_BY } from '@quorum-operator/common/base/names.ts';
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
import { apiVersionOf, type Condition, type Key, type KubeObject, keyOf } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { ATTESTATIONS, attestationsCurrent, attestationsDue } from '../../domain/directory/attestations.ts';
import type { Claim } from '../../domain/directory/claims.ts';
import { ensureMonitoringAccess } from '../../domain/monitoring/access.ts';
import { secondsUntil } from '../../domain/pki/inspect.ts';
import { certificateMetrics } from '../../domain/pki/metrics.ts';
import { ensureOperatorAuthority, type OperatorAuthority } from '../../domain/pki/operator-authority.ts';
import { type Reason, reasons, waiting } from '../../domain/reasons/consortium.ts';
import { VALIDATORS_AGREED } from '../../domain/voting/words.ts';
import { followNamespace } from '../../domain/workload/follow.ts';
import { getCondition, type Verdict } from '../../runtime/conditions.ts';
import { Controller, type Outcome, type Watch } from '../../runtime/controller.ts';
import { outranksRejection } from '../../runtime/rejected-status.ts';
import { rejectionOf } from '../../runtime/rejection.ts';
import { Rejections } from '../../runtime/rejections.ts';
import { breakGlassDue, type Emergency } from './break-glass.ts';
import { type Child, children, foundation } from './build/children.ts';
import { type Decision, decide } from './decide.ts';
import { emergencyCondition, endEmergencies, openEmergencies, watchEmergencies } from './emergencies.ts';
import { expiries, expiriesOfOwner } from './expiries.ts';
import { gather, gatherClaims } from './gather.ts';
import { GENESIS_SOURCE, genesisSourceMatches } from './genesis-status.ts';
import { applyProbes } from './managed.ts';
import { memberDirectory } from './members.ts';
import type { Observation } from './observation.ts';
import { perform } from './perform.ts';
import { rotateAuthorities } from './rotate.ts';
import { statusOf, statusOfFailure, statusOfSuspended, validatorsAgreed, verdictOf } from './status.ts';
import { transitionMetrics } from './transitions/metrics.ts';
import { awaitsTransition, TRANSITION_READY, transitionReady } from './transitions/status.ts';
import { type Standing, VotesElsewhere } from './validators/controller.ts';

type ConsortiumDeps = ControllerDeps & { readonly rejections: Rejections };

/** Ready of a Consortium reports a rejected write with this reason. Condition Applied supplies the message. */
const FAILED: Verdict = { kind: 'failing', reason: reasons.ReconcileFailed, message: '' };

/** Keys, then genesis, then what is left: more rounds mean that somebody undoes what is done, and the next reconcile goes on. */
const MAX_ROUNDS = 4;

/** What ends these may come without our label (a Secret from a backup, a ConfigMap of somebody else's), so no watch tells of it. */
const UNWATCHED: ReadonlySet<Reason> = new Set([
  reasons.KeyLost,
  reasons.KeyMismatch,
  reasons.KeyInvalid,
  reasons.KeyRequired,
  reasons.AuthorityInvalid,
  // Certificates and issuers are not watched: where cert-manager is absent, watching them fails for ever.
  reasons.IssuerNotReady,
  reasons.AuthorityShared,
  reasons.GenesisConflict,
  reasons.GenesisSourceNotFound,
]);
const RECHECK_SECONDS = 30;

/** Votes that do not go on by themselves. */
const NEEDS_SOMEBODY: ReadonlySet<Reason> = new Set([
  reasons.RemovalNeedsConfirmation,
  reasons.JoiningNeedsConfirmation,
  reasons.RemovalWouldHalt,
  reasons.VotersUnreachable,
]);

/** Time alone brings a transition nearer. */
const TRANSITION_LOOK_MS = 15_000;

/** Each new node changes the directory that all others read: of many at once, several are taken in together. */
const REST_MS = 250;

/**
 * Prepares each organization's namespace, keys, authorities, genesis and the member directory.
 * @param votes about validators elsewhere, which another controller takes
 */
export function consortiumController(deps: ControllerDeps, votes = new VotesElsewhere(deps)): Controller {
  const { informers } = deps;
  const consortiums = informers.of<Consortium & KubeObject>(CONSORTIUMS);
  const members = (object: KubeObject): Key[] =>
    object.spec?.consortiumRef?.name ? [{ name: object.spec.consortiumRef.name }] : [];
  // A Consortium that lost a namespace to another one looks again when any Consortium changes or goes.
  const rivals = (): Key[] =>
    consortiums.list().flatMap((consortium) => {
      const condition = getCondition(consortium.status?.conditions as Condition[] | undefined, 'NamespacesReady');
      return condition?.reason === reasons.NamespaceConflict ? [keyOf(consortium)] : [];
    });
  certificateMetrics(deps.client.metrics.registry, {
    secrets: () => informers.of(SECRETS).list(),
    others: () => [
      ...consortiums.list().flatMap(expiries),
      ...[QUORUMNODES, TESSERANODES, HSMSIGNERS].flatMap((type) => informers.of(type).list().flatMap(expiriesOfOwner)),
    ],
  });
  transitionMetrics(deps.client.metrics.registry, () => consortiums.list());
  const owned = [NAMESPACES, ROLEBINDINGS, SECRETS, CONFIGMAPS, SERVICES, NETWORKPOLICIES, RESOURCEQUOTAS, LIMITRANGES];
  const watches: Watch[] = [
    { informer: consortiums, keys: rivals },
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
    restMs: REST_MS,
    reconcile: async (key) => {
      const consortium = consortiums.get(key);
      if (consortium === undefined) return untilEnd(deps, await endEmergencies(deps, goneConsortium(key)));
      return reconcileConsortium(deps, consortium, votes);
    },
  });
  votes.onNews((key) => controller.enqueue(key));
  return controller;
}

/** Children of the Consortium itself, and the keys and Services of nodes it rests on; certificates of nodes are not its business. */
function ownedKeys(object: KubeObject): Key[] {
  const { labels: held = {}, name } = object.metadata;
  const consortium = held[labels.consortium];
  const relevant =
    object.kind === 'Namespace' || held[labels.component] === 'consortium' || /-(nodekey|p2p)$/.test(name);
  return consortium !== undefined && relevant ? [{ name: consortium }] : [];
}

/** One reconcile: claim namespaces, make what is made once, apply the rest, tell the status. */
export async function reconcileConsortium(
  deps: ControllerDeps,
  consortium: Consortium & KubeObject,
  votes?: VotesElsewhere,
): Promise<Outcome> {
  const rejections = new Rejections(deps, CONSORTIUMS, consortium);
  return rejections.during(() => reconcile({ ...deps, rejections }, consortium, votes), FAILED);
}

async function reconcile(
  deps: ConsortiumDeps,
  consortium: Consortium & KubeObject,
  votes: VotesElsewhere | undefined,
): Promise<Outcome> {
  // Nothing of a deleted Consortium is taken away: keys, data and the policies that guard them outlive it.
  if (consortium.metadata.deletionTimestamp !== undefined)
    return untilEnd(deps, await endEmergencies(deps, consortium));
  if (consortium.spec.suspend === true) {
    const open = await watchEmergencies(deps, consortium);
    const status = statusOfSuspended(consortium, deps.now(), emergencyCondition(deps, open));
    await deps.rejections.report(status, undefined);
    return untilEnd(deps, open);
  }
  try {
    return await bringAbout(deps, consortium, votes?.standing(consortium.metadata.name));
  } catch (error) {
    // What fails must not keep an emergency open; the error that counts is the first.
    await endEmergencies(deps, consortium).catch(() => {});
    const status = rejectionOf(error) ? undefined : statusOfFailure(consortium, error, deps.now());
    if (status) await deps.status.write(CONSORTIUMS, consortium, status);
    throw error;
  }
}

/** An emergency ends also where nothing else is looked at: the API server has no clock, so nobody but the operator ends it. */
function untilEnd({ now }: ControllerDeps, open: readonly Emergency[]): Outcome {
  const ending = breakGlassDue(open);
  return ending ? { kind: 'requeue', afterSeconds: secondsUntil(ending, now()) } : { kind: 'done' };
}

/** One that was deleted, for events: its namespaces and the policies that guard them are still there. */
function goneConsortium({ name }: Key): Consortium & KubeObject {
  return { apiVersion: apiVersionOf(CONSORTIUMS), kind: CONSORTIUMS.kind, metadata: { name } } as Consortium &
    KubeObject;
}

/** After a rejection the remaining writes are skipped, and the status is still built from what can be observed. */
async function bringAbout(
  deps: ConsortiumDeps,
  consortium: Consortium & KubeObject,
  votes: Standing | undefined,
): Promise<Outcome> {
  const operatorAuthority = await ensureOperatorAuthority(deps);
  const claims = await lay(deps, consortium, await gatherClaims(deps, consortium));
  await write(deps, () => applyProbes(deps, consortium, claims));
  const { observation: gathered, decision } = await settle(deps, consortium, claims, operatorAuthority);
  const observation = { ...gathered, votes };
  const wanted = Map.groupBy(
    children(observation, memberDirectory(observation), decision.forks),
    ({ manifest }) => manifest.metadata.namespace,
  );
  await Promise.all([...wanted.values()].map((ofNamespace) => write(deps, () => applyAll(deps, ofNamespace))));
  await write(deps, () => ensureMonitoringAccess(deps));
  const emergencies =
    (await deps.rejections.attempt(() => watchEmergencies(deps, consortium))) ?? openEmergencies(deps, consortium);
  const stopped = decision.findings.some(({ kind }) => kind === 'stalled');
  const due = stopped ? undefined : await write(deps, () => rotateAuthorities(deps, consortium, observation));
  return report(deps, observation, decision, due, emergencies);
}

async function write<T>({ rejections }: ConsortiumDeps, step: () => Promise<T>): Promise<T | undefined> {
  return rejections.interrupted ? undefined : rejections.attempt(step);
}

/**
 * Namespaces and rights first: nothing in a namespace can be read before. Organizations do not wait for each other.
 * @returns the claims; those whose namespace cannot be read after a rejection are blocked
 */
async function lay(
  deps: ConsortiumDeps,
  consortium: Consortium & KubeObject,
  claims: readonly Claim[],
): Promise<Claim[]> {
  const unusable = new Set<string>();
  const unblocked = claims.filter(({ state }) => state !== 'blocked');
  await Promise.all(
    unblocked.map(async (claim) => {
      const laid = await deps.rejections.attempt(() => layOne(deps, consortium, claim).then(() => true));
      if (!laid && !(await followNamespace(deps, claim.namespace))) unusable.add(claim.organization.name);
    }),
  );
  return claims.map((claim) => {
    if (!unusable.has(claim.organization.name)) return claim;
    const message = `The namespace of organization ${claim.organization.name} cannot be prepared. See condition Applied.`;
    return { ...claim, state: 'blocked', finding: waiting('namespaces', reasons.ReconcileFailed, message) };
  });
}

async function layOne(deps: ControllerDeps, consortium: Consortium & KubeObject, claim: Claim): Promise<void> {
  const before = deps.informers.of(NAMESPACES).get({ name: claim.namespace });
  const [changed] = await applyAll(deps, foundation(consortium, claim, { ...deps.config }));
  // A label that was edited is put back without a word; only the first time is an event.
  if (changed && before?.metadata.labels?.[labels.managedBy] !== MANAGED_BY) {
    const [reason, verb] =
      claim.state === 'create' ? [reasons.NamespaceCreated, 'Created'] : [reasons.NamespaceAdopted, 'Adopted'];
    deps.events.event(consortium, {
      type: 'Normal',
      reason,
      message: `${verb} namespace ${claim.namespace} for ${claim.segment ? 'the Tessera nodes of ' : ''}organization ${claim.organization.name}.`,
    });
  }
  await deps.informers.addNamespace(claim.namespace);
}

async function settle(
  deps: ConsortiumDeps,
  consortium: Consortium & KubeObject,
  claims: readonly Claim[],
  operatorAuthority: OperatorAuthority,
): Promise<{ observation: Observation; decision: Decision }> {
  for (let round = 1; ; round += 1) {
    const observation = await gather(deps, consortium, claims, operatorAuthority);
    const decision = decide(observation);
    if (decision.steps.length === 0 || round === MAX_ROUNDS || deps.rejections.interrupted)
      return { observation, decision };
    await write(deps, () => perform(deps, consortium, decision));
  }
}

/** Applies in order; tells of each whether it was changed. */
async function applyAll(deps: ControllerDeps, desired: readonly Child[]): Promise<boolean[]> {
  const changes: boolean[] = [];
  for (const { type, manifest } of desired) {
    const live = deps.informers.of(type).get(keyOf(manifest));
    changes.push((await deps.applier.apply(type, manifest, live)).changed);
  }
  return changes;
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
  const before = getCondition(consortium.status?.conditions as Condition[] | undefined, 'Stalled');
  const emergency = emergencyCondition(deps, emergencies);
  await deps.rejections.report(
    statusOf(observation, decision, emergency),
    outranksRejection(verdict) ? verdict : FAILED,
  );
  warnOfAttestations(deps, consortium, observation.now);
  tellOfTransitions(deps, observation, decision);
  tellOfVotes(deps, observation);
  warnOfSourceChange(deps, observation, decision);
  if (
    verdict.kind === 'stalled' &&
    (before?.reason !== verdict.reason || !before.message.startsWith(verdict.message))
  ) {
    deps.events.event(consortium, { type: 'Warning', reason: verdict.reason, message: verdict.message });
  }
  if (decision.findings.some((finding) => UNWATCHED.has(finding.reason)))
    return { kind: 'requeue', afterSeconds: RECHECK_SECONDS };
  const ending = breakGlassDue(emergencies);
  // The user's ConfigMap has none of our labels, so no watch reports a change.
  const polled = consortium.spec.genesis.import?.configMapRef !== undefined;
  if (verdict.kind === 'stalled' && ending === undefined && !polled) return verdict;
  const attestations = attestationsDue(consortium, observation.now);
  const times = [
    observation.operatorAuthority.renewAt,
    ...(due ? [due] : []),
    ...(attestations ? [attestations] : []),
    ...(ending ? [ending] : []),
    ...(polled ? [new Date(observation.now.getTime() + RECHECK_SECONDS * 1000)] : []),
    ...(decision.forks && awaitsTransition(decision.forks)
      ? [new Date(observation.now.getTime() + TRANSITION_LOOK_MS)]
      : []),
  ].map((time) => time.getTime());
  return { kind: 'requeue', afterSeconds: secondsUntil(new Date(Math.min(...times)), observation.now) };
}

function warnOfSourceChange(deps: ControllerDeps, observation: Observation, decision: Decision): void {
  const { consortium } = observation;
  const message = genesisSourceMatches(observation, decision)?.message;
  const before = getCondition(consortium.status?.conditions as Condition[] | undefined, GENESIS_SOURCE);
  if (message !== undefined && message !== before?.message)
    deps.events.event(consortium, { type: 'Warning', reason: reasons.GenesisSourceChanged, message });
}

/** An event when it changes who is ready for a transition, loudly when somebody is not and it is near or past. */
function tellOfTransitions(deps: ControllerDeps, observation: Observation, { forks }: Decision): void {
  const { consortium } = observation;
  const condition = forks && transitionReady(observation, forks);
  const before = getCondition(consortium.status?.conditions as Condition[] | undefined, TRANSITION_READY);
  if (!condition || (before?.reason === condition.reason && before.message === condition.message)) return;
  const { reason, message } = condition as { reason: Reason; message: string };
  // A stalled Consortium has its event from that.
  if (reason === reasons.TransitionRefused) return;
  // Each node that becomes ready on the way changes the message; told is where it begins and where it ends.
  if (reason === reasons.TransitionUnconfirmed && before?.reason === reason) return;
  const quiet = condition.status === 'True' || reason === reasons.TransitionUnconfirmed;
  deps.events.event(consortium, { type: quiet ? 'Normal' : 'Warning', reason, message, action: 'Observe' });
}

/** An event when a vote about a validator elsewhere begins, or something keeps it from its end. */
function tellOfVotes(deps: ControllerDeps, observation: Observation): void {
  const { consortium } = observation;
  const condition = validatorsAgreed(observation);
  const before = getCondition(consortium.status?.conditions as Condition[] | undefined, VALIDATORS_AGREED);
  if (!condition || before?.reason === condition.reason) return;
  const { reason, message } = condition as { reason: Reason; message: string };
  const type = NEEDS_SOMEBODY.has(reason) ? 'Warning' : 'Normal';
  deps.events.event(consortium, { type, reason, message, action: 'Vote' });
}

/** An event when an attestation begins to end, and when it has ended: once, since the condition is written by then. */
function warnOfAttestations(deps: ControllerDeps, consortium: Consortium, now: Date): void {
  const condition = attestationsCurrent(consortium, now);
  const before = getCondition(consortium.status?.conditions as Condition[] | undefined, ATTESTATIONS);
  if (condition === undefined || condition.reason === reasons.AttestationsCurrent) return;
  if (before?.reason === condition.reason && before.message === condition.message) return;
  deps.events.event(consortium, { type: 'Warning', reason: condition.reason as Reason, message: condition.message });
}
