import { TESSERANODES } from '@quorum-operator/common/api/resources.ts';
import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { certificateUri, objectNames } from '@quorum-operator/common/base/names.ts';
import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { NETWORKPOLICIES, PODS, SECRETS, SERVICES, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import { type Key, keyOf, keyString } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { unlessHibernating } from '../../domain/hibernation/gate.ts';
import { tesseraNetworkPolicy } from '../../domain/network/tessera-policy.ts';
import {
  CaMissingError,
  type EnsuredCertificate,
  ensureCertificate,
  keepCertificate,
} from '../../domain/pki/certificate.ts';
import { secondsUntil } from '../../domain/pki/inspect.ts';
import { readyEvents } from '../../domain/ready-event.ts';
import { reasons } from '../../domain/reasons/tessera-node.ts';
import { requireRestoredVolumes } from '../../domain/retention/restored-volumes.ts';
import { riskEvents } from '../../domain/retention/risks.ts';
import { applyBudget } from '../../domain/rollout/disruption-budget.ts';
import type { PairedStops } from '../../domain/rollout/paired-stops.ts';
import { RolloutLock } from '../../domain/rollout/tessera-lock.ts';
import { certificateNames, tesseraLabels } from '../../domain/tessera/parent.ts';
import { dataClaimName } from '../../domain/tessera/restore.ts';
import { applyChild } from '../../domain/workload/children/apply.ts';
import { removeOldConfigurations } from '../../domain/workload/children/config-garbage.ts';
import { followNamespace } from '../../domain/workload/children/follow.ts';
import { requireName } from '../../domain/workload/children/require-name.ts';
import { withPodSettings } from '../../domain/workload/pod-template/pod-settings.ts';
import { withRequestedImages } from '../../domain/workload/pod-template/requested-images.ts';
import { growVolume } from '../../domain/workload/sizing/grow-volume.ts';
import { settingEvents } from '../../domain/workload/sizing/setting-warnings.ts';
import type { Verdict } from '../../runtime/conditions.ts';
import type { Outcome } from '../../runtime/controller.ts';
import { waiting } from '../../runtime/finding.ts';
import { OwnWrites } from '../../runtime/own-writes.ts';
import { Rejections } from '../../runtime/rejections.ts';
import { CONFIG_LABEL, configSecret, tesseraFiles } from './build/config.ts';
import { tesseraService } from './build/service.ts';
import { surgeSince, tesseraStatefulSet, withSurge } from './build/stateful-set.ts';
import { createSecrets } from './create-secrets.ts';
import { decide } from './decide.ts';
import { needsGenerating } from './decide-keys.ts';
import { remnantProblem } from './decide-remnants.ts';
import { applyExternalService } from './external-service.ts';
import type { Finding } from './finding.ts';
import { gather } from './gather.ts';
import { secondsUntilRotation } from './lineage.ts';
import { rotateNodesCa } from './nodes-ca.ts';
import type { TesseraObservation } from './observation.ts';
import { organizationNamespaceOf } from './organization-namespace.ts';
import { readPasswordVersion } from './password-version.ts';
import { accessOf, parentOf, planOf, podPlanOf } from './plan.ts';
import { createClaimToLoad } from './restore.ts';
import { applyDeletionPolicy, readTerminatingClaim, recordDatabase, recordKeys, volumesOf } from './retention.ts';
import { endsService, type Restart, type Rollout, rollout, rolloutEventMessage, turnIsOver } from './rollout/decide.ts';
import { EvictionTurns, TURN_POLL_SECONDS } from './rollout/eviction-turns.ts';
import { status, verdict } from './status.ts';
import { SIDECAR_POLL_SECONDS, TesseraSidecarWatch } from './watch.ts';

/** Requeue delays, in seconds. User-supplied Secrets are not watched, so they are polled. */
const REQUEUE_SECONDS = { userSecrets: 5, notReady: 10, nodesStopping: 1 } as const;
/** Not configurable: Tessera reads its certificates only at startup, so each renewal is a restart. */
const TESSERA_DAYS = 90;
const USER_SECRETS = new Set<string>([
  reasons.KeyNotFound,
  reasons.KeyInvalid,
  reasons.KeyLost,
  reasons.VaultCredentialsNotFound,
  reasons.DatabaseCredentialsNotFound,
  reasons.CertificateInvalid,
  reasons.CertificateExpired,
]);

const LOCK_HELD: Rollout = { kind: 'wait', message: 'another Tessera is restarting.' };

function waitForNode({ node, reason }: { readonly node: string; readonly reason: string }): Rollout {
  return { kind: 'wait', message: `node ${node} must be stopped first, but ${reason}.` };
}

interface Applied {
  readonly observation: TesseraObservation;
  readonly findings: Finding[];
  readonly renewSeconds?: number;
  /** The desired StatefulSet, without a temporary second pod. Absent if it was not applied. */
  readonly declared?: StatefulSet;
}

export class TesseraNodeReconciler {
  readonly #deps: ControllerDeps;
  readonly #lock: RolloutLock;
  readonly #paired: PairedStops;
  readonly #evictions: EvictionTurns;
  /** UID of the pod that was last restarted, per TesseraNode. */
  readonly #restarted = new Map<string, string>();
  /** StatefulSets as last written. Applying from a lagging cache would remove a temporary second pod again. */
  readonly #written = new OwnWrites<StatefulSet>();
  readonly #tesseraSidecars: TesseraSidecarWatch;

  constructor(deps: ControllerDeps, paired: PairedStops) {
    this.#deps = deps;
    this.#paired = paired;
    this.#lock = new RolloutLock(deps.now);
    this.#evictions = new EvictionTurns(this.#lock);
    this.#tesseraSidecars = new TesseraSidecarWatch(deps.gateways, deps.now);
  }

  async reconcile(key: Key): Promise<Outcome> {
    const id = keyString(key);
    const tessera = this.#deps.informers.of(TESSERANODES).get(key);
    if (!tessera) {
      this.#lock.forget(id);
      this.#evictions.forget(id);
      this.#restarted.delete(id);
      this.#paired.outages.cancel(key);
      this.#tesseraSidecars.keepOnly([], id);
      return { kind: 'done' };
    }
    // The garbage collector deletes the children. Keys and volumes are kept unless `deletionPolicy` is Delete.
    if (tessera.metadata.deletionTimestamp) return { kind: 'done' };
    const rejections = new Rejections(this.#deps, TESSERANODES, tessera);
    return rejections.during(() => this.#reconcile(id, tessera, rejections));
  }

  async #reconcile(id: string, tessera: TesseraNode, rejections: Rejections): Promise<Outcome> {
    const prepared = await followNamespace(this.#deps, tessera.metadata.namespace);
    const gathered = await this.#gather(tessera, prepared);
    await rejections.attempt(() => applyDeletionPolicy(this.#deps, gathered));
    await requireName(this.#deps, tessera);
    await requireRestoredVolumes(this.#deps, tessera, volumesOf(gathered));
    return unlessHibernating({ ...this.#deps, rejections }, tessera, () => this.#operate(id, gathered, rejections));
  }

  async #operate(id: string, gathered: TesseraObservation, rejections: Rejections): Promise<Outcome> {
    const { tessera } = gathered;
    const { namespace } = tessera.metadata;
    const found = decide(gathered);
    const blocked = found.some((finding) => finding.blocks === 'children');
    const written = blocked ? undefined : await rejections.attempt(() => this.#converge(gathered, found, rejections));
    const applied: Applied = written ?? { observation: gathered, findings: found };
    const { findings, renewSeconds } = applied;
    const decision = (await rejections.attempt(() => this.#rollOut(id, applied))) ?? this.#giveUpTurn(id);
    if (applied.declared) await rejections.attempt(() => recordKeys(this.#deps, applied.observation));
    const forNodes = decision.kind === 'wait' && decision.forNodes;
    const inProgress = forNodes || decision.kind === 'restart' || decision.kind === 'underway';
    if (!inProgress && this.#paired.outages.cancel(keyOf(tessera))) this.#giveUpTurn(id);
    this.#tesseraSidecars.keepOnly(applied.observation.pods, id);
    const observation = {
      ...applied.observation,
      tesseraSidecars: await this.#tesseraSidecars.read(applied.observation),
    };
    if (gathered.statefulSet && gathered.databaseRecord && !remnantProblem(observation))
      await rejections.attempt(() => recordDatabase(this.#deps, observation));
    const result = verdict(observation, findings, decision);
    if (result.kind === 'ready' && !rejections.interrupted) {
      const of = { namespace, name: tessera.metadata.name, label: CONFIG_LABEL, value: 'tessera' };
      await rejections.attempt(() => removeOldConfigurations(this.#deps, of));
    }
    await this.#writeStatus(observation, result, decision, rejections);
    if (forNodes) return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.nodesStopping };
    if (this.#evictions.involves(id)) return { kind: 'requeue', afterSeconds: TURN_POLL_SECONDS };
    if (findings.some((finding) => USER_SECRETS.has(finding.reason)))
      return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.userSecrets };
    // The database can return without a change in the cluster.
    if (result.reason === reasons.DatabaseMissing) return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.notReady };
    if (result.kind === 'stalled') return { kind: 'stalled', reason: result.reason, message: result.message };
    if (result.kind !== 'ready') return { kind: 'requeue', afterSeconds: REQUEUE_SECONDS.notReady };
    const untilRotation = secondsUntilRotation(observation, this.#deps.now());
    const waits = [renewSeconds, untilRotation, SIDECAR_POLL_SECONDS].filter((seconds) => seconds !== undefined);
    return { kind: 'requeue', afterSeconds: Math.min(...waits) };
  }

  async #gather(tessera: TesseraNode, prepared: boolean): Promise<TesseraObservation> {
    this.#lock.beginObservation(tessera.spec.consortiumRef.name, keyString(keyOf(tessera)));
    const observation = await gather(this.#deps, tessera, prepared);
    const { statefulSet } = observation;
    const written = this.#written.since(keyString(keyOf(tessera)), statefulSet?.metadata.resourceVersion);
    return statefulSet && written ? { ...observation, statefulSet: written.value } : observation;
  }

  /** Applies the children in two rounds, because the checks of the workload need the Secrets of the first. */
  async #converge(before: TesseraObservation, foundBefore: Finding[], rejections: Rejections): Promise<Applied> {
    // 1. Base objects and Secrets. Certificates are renewed even when a base object is rejected.
    await rejections.attempt(() => this.#applyBaseObjects(before));
    let certificates: EnsuredCertificate[];
    try {
      certificates = await this.#ensureCertificates(before);
    } catch (error) {
      if (!(error instanceof CaMissingError)) throw error;
      const finding: Finding = waiting('template', reasons.CertificateNotReady, `${error.message}.`);
      return { observation: { ...before, certificateProblem: error.message }, findings: [...foundBefore, finding] };
    }
    const renewSeconds = Math.min(
      ...certificates.map((certificate) => secondsUntil(certificate.renewAt, this.#deps.now())),
    );
    const isStale = await this.#createSecrets(before, foundBefore);

    // 2. The workload. Gather again, because another process may have created the Secrets first.
    const gathered = isStale ? await this.#gather(before.tessera, true) : before;
    // Keep the earlier Service: an address assigned since then is not in the certificate yet.
    const { externalService } = before;
    const observation = { ...gathered, externalService, certificates };
    const findings = decide(observation);
    // A signer that can seal only since the first round has yet to seal its key, without which Tessera must not start.
    const lacksKey = observation.keys.some((key) => needsGenerating(observation, key));
    if (isStale && lacksKey && !findings.some(({ blocks }) => blocks === 'template'))
      return this.#converge(observation, findings, rejections);
    return { ...(await this.#applyWorkload(observation, findings, rejections)), renewSeconds };
  }

  async #applyBaseObjects(observation: TesseraObservation): Promise<void> {
    const parent = parentOf(observation);
    await Promise.all([
      applyChild(this.#deps, SERVICES, tesseraService(parent)),
      applyExternalService(this.#deps, observation),
      applyChild(this.#deps, NETWORKPOLICIES, tesseraNetworkPolicy(parent, accessOf(observation))),
      applyBudget(this.#deps, this.#evictions.budget(observation)),
    ]);
  }

  async #applyWorkload(observation: TesseraObservation, findings: Finding[], rejections: Rejections): Promise<Applied> {
    await rotateNodesCa(this.#deps, observation);
    if (findings[0]?.reason === reasons.DatabaseLoading) await createClaimToLoad(this.#deps, observation);
    const blocked = findings.some((finding) => finding.blocks === 'template' || !observation.statefulSet);
    if (blocked || rejections.interrupted) return { observation, findings };
    if (!observation.statefulSet) await recordDatabase(this.#deps, observation);
    const declared = await this.#declareWorkload(observation, observation.certificates![0]!);
    const surge = observation.tessera.spec.replicas === 1 ? surgeSince(observation.statefulSet) : undefined;
    const statefulSet = await this.#applyStatefulSet(withSurge(declared, surge), observation.statefulSet);
    const { spec } = observation.tessera;
    const claimed = declared.spec.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.storage;
    if (claimed !== undefined && claimed !== spec.storage.size)
      await growVolume(
        { ...this.#deps, rejections },
        observation.tessera,
        dataClaimName(observation.tessera),
        spec.storage.size,
      );
    return { observation: { ...observation, statefulSet }, findings, declared };
  }

  /** Returns whether a new Secret makes the observation stale. */
  async #createSecrets(observation: TesseraObservation, findings: readonly Finding[]): Promise<boolean> {
    if (findings.some((finding) => finding.kind === 'stalled') || remnantProblem(observation)) return false;
    const { any, rotated } = await createSecrets(this.#deps, observation);
    for (const { name, why } of rotated) {
      const message = `Generated key ${name}: ${why}. It is used once every Tessera pod has loaded it. Earlier keys remain available for decryption.`;
      this.#deps.events.event(observation.tessera, {
        type: 'Normal',
        reason: reasons.KeyRotated,
        message,
        action: 'Rotate',
      });
    }
    const { database } = observation;
    const issued =
      database.kind === 'postgres' &&
      database.authentication.kind === 'certificate' &&
      database.authentication.issued &&
      !database.authentication.credentials;
    return any || issued;
  }

  async #ensureCertificates(observation: TesseraObservation): Promise<EnsuredCertificate[]> {
    const parent = parentOf(observation);
    const { name, namespace, consortium, organization } = parent;
    const common = {
      namespace,
      caNamespace: organizationNamespaceOf(observation),
      uris: [certificateUri(consortium, organization, 'tessera', name)],
      labels: tesseraLabels(parent),
      owner: parent.owner,
    };
    const own = ensureCertificate(this.#deps, {
      ...common,
      secretName: objectNames.tls(name),
      commonName: name,
      ...certificateNames(parent),
      usages: ['server', 'client'],
      // Tessera reads only RSA keys from PEM, and fails to start with other types.
      keyKind: 'rsa',
      days: TESSERA_DAYS,
    });
    const { postgres } = observation.tessera.spec.database;
    const client = {
      ...common,
      secretName: objectNames.databaseTls(name),
      usages: ['client'] as const,
      days: TESSERA_DAYS,
    };
    const database =
      postgres?.certificate && !postgres.certificate.secretRef
        ? ensureCertificate(this.#deps, { ...client, commonName: postgres.user })
        : keepCertificate(this.#deps, client);
    const [first, second] = await Promise.all([own, database]);
    return second ? [first, second] : [first];
  }

  /** Creates the configuration Secret, and returns the StatefulSet that uses it. */
  async #declareWorkload(observation: TesseraObservation, certificate: EnsuredCertificate): Promise<StatefulSet> {
    const parent = parentOf(observation);
    const start = planOf(observation);
    const configuration = configSecret(parent, start);
    const { name, namespace } = configuration.metadata;
    const live = this.#deps.informers.of(SECRETS).get({ name, namespace });
    await this.#deps.applier.createOnly(SECRETS, configuration, live ?? null);
    const plan = podPlanOf(observation, start, { name, files: tesseraFiles(configuration) }, certificate.fingerprint);
    const version = await readPasswordVersion(this.#deps, observation, certificate);
    const password = plan.password && { ...plan.password, ...version };
    // A StatefulSet's claim template is immutable. A larger size is requested on the PVC instead.
    const claim = observation.statefulSet?.spec?.volumeClaimTemplates?.[0]?.spec;
    const size = claim?.resources?.requests?.storage;
    const storage = typeof size === 'string' ? { size, storageClassName: claim?.storageClassName } : plan.storage;
    const { podDefaults } = this.#deps.config;
    const { pod } = observation.tessera.spec;
    const built = withPodSettings(tesseraStatefulSet(parent, { ...plan, storage, password }), podDefaults, pod);
    return withRequestedImages(built);
  }

  async #applyStatefulSet(declared: StatefulSet, live: StatefulSet | undefined): Promise<StatefulSet> {
    const { object } = await this.#deps.applier.apply(STATEFULSETS, declared, live ?? null);
    this.#written.remember(keyString(keyOf(declared)), object.metadata.resourceVersion, object);
    return object;
  }

  async #rollOut(id: string, { observation, findings, declared }: Applied): Promise<Rollout> {
    const consortium = observation.tessera.spec.consortiumRef.name;
    const { pods, statefulSet, now } = observation;
    if (turnIsOver(observation, this.#restarted.get(id))) this.#lock.release(consortium, id, pods[0]?.metadata.uid);
    const outagePlanned = this.#paired.outages.isPlanned(keyOf(observation.tessera));
    const decision = rollout(observation, this.#lock.heldByOther(consortium, id), outagePlanned);
    if (decision.kind === 'none' || decision.kind === 'underway' || decision.kind === 'wait') return decision;
    if (!declared || findings.some((finding) => finding.blocks !== 'start')) return { kind: 'none' };
    if (decision.kind === 'settle') await this.#applyStatefulSet(declared, statefulSet);
    if (decision.kind === 'surge') {
      // Requesting the second pod again would renew the turn for as long as the node objects, and block other Tesseras.
      const objection = surgeSince(statefulSet) && this.#paired.outages.objection(observation.tessera);
      if (objection) return waitForNode(objection);
      if (!this.#lock.take(consortium, id)) return LOCK_HELD;
      await this.#applyStatefulSet(withSurge(declared, now), statefulSet);
    }
    return decision.kind === 'restart' ? this.#restart(id, observation, decision, declared) : decision;
  }

  async #restart(
    id: string,
    observation: TesseraObservation,
    decision: Restart,
    declared: StatefulSet,
  ): Promise<Rollout> {
    const { tessera, pods, statefulSet } = observation;
    const { outages } = this.#paired;
    const terminating = await readTerminatingClaim(this.#deps, tessera);
    if (terminating) return { kind: 'wait', message: terminating };
    await this.#deps.preconditions.requireUnchanged(tessera, statefulSet, ...pods);
    const { uid } = decision.pod.metadata;
    const stopped = [decision.pod, decision.twin].flatMap((pod) => pod ?? []);
    const isLast = endsService(decision, pods);
    const interrupts = isLast || decision.alone;
    const node = isLast && !outages.isPlanned(keyOf(tessera)) ? this.#paired.restartingNode(tessera) : undefined;
    if (node) return { kind: 'wait', message: `node ${node} is restarting.` };
    const objection = interrupts ? outages.objection(tessera) : undefined;
    if (objection) return waitForNode(objection);
    if (!this.#lock.take(tessera.spec.consortiumRef.name, id, uid!) && !decision.atOnce) return LOCK_HELD;
    this.#restarted.set(id, uid!);
    const running = interrupts ? outages.plan(tessera, stopped) : [];
    if (running.length === 0) this.#paired.recordStop(keyOf(tessera), stopped);
    if (decision.alone) await this.#applyStatefulSet(declared, statefulSet);
    if (running.length > 0) {
      const message = `the restart interrupts Tessera, so its nodes are being stopped first (${running.join(', ')}).`;
      return { kind: 'wait', message, forNodes: true };
    }
    await Promise.all(stopped.map((pod) => this.#deps.client.delete(PODS, keyOf(pod), { uid: pod.metadata.uid! })));
    return decision;
  }

  /** Releases the lock after a rejected rollout step, so that this Tessera does not block the others. */
  #giveUpTurn(id: string): Rollout {
    this.#lock.forget(id);
    this.#restarted.delete(id);
    return { kind: 'wait', message: 'a rollout step was rejected.' };
  }

  async #writeStatus(
    observation: TesseraObservation,
    result: Verdict,
    decision: Rollout,
    rejections: Rejections,
  ): Promise<void> {
    const { tessera } = observation;
    const next = status(observation, result, this.#deps.now());
    const reported = await rejections.report(next, result);
    for (const event of [
      ...settingEvents(tessera.status, next),
      ...riskEvents(tessera.status, next),
      ...(reported ? readyEvents(tessera.status?.conditions, result, reasons.Serving) : []),
    ])
      this.#deps.events.event(tessera, event);
    const message = rolloutEventMessage(decision);
    if (message)
      this.#deps.events.event(tessera, { type: 'Normal', reason: reasons.RolloutUnderway, message, action: 'Restart' });
  }
}
