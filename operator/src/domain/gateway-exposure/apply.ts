import { objectNames } from '@quorum-operator/common/base/names.ts';
import { SECRETS, SERVICES } from '@quorum-operator/common/kube/resources.ts';
import { rejectionOf } from '../../runtime/rejection.ts';
import { type ExternalListener, externalListeners, type GatewayOwner } from '../gateway/external-listener.ts';
import { selectorOf, selects } from '../network/selector.ts';
import { pods as runningPods } from '../pki/ca-usage.ts';
import { applyCertificate, cachedSecret, type ExposureDeps, removeChild, removeIssued } from './certificate.ts';
import { type ExposureParent, externalGatewayService, externalUrlOf, gatewaySelector } from './service.ts';
import { type ExposureReport, serviceState } from './status.ts';

/** Applies or removes the Service and the certificate of `spec.rpc.exposure`. */
export async function applyExposure(
  deps: ExposureDeps,
  owner: GatewayOwner,
  labels: Record<string, string>,
  only?: ExposureParent['only'],
): Promise<ExposureReport> {
  const parent: ExposureParent = { owner, namespace: owner.metadata.namespace, labels, only };
  const [listener] = externalListeners(owner);
  if (!listener) return removeExposure(deps, parent).catch(reportRejection);
  const certificate = await applyCertificate(deps, parent, listener).catch(reportRejection);
  const service = await applyService(deps, parent, listener).catch(reportRejection);
  return { ...certificate, url: service.url, state: certificate.state ?? service.state };
}

/** A rejected write, such as a node port that is taken, must not hold up the workload or its rollout. */
function reportRejection(error: unknown): ExposureReport {
  const state = rejectionOf(error);
  if (!state) throw error;
  return { state };
}

async function applyService(
  deps: ExposureDeps,
  parent: ExposureParent,
  listener: ExternalListener,
): Promise<ExposureReport> {
  const { namespace, owner } = parent;
  const live = deps.informers.of(SERVICES).get({ namespace, name: objectNames.externalGatewayService(listener.name) });
  const { object } = await deps.applier.apply(SERVICES, externalGatewayService(parent, listener, live), live ?? null);
  const selector = selectorOf({ matchLabels: gatewaySelector(owner) });
  const pods = runningPods(deps, namespace).filter(({ metadata }) => selects(selector, metadata.labels ?? {}));
  return { url: externalUrlOf(listener, object), state: serviceState(listener, object, pods) };
}

/** Makes no request for a resource that has none of the objects. */
async function removeExposure(deps: ExposureDeps, parent: ExposureParent): Promise<ExposureReport> {
  const { name } = parent.owner.metadata;
  const service = { namespace: parent.namespace, name: objectNames.externalGatewayService(name) };
  const secrets = [objectNames.externalTls(name), objectNames.issuedExternalTls(name)];
  if (deps.informers.of(SERVICES).get(service) || secrets.some((secret) => cachedSecret(deps, parent, secret))) {
    await removeChild(deps, parent, SERVICES, service.name);
    await removeIssued(deps, parent);
    await removeChild(deps, parent, SECRETS, objectNames.externalTls(name));
  }
  return {};
}
