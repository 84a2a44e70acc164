import { CONSORTIUMS } from '@quorum-operator/common/api/resources.ts';
import { labels, MANAGED_BY, OPERATOR_URI, objectNames } from '@quorum-operator/common/base/names.ts';
import { createCa } from '@quorum-operator/common/formats/x509.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import { timestamp } from '../../base/timestamp.ts';
import type { Applier } from '../../runtime/apply.ts';
import type { InformerView } from '../../runtime/informer.ts';
import { manifest } from '../workload/children/manifest.ts';
import { type CaState, caState, issuingCa } from './ca.ts';
import { type CertificateDeps, type EnsuredCertificate, ensureCertificate } from './certificate.ts';
import { certificatesOf, inspect, issuedBy } from './inspect.ts';
import { CA_DAYS, takeRotationStep } from './rotate.ts';
import { byTenancy, decideRotation, type RotationDecision, type RotationView, type Untrusting } from './rotation.ts';
import { secretData, secretText } from './secrets.ts';

const COMMON_NAME = 'quorum-operator CA';

export interface OperatorCa {
  /** PEM bundle that gateways trust in addition to their organization's CA, with the issuing CA first. */
  readonly caPem: string;
  readonly caNotAfter: string;
  /** The operator's client certificate for gateways, in Secret `quorum-operator-client-tls`. */
  readonly client: EnsuredCertificate;
  /** Time of the next renewal or rotation step. */
  readonly renewAt: Date;
}

export interface OperatorCaDeps extends CertificateDeps {
  readonly applier: Pick<Applier, 'apply' | 'createOnly'>;
  readonly config: { readonly namespace: string; readonly trustSpreadSeconds: number };
  readonly informers?:
    | { of<T extends KubeObject>(type: ResourceType<T>): Pick<InformerView<T>, 'get' | 'list'> }
    | undefined;
}

/** Requeue delay for a rotation that is waiting on other objects. */
const REQUEUE_MS = 30_000;

/**
 * Ensures the operator's CA and client certificate, both in the operator's namespace.
 *
 * The CA is created once and never overwritten. It is rotated like an organization's CA (see `decideRotation`). If its
 * Secret is deleted, a new CA is created: only trust depends on it, and ConfigMap `operator-ca` in each organization's
 * namespace distributes that.
 */
export async function ensureOperatorCa(deps: OperatorCaDeps): Promise<OperatorCa> {
  const { namespace } = deps.config;
  const name = objectNames.operatorCaSecret;
  const live = await deps.client.get(SECRETS, { namespace, name });
  const found = live ?? (await createOperatorCa(deps, namespace, name));
  const state = caState(found);
  if (!state)
    throw new Error(
      `Secret ${namespace}/${name} has no tls.crt or tls.key. Restore it, or delete it so that the operator creates a new CA`,
    );
  const decision = decideRotation(await rotationView(deps, state));
  const stepped = await takeRotationStep(deps, found, decision, COMMON_NAME);
  const ca = issuingCa(stepped ?? found)!;
  const client = await ensureCertificate(deps, {
    namespace,
    secretName: objectNames.operatorClientTls,
    labels: { [labels.managedBy]: MANAGED_BY },
    ca,
    commonName: 'quorum-operator',
    uris: [OPERATOR_URI],
    usages: ['client'],
  });
  const due = [client.renewAt.getTime(), stepped ? deps.now().getTime() : nextCheckAt(decision, deps.now())];
  return {
    caPem: ca.bundle ?? ca.certificatePem,
    caNotAfter: timestamp(inspect(ca.certificatePem).notAfter),
    client,
    renewAt: new Date(Math.min(...due)),
  };
}

function nextCheckAt(decision: RotationDecision, now: Date): number {
  const at = 'at' in decision ? decision.at : undefined;
  return at?.getTime() ?? now.getTime() + REQUEUE_MS;
}

async function rotationView(deps: OperatorCaDeps, state: CaState): Promise<RotationView> {
  const { namespace, trustSpreadSeconds } = deps.config;
  const clientKey = { namespace, name: objectNames.operatorClientTls };
  const client = state.previous ? await deps.client.get(SECRETS, clientKey) : undefined;
  const usesPrevious = state.previous !== undefined && issuedBy(secretText(client, 'tls.crt') ?? '', state.previous);
  const untrusting = state.next === undefined ? [] : untrustingConfigMaps(deps, state.next);
  return {
    state,
    now: deps.now(),
    spreadMs: trustSpreadSeconds * 1000,
    ...byTenancy(untrusting),
    holding: usesPrevious ? [`Secret ${namespace}/${clientKey.name}`] : [],
    awaited: [],
  };
}

/**
 * Lists the `operator-ca` ConfigMaps that lack a CA, across all Consortiums. A ConfigMap that is not cached counts as
 * lacking it, because the operator may have just started or the Consortium may be suspended.
 */
function untrustingConfigMaps({ informers, config }: OperatorCaDeps, pem: string): Untrusting[] {
  if (!informers) return [];
  // A Consortium's status names the operator CA that its gateways trust.
  const own = `${config.namespace}/${objectNames.operatorCaSecret}`;
  const consortiums = informers
    .of(CONSORTIUMS)
    .list()
    .filter(({ status }) => status?.certificates?.some(({ name }) => name === own));
  const organizations = consortiums.flatMap(({ status }) => status?.organizations ?? []);
  const [caCertificate] = certificatesOf(pem);
  return organizations.flatMap(({ namespace, tenant = false }) => {
    if (namespace === undefined) return [];
    const configMap = informers.of(CONFIGMAPS).get({ namespace, name: objectNames.operatorCa });
    const trusts = certificatesOf(configMap?.data?.['ca.crt'] ?? '').includes(caCertificate!);
    return trusts ? [] : [{ object: `ConfigMap ${namespace}/${objectNames.operatorCa}`, isAtTenant: tenant }];
  });
}

async function createOperatorCa(deps: OperatorCaDeps, namespace: string, name: string): Promise<Secret> {
  const ca = await createCa({ commonName: COMMON_NAME, now: deps.now(), days: CA_DAYS });
  const secret = manifest(
    { kind: 'Secret', name, namespace, labels: { [labels.managedBy]: MANAGED_BY } },
    {
      type: 'kubernetes.io/tls',
      data: secretData({ 'tls.crt': ca.certificatePem, 'tls.key': ca.keyPem }),
    },
  );
  // If another replica created the Secret first, its CA is returned.
  return (await deps.applier.createOnly(SECRETS, secret, null)).object;
}
