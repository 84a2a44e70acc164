import { randomBytes } from 'node:crypto';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { HSMSIGNERS } from '@quorum-operator/common/api/resources.ts';
import { type CheckFinding, checkNames, TOKEN_ROLES } from '@quorum-operator/common/contracts/signer-check.ts';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { ConfigMap, Job, Pod, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, JOBS, NETWORKPOLICIES, PODS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { Key, KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { modulePlan } from '../../domain/gateway/module.ts';
import { pinSecretName } from '../../domain/gateway/token-names.ts';
import { hibernatingConsortium } from '../../domain/hibernation/gate.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { deleteJob } from '../../domain/workload/jobs/job.ts';
import { withPodSettings } from '../../domain/workload/pod-template/pod-settings.ts';
import type { Outcome } from '../../runtime/controller.ts';
import { NameConflictError } from '../../runtime/ownership.ts';
import { rejectedPod } from '../../runtime/rejected-pods.ts';
import {
  checkConfig,
  checkJob,
  checkNetworkPolicy,
  MEMORY_KEY,
  memorySecret,
  REQUEST_ANNOTATION,
  reportConfigMap,
} from './build.ts';
import { type CheckOutcome, checkOutcome, podFailure, reportOf } from './decide.ts';
import { afterRun, type CheckRun, type PinMemory } from './pin-memory.ts';

const DONE: Outcome = { kind: 'done' };
const REQUEUE: Outcome = { kind: 'requeue', afterSeconds: 1 };

interface Check {
  readonly deps: ControllerDeps;
  readonly signer: HsmSigner;
  /** Reads from the API server. A stale cached PIN memory would allow another attempt. */
  read<T extends KubeObject>(type: ResourceType<T>, name: string): Promise<T | undefined>;
}

/** Handles the latest check request for a signer. One check runs at a time. */
export async function reconcileCheck(deps: ControllerDeps, key: Key): Promise<Outcome> {
  const signer = deps.informers.of(HSMSIGNERS).get(key);
  const cached = <T extends KubeObject>(type: ResourceType<T>, name: string) =>
    deps.informers.of(type).get({ ...key, name });
  const request = cached(CONFIGMAPS, checkNames.request(key.name))?.data?.request?.slice(0, 64);
  if (!signer || signer.metadata.deletionTimestamp || !request || hibernatingConsortium(deps, signer)) return DONE;
  const isReported = (report: ConfigMap | undefined): boolean => report?.data?.request === request;
  const running = (secret: Secret | undefined): boolean => memoryOf(secret).run !== undefined;
  if (
    isReported(cached(CONFIGMAPS, checkNames.report(key.name))) &&
    !running(cached(SECRETS, checkNames.memory(key.name)))
  ) {
    return DONE;
  }
  const check: Check = { deps, signer, read: (type, name) => deps.client.get(type, { ...key, name }) };
  const memory = memoryOf(await check.read(SECRETS, checkNames.memory(key.name)));
  const job = await check.read(JOBS, checkNames.job(key.name));
  if (memory.run) {
    await pollRun(check, memory, memory.run, job);
    return REQUEUE;
  }
  if (isReported(await check.read(CONFIGMAPS, checkNames.report(key.name)))) return DONE;
  if (job?.metadata.annotations?.[REQUEST_ANNOTATION] !== undefined) await deleteJob(deps.client, job);
  else await start(check, memory, request);
  return REQUEUE;
}

function memoryOf(secret: Secret | undefined): PinMemory {
  const stored = secretText(secret, MEMORY_KEY);
  return stored ? (JSON.parse(stored) as PinMemory) : { salt: randomBytes(32).toString('hex'), spent: [] };
}

async function start(check: Check, before: PinMemory, request: string): Promise<void> {
  const { deps, signer } = check;
  const missing = await missingInput(check);
  if (missing) return publish(check, request, missing.findings);
  const module = modulePlan(signer, deps.config.defaultImages.softhsm);
  const secret = await check.read(SECRETS, pinSecretName(signer));
  const [account = '', service = ''] = TOKEN_ROLES.map((role) =>
    decodeTrimmed(Buffer.from(secret?.data?.[`${role}-pin`] ?? '', 'base64')),
  );
  const config = checkConfig(signer, module, before, { account, service });
  const granted = TOKEN_ROLES.flatMap((role) => {
    const { pin } = config[role];
    return pin.kind === 'granted' ? [[role, pin.fingerprint]] : [];
  });
  const run: CheckRun = {
    request,
    granted: Object.fromEntries(granted),
    findings: account && account === service ? [SAME_PIN] : [],
  };
  const memory = { ...before, run };
  try {
    await deps.applier.apply(NETWORKPOLICIES, checkNetworkPolicy(signer, module));
    const { object } = await deps.applier.apply(SECRETS, memorySecret(signer, memory, config));
    const plan = { request, module, config, sidecarImage: deps.config.sidecarImage, memoryUid: object.metadata.uid! };
    await deps.applier.createOnly(
      JOBS,
      withPodSettings(checkJob(signer, plan), deps.config.podDefaults, signer.spec.pod),
      null,
    );
  } catch (error) {
    if (error instanceof NameConflictError)
      return finish(check, memory, run, podFailure('untried', error.message, 'Then run the check again.'));
    if (!(error instanceof KubeApiError) || error.code >= 500) throw error;
    await finish(check, memory, run, rejected(error.message));
  }
}

const SAME_PIN: CheckFinding = {
  step: 'separation',
  result: 'fail',
  message: 'service-pin equals account-pin, and every signing pod mounts service-pin.',
  advice: 'Set a different PIN for the service token, or for a second user.',
};

function rejected(message: string): CheckOutcome {
  return podFailure('untried', message, "Check the namespace's quota and the cluster's admission policies.");
}

/** Fails early if the module's image or configuration is missing, because the pod would only stay pending. */
async function missingInput({ deps, signer, read }: Check): Promise<CheckOutcome | undefined> {
  const { image, config } = signer.spec.module;
  if (!image && !deps.config.defaultImages.softhsm) {
    return podFailure('untried', 'The operator has no default image for SoftHSM.', 'Set spec.module.image.');
  }
  for (const [type, field] of [
    [CONFIGMAPS, 'configMapRef'],
    [SECRETS, 'secretRef'],
  ] as const) {
    const name = config?.[field]?.name;
    if (name && !(await read<KubeObject>(type, name))) {
      const advice = `Create it, or correct spec.module.config.${field}.`;
      return podFailure('untried', `${type.kind} ${name} does not exist.`, advice);
    }
  }
  return undefined;
}

async function pollRun(check: Check, memory: PinMemory, run: CheckRun, found: Job | undefined): Promise<void> {
  const { deps } = check;
  const job = found?.metadata.annotations?.[REQUEST_ANNOTATION] === run.request ? found : undefined;
  const pod = job && (await podOf(deps, job));
  const rejection = job && !pod && (await rejectedPod(deps.client, { type: JOBS, object: job }));
  const outcome: CheckOutcome | undefined = rejection
    ? { ...rejected(rejection.message), stop: true }
    : checkOutcome(job, pod, deps.now());
  if (!outcome) return;
  if (outcome.stop && job) await deleteJob(deps.client, job);
  await finish(check, memory, run, outcome);
}

async function podOf({ client }: ControllerDeps, { metadata }: Job): Promise<Pod | undefined> {
  const labelSelector = `batch.kubernetes.io/controller-uid=${metadata.uid}`;
  const { items } = await client.list(PODS, { namespace: metadata.namespace, labelSelector });
  return items.find((pod) => pod.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid));
}

/** Writes the PIN memory last, so that a restarted operator repeats the earlier steps. */
async function finish(check: Check, memory: PinMemory, run: CheckRun, outcome: CheckOutcome): Promise<void> {
  const { deps, signer } = check;
  const overruled = (one: CheckFinding): boolean =>
    one.result !== 'fail' && run.findings.some(({ step }) => step === one.step);
  await publish(check, run.request, [...outcome.findings.filter((one) => !overruled(one)), ...run.findings]);
  const secret = memorySecret(signer, afterRun(memory, outcome.pins));
  await deps.applier.remove(NETWORKPOLICIES, checkNames.report(signer.metadata.name), secret);
  await deps.applier.apply(SECRETS, secret);
}

async function publish({ deps, signer }: Check, request: string, findings: readonly CheckFinding[]): Promise<void> {
  await deps.applier.apply(CONFIGMAPS, reportConfigMap(signer, request, reportOf(signer, findings, deps.now())));
}
