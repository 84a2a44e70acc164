/** The client certificate and CA bundle that Prometheus needs to scrape the ops ports. */

import { certificateUri, labels, MANAGED_BY, objectNames } from '@quorum-operator/common/base/names.ts';
import { CONFIGMAPS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { Applier } from '../../runtime/apply.ts';
import type { InformerView } from '../../runtime/informer.ts';
import { bundle, caState, issuingCa } from '../pki/ca.ts';
import { type CertificateDeps, ensureCertificate } from '../pki/certificate.ts';
import { fitting, usableBundle } from '../pki/shared-bundles.ts';
import { manifest } from '../workload/children/manifest.ts';

/** Secret with the client certificate (tls.crt, tls.key), in the operator's namespace. */
export const MONITORING_SECRET = 'quorum-operator-monitoring-tls';
/** ConfigMap with the CAs of all hosted organizations (ca.crt), in the operator's namespace. */
export const MONITORING_CA = 'quorum-operator-monitoring-ca';

export interface MonitoringDeps extends CertificateDeps {
  readonly applier: Pick<Applier, 'apply' | 'createOnly'>;
  readonly config: { readonly namespace: string; readonly monitoringNamespace?: string | undefined };
  readonly informers: {
    of<T extends KubeObject>(type: ResourceType<T>): Pick<InformerView<T>, 'get' | 'list'>;
  };
}

/** URI of role `monitoring` under the operator's CA. Every gateway grants it metrics, status and evidence. */
export const MONITORING_URI = certificateUri('operator', 'operator', 'monitoring', 'prometheus');

/** Call only after the operator's CA exists. */
export async function ensureMonitoringAccess(deps: MonitoringDeps): Promise<void> {
  const { namespace, monitoringNamespace } = deps.config;
  if (monitoringNamespace === undefined) return;
  const own = { [labels.managedBy]: MANAGED_BY };
  const secret = await deps.client.get(SECRETS, { namespace, name: objectNames.operatorCaSecret });
  const state = secret && caState(secret);
  if (!state) return;
  await ensureCertificate(deps, {
    namespace,
    secretName: MONITORING_SECRET,
    labels: own,
    ca: issuingCa(secret)!,
    commonName: 'prometheus',
    uris: [MONITORING_URI],
    usages: ['client'],
  });
  const cas = deps.informers
    .of(CONFIGMAPS)
    .list()
    .filter(({ metadata }) => metadata.name === objectNames.organizationCa)
    .flatMap(({ data }) => usableBundle(data?.['ca.crt']) ?? []);
  if (cas.length === 0) return;
  const about = { kind: 'ConfigMap', name: MONITORING_CA, namespace, labels: own } as const;
  await deps.applier.apply(CONFIGMAPS, manifest(about, { data: { 'ca.crt': bundle(fitting(cas.sort())) } }));
}
