import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { CONSORTIUMS, QUORUMBACKUPS } from '@quorum-operator/common/api/resources.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { labels, objectNames } from '@quorum-operator/common/base/names.ts';
import { dnsFailureIn } from '@quorum-operator/common/contracts/dns.ts';
import { DATABASE_FILE } from '@quorum-operator/common/contracts/signer-database.ts';
import type { TokenFile } from '@quorum-operator/common/contracts/token-file.ts';
import { gasHasPrice } from '@quorum-operator/common/ethereum/gas-price.ts';
import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';
import type { Job, Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, JOBS, PODS, SECRETS, STATEFULSETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { withoutAllow } from '@quorum-operator/common/policies/access.ts';
import type { ReadDeps } from '../../domain/deps.ts';
import { nodesOfSigner } from '../../domain/gateway/database-node.ts';
import { readGenesis } from '../../domain/gateway/inputs.ts';
import { isSoftHsm } from '../../domain/gateway/module.ts';
import { pinSecretName } from '../../domain/gateway/token-names.ts';
import { secretText } from '../../domain/pki/secrets.ts';
import { type UserCertificate, userCertificate } from '../../domain/pki/user-certificate.ts';
import { readObject } from '../../domain/read-object.ts';
import { withMissingClass } from '../../domain/retention/missing-class.ts';
import { isStuckWithOldSettings, jobProblem, lastTerminationMessage } from '../../domain/workload/jobs/stuck-job.ts';
import { podName } from '../../domain/workload/pod-status/pod.ts';
import { mergePodSettings } from '../../domain/workload/pod-template/pod-settings.ts';
import { apiServerAddresses } from './api-server.ts';
import { DATABASE_ANNOTATION } from './database/record.ts';
import { readPassword } from './database-password.ts';
import { readDeployment } from './deployment/observe.ts';
import { importRefusal } from './imported-keys.ts';
import { jobNeeded, type SignerObservation } from './observation.ts';
import { pinVersion, pinVersionKeyName } from './pin-version.ts';
import { ignoresAllow } from './policy-default.ts';
import { PIN_KEYS, type PinReading, type TokenReading } from './readings.ts';
import { readRetained } from './retention.ts';

type GatherDeps = ReadDeps<'config' | 'now'>;
type SecretReader = (name: string) => Promise<Secret | undefined>;

export async function gather(deps: GatherDeps, signer: HsmSigner): Promise<SignerObservation> {
  const { name, namespace } = signer.metadata;
  const cached = <T extends KubeObject>(type: ResourceType<T>, child: string) =>
    deps.informers.of(type).get({ namespace, name: child });
  const consortium = deps.informers.of(CONSORTIUMS).get({ name: signer.spec.consortiumRef.name });
  const prepared = cached(CONFIGMAPS, objectNames.organizationCa) !== undefined;
  // A new signer may be older than the operator's RoleBinding. It then waits for its Consortium.
  const isEarly = !prepared && signer.status?.token === undefined;
  const unlessEarly = (error: unknown): undefined => {
    if (isEarly && error instanceof KubeApiError && error.isForbidden) return undefined;
    throw error;
  };
  const read: SecretReader = (child) => readObject(deps, SECRETS, { namespace, name: child }).catch(unlessEarly);
  const tokenSecret = await read(objectNames.token(name));
  const token = readToken(tokenSecret, isSoftHsm(signer));
  const pins = await read(pinSecretName(signer));
  const job = cached(JOBS, objectNames.token(name));
  const pin = readPins(pins, job && (await read(pinVersionKeyName(name))), job);
  const pods = deps.informers.of(PODS).list(namespace);
  const component = signer.spec.placement === 'Deployment' ? 'signer' : 'node';
  const signs = ({ metadata }: KubeObject): boolean =>
    metadata.labels?.[labels.signer] === name &&
    metadata.labels[labels.component] === component &&
    !metadata.deletionTimestamp;
  const password = signer.spec.database.postgres?.passwordSecretRef;
  const { restore } = signer.spec.database;
  const config = readGenesis(cached(CONFIGMAPS, objectNames.genesis(signer.spec.consortiumRef.name)))?.effective
    ?.config;
  const isPriced = config && gasHasPrice(config, consortium?.status?.highestBlock?.number ?? 0);
  const isIgnored = await ignoresAllow(deps, signer, token.kind === 'made');
  return {
    signer: isIgnored ? withoutAllow(signer) : signer,
    ignoresAllow: isIgnored,
    consortium,
    minGasPrice: isPriced ? (consortium?.spec.geth?.minGasPrice ?? '0') : undefined,
    operator: {
      namespace: deps.config.namespace,
      sidecarImage: deps.config.sidecarImage,
      defaultSofthsmImage: deps.config.defaultImages.softhsm,
      defaultPostgresImage: deps.config.defaultImages.postgres,
    },
    prepared,
    pods: await readDeployment(deps, signer, prepared),
    userCertificate: await readUserCertificate(read, signer, deps.now()),
    databasePassword: password && readPassword(await read(password.name), password.key),
    retained: await readRetained(deps, signer).catch(unlessEarly),
    gatewayPods: { pods: pods.filter(signs), now: deps.now() },
    pin,
    token,
    tokenSecret: tokenSecret && { kind: SECRETS.kind, metadata: tokenSecret.metadata },
    quorumCopies: {
      delivered: cached(CONFIGMAPS, objectNames.policies(name))?.data?.[DATABASE_FILE],
      ofToken: token.kind === 'made' ? recordsOfToken(deps, signer, token.file) : [],
    },
    nodes: nodesOfSigner(deps.informers, signer),
    restoreSource: restore && cached(QUORUMBACKUPS, restore.backupRef.name),
    apiServer: jobNeeded({ signer, token, pin }) ? await apiServerAddresses(deps.client) : [],
    job,
    importRefusal: job && importRefusal(job, pods),
    jobMessage: job && lastTerminationMessage(job, pods),
    jobTrouble: job && jobProblem(job, pods),
    jobDnsFailure: job && dnsFailureIn(lastTerminationMessage(job, pods)),
    jobOutdated: job && isStuckWithOldSettings(job, pods, mergePodSettings(deps.config.podDefaults, signer.spec.pod)),
    postgres: signer.spec.database.provision && {
      statefulSet: cached(STATEFULSETS, objectNames.postgres(name)),
      pod: await withMissingClass(deps, cached(PODS, podName(objectNames.postgres(name)))),
    },
  };
}

/** Reads only the signer's namespace, so that another organization cannot stop it with a forged Secret. */
function recordsOfToken({ informers }: GatherDeps, { metadata }: HsmSigner, own: TokenFile): string[] {
  const isSameToken = ({ label, serial, keys }: TokenFile): boolean =>
    (serial !== '' && serial === own.serial && label === own.label) ||
    keys.some(({ address }) => own.keys.some((key) => key.address === address));
  return informers
    .of(SECRETS)
    .list(metadata.namespace)
    .flatMap((secret) => {
      const record = secret.metadata.annotations?.[DATABASE_ANNOTATION];
      if (record === undefined || secret.metadata.name === objectNames.token(metadata.name)) return [];
      const token = readToken(secret, false);
      return token.kind === 'made' && isSameToken(token.file) ? [record] : [];
    });
}

async function readUserCertificate(
  read: SecretReader,
  { spec }: HsmSigner,
  now: Date,
): Promise<UserCertificate | undefined> {
  const name = spec.database.postgres?.certificate?.secretRef?.name;
  return name === undefined ? undefined : userCertificate(name, await read(name), now);
}

function readPins(found: Secret | undefined, versionKey: Secret | undefined, job: Job | undefined): PinReading {
  if (!found) return { kind: 'absent' };
  const missing = PIN_KEYS.filter((key) => !secretText(found, key)?.trim());
  return { kind: 'present', missing, version: pinVersion(found, versionKey, job).version };
}

/** @param packed whether the Secret holds the token itself, as with SoftHSM */
export function readToken(found: Secret | undefined, packed: boolean): TokenReading {
  if (!found) return { kind: 'absent' };
  const text = secretText(found, 'token.json');
  const archive = found.data?.['token.tar.gz'];
  if (text === undefined && archive === undefined) return { kind: 'empty' };
  if (text === undefined || (packed && (typeof archive !== 'string' || archive === ''))) {
    return {
      kind: 'invalid',
      message: `it must contain ${packed ? 'both token.json and token.tar.gz' : 'token.json'}`,
    };
  }
  const file = parseJson(text) as TokenFile | null | undefined;
  if (file === undefined || file === null) return { kind: 'invalid', message: 'token.json is not valid JSON' };
  const complete = (record: Partial<TokenFile>) =>
    typeof record.label === 'string' && typeof record.serial === 'string' && Array.isArray(record.keys);
  if (file.version === 1 && complete(file) && file.service && complete(file.service)) return { kind: 'made', file };
  return { kind: 'invalid', message: 'token.json has a format that this operator version does not support' };
}
