import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import type { QuorumNode } from '@quorum-operator/common/api/quorum-node.ts';
import { GATEWAY, objectNames } from '@quorum-operator/common/base/names.ts';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import {
  type IssuersFileEntry,
  issuersFileSchema,
  issuersVersion,
} from '@quorum-operator/common/contracts/issuers-file.ts';
import { SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { Reading } from '../../../domain/backup/destination-checks.ts';
import type { ReadDeps } from '../../../domain/deps.ts';
import { GATEWAY_CONFIG_LABEL } from '../../../domain/gateway/config.ts';
import { nodeIssuers, readIssuers, signerIssuers } from '../../../domain/gateway/issuers.ts';
import { ISSUERS_KEY } from '../../../domain/gateway/issuers-secret.ts';
import { inPodSigner } from '../../../domain/gateway/signer.ts';
import { undeclaredTrust } from '../../../domain/gateway/undeclared-trust.ts';
import type { GatewayTarget } from '../../../domain/gateway-client/client.ts';
import { secretText } from '../../../domain/pki/secrets.ts';
import type { GatewayObservation, PodObservation } from '../observations.ts';
import { currentSpecs } from './current-specs.ts';
import { queryGateway } from './gateways.ts';
import type { Readings } from './readings.ts';

type Deps = ReadDeps<'gateways'>;
type RunningConfig = Pick<GatewayConfig, 'tracing' | 'signer' | 'external'>;

interface RunningGateway {
  readonly owner: QuorumNode | HsmSigner;
  readonly pod: PodObservation;
  readonly target: GatewayTarget;
}

export async function observeGateway(
  deps: Deps,
  readings: Readings,
  name: string,
  gateway: RunningGateway,
): Promise<GatewayObservation> {
  const [responses, undeclaredAccess, external] = await Promise.all([
    queryGateway(deps.gateways, readings, { name, pod: gateway.pod.uid, target: gateway.target }),
    observeUndeclaredAccess(deps, readings, gateway),
    readings.read(`external ${gateway.pod.uid}`, async () => mountedConfig(deps, gateway).external ?? []),
  ]);
  return { ...responses, undeclaredAccess, external };
}

/** Names what a running gateway accepts although the spec does not declare it. */
function observeUndeclaredAccess(deps: Deps, readings: Readings, gateway: RunningGateway): Promise<Reading<string[]>> {
  return readings.read(`undeclared access ${gateway.pod.uid}`, async () => {
    const config = mountedConfig(deps, gateway);
    const running = await loadedIssuers(deps, gateway);
    const { resource, signer } = currentSpecs(deps.informers, gateway.owner);
    if (resource.kind === 'HsmSigner')
      return undeclaredTrust(running, await readIssuers(deps, resource, signerIssuers(resource)));
    const signsFor = config.signer?.name;
    return [
      ...undeclaredTrust(running, await readIssuers(deps, resource, nodeIssuers(resource, signer))),
      ...(config.tracing && !resource.spec.rpc.tracing?.enabled ? ['debug_traceTransaction'] : []),
      ...(signsFor && signsFor !== inPodSigner({ node: resource, signer })
        ? [`signing with HsmSigner ${signsFor}`]
        : []),
    ];
  });
}

/** The Secret is immutable, so it is what the gateway read at startup. */
function mountedConfig({ informers }: Deps, { owner, pod }: RunningGateway): RunningConfig {
  const secret = pod.secrets
    .map((name) => informers.of(SECRETS).get({ namespace: owner.metadata.namespace, name }))
    .find((one) => one?.metadata.labels?.[GATEWAY_CONFIG_LABEL] === GATEWAY);
  const text = secretText(secret, `${GATEWAY}.json`);
  if (text === undefined) throw new Error(`the configuration Secret of pod ${pod.name} does not exist`);
  return JSON.parse(text) as RunningConfig;
}

/** @throws Error unless the gateway runs with the Secret's content. With an invalid file, it keeps its earlier issuers. */
async function loadedIssuers(
  { informers, gateways }: Deps,
  { owner, target }: RunningGateway,
): Promise<readonly IssuersFileEntry[]> {
  const { version, enforced } = await gateways.issuers(target);
  if (enforced !== undefined) return enforced;
  if (version === undefined) return [];
  const name = objectNames.issuers(owner.metadata.name);
  const text = secretText(informers.of(SECRETS).get({ namespace: owner.metadata.namespace, name }), ISSUERS_KEY);
  if (text === undefined || issuersVersion(text) !== version)
    throw new Error(`the gateway has not loaded the current Secret ${name}`);
  return issuersFileSchema.parse(JSON.parse(text)).issuers;
}
