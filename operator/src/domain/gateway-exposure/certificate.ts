/**
 * Gateways mount a copy of the issued or the user's certificate. A reference therefore mounts nothing unchecked, a
 * damaged Secret leaves the last good certificate in place, and a change of source restarts no pod.
 */

import { objectNames } from '@quorum-operator/common/base/names.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CONFIGMAPS, SECRETS } from '@quorum-operator/common/kube/resources.ts';
import type { KubeObject, ResourceType } from '@quorum-operator/common/kube/types.ts';
import type { ControllerDeps } from '../deps.ts';
import { tenantRefusal } from '../directory/accepted.ts';
import type { ExternalListener } from '../gateway/external-listener.ts';
import { CERTIFICATES, issuerOf } from '../pki/cert-manager/issuer.ts';
import { CaMissingError, ensureCertificate } from '../pki/certificate.ts';
import { certificateReasons } from '../pki/condition.ts';
import { secretData, secretText, tlsPair } from '../pki/secrets.ts';
import { userCertificate } from '../pki/user-certificate.ts';
import { exposureReasons } from '../reasons/exposure.ts';
import { manifest } from '../workload/children/manifest.ts';
import { type HostUsers, otherUserOf } from './hosts.ts';
import type { ExposureParent } from './service.ts';
import type { ExposureReport, ExposureState } from './status.ts';
import { parseChain, servableCertificate } from './user-secret.ts';

export type ExposureDeps = Pick<ControllerDeps, 'client' | 'applier' | 'informers' | 'now' | 'config'>;

/** The report has a state only if there is a problem. */
export async function applyCertificate(
  deps: ExposureDeps,
  parent: ExposureParent,
  listener: ExternalListener,
): Promise<ExposureReport> {
  const { tlsSecretRef } = listener.exposure;
  try {
    return await (tlsSecretRef
      ? serveUserSecret(deps, parent, listener, tlsSecretRef.name)
      : serveIssued(deps, parent, listener));
  } catch (error) {
    if (!(error instanceof CaMissingError)) throw error;
    return { state: { reason: certificateReasons.CertificateNotReady, message: `${error.message}.` } };
  }
}

async function serveUserSecret(
  deps: ExposureDeps,
  parent: ExposureParent,
  listener: ExternalListener,
  name: string,
): Promise<ExposureReport> {
  const secret = await deps.client.get(SECRETS, { namespace: parent.namespace, name });
  const certificate = servableCertificate(listener, name, secret, deps.now());
  if (certificate.kind === 'usable') await serve(deps, parent, secret);
  if (cachedSecret(deps, parent, objectNames.issuedExternalTls(listener.name))) await removeIssued(deps, parent);
  if (certificate.kind === 'usable') return { given: [certificate] };
  const copyName = objectNames.externalTls(listener.name);
  const kept = [userCertificate(copyName, cachedSecret(deps, parent, copyName))].filter(
    ({ kind }) => kind === 'usable',
  );
  const effect = kept.length > 0 ? 'The gateway keeps its previous certificate.' : 'External clients cannot connect.';
  const message = `Secret ${parent.namespace}/${name} ${certificate.message}. ${effect}`;
  return { given: [certificate, ...kept], state: { reason: certificateReasons.CertificateInvalid, message } };
}

/** The certificate has no role URI and no client usage, so no workload accepts it as a caller. */
async function serveIssued(
  deps: ExposureDeps,
  parent: ExposureParent,
  listener: ExternalListener,
): Promise<ExposureReport> {
  const secretName = objectNames.issuedExternalTls(listener.name);
  const read = (): Promise<Secret | undefined> =>
    deps.client.get(SECRETS, { namespace: parent.namespace, name: secretName });
  const before = await read();
  const { dnsNames, state } = permittedHosts(deps, parent, listener, before);
  if (dnsNames.length === 0) {
    if (before) await removeIssued(deps, parent);
    return { state };
  }
  const commonName = objectNames.externalGatewayService(listener.name);
  const issued = await ensureCertificate(deps, { ...parent, secretName, commonName, dnsNames, usages: ['server'] });
  await serve(deps, parent, issued.renewed ? await read() : before);
  return { issued, state };
}

/** A host stays with the certificate that already has it, so that another resource cannot take a gateway's name away. */
function permittedHosts(
  { informers, config }: ExposureDeps,
  { owner }: ExposureParent,
  { exposure }: ExternalListener,
  issued: Secret | undefined,
): { dnsNames: string[]; state?: ExposureState } {
  const [current] = parseChain(secretText(issued, 'tls.crt') ?? '');
  const users: HostUsers = {
    clusterDomain: config.clusterDomain,
    consortium: informers.consortiums.get({ name: owner.spec.consortiumRef.name }),
    resources: [
      ...informers.quorumNodes.list(),
      ...informers.hsmSigners.list(),
      ...informers.tesseraNodes.list(),
    ].filter((one) => !tenantRefusal(informers, one)),
  };
  const hosts = [...new Set(exposure.hosts)].map((host) => ({
    host,
    user: current?.checkHost(host, { wildcards: false }) ? undefined : otherUserOf(host, owner, users),
  }));
  const dnsNames = hosts.filter(({ user }) => !user).map(({ host }) => host);
  const refused = hosts.find(({ user }) => user);
  if (!refused) return { dnsNames };
  const message = `No certificate is issued for ${refused.host}, because ${refused.user} uses that name. Change spec.rpc.exposure.hosts, or supply a certificate with tlsSecretRef.`;
  return { dnsNames, state: { reason: exposureReasons.ExposureHostInUse, message } };
}

/** The copy is Opaque, because a CA rotation waits for every kubernetes.io/tls Secret to trust the new CA. */
async function serve(deps: ExposureDeps, parent: ExposureParent, source: Secret | undefined): Promise<void> {
  const pair = tlsPair(source);
  if (!pair) return;
  const name = objectNames.externalTls(parent.owner.metadata.name);
  const data = secretData({ 'tls.crt': pair.certificatePem, 'tls.key': pair.keyPem });
  const copy = manifest({ ...parent, kind: 'Secret', name }, { type: 'Opaque', data });
  await deps.applier.apply(SECRETS, copy, cachedSecret(deps, parent, name) ?? null);
}

/** Deletes the Certificate first, or cert-manager would recreate its Secret. */
export async function removeIssued(deps: ExposureDeps, parent: ExposureParent): Promise<void> {
  const name = objectNames.issuedExternalTls(parent.owner.metadata.name);
  const ca = deps.informers.of(CONFIGMAPS).get({ namespace: parent.namespace, name: objectNames.organizationCa });
  if (ca && issuerOf(ca)) await removeChild(deps, parent, CERTIFICATES, name);
  await removeChild(deps, parent, SECRETS, name);
}

export async function removeChild(
  deps: ExposureDeps,
  parent: ExposureParent,
  type: ResourceType,
  name: string,
): Promise<void> {
  const sibling: KubeObject = manifest({ ...parent, kind: 'Secret', name }, {});
  await deps.applier.remove(type, name, sibling);
}

export function cachedSecret(
  { informers }: ExposureDeps,
  { namespace }: ExposureParent,
  name: string,
): Secret | undefined {
  return informers.of(SECRETS).get({ namespace, name });
}
