import type { Service } from '@quorum-operator/common/kube/manifests.ts';
import { SERVICES } from '@quorum-operator/common/kube/resources.ts';
import type { ControllerDeps } from '../../domain/deps.ts';
import { withSettings } from '../../domain/workload/networking/external-service.ts';
import { externalTesseraService, tesseraService } from './build/service.ts';
import type { TesseraObservation } from './observation.ts';
import { accessOf, parentOf } from './plan.ts';

export async function applyExternalService(
  deps: Pick<ControllerDeps, 'applier'>,
  observation: TesseraObservation,
): Promise<void> {
  const { externalService } = observation;
  const manifest = externalServiceOf(observation);
  if (manifest) {
    await deps.applier.apply(SERVICES, manifest, externalService ?? null);
    return;
  }
  if (!externalService) return;
  await deps.applier.remove(
    SERVICES,
    externalService.metadata.name,
    tesseraService(parentOf(observation)),
    externalService,
  );
}

export function externalServiceOf(observation: TesseraObservation): Service | undefined {
  const { tessera, externalService, tesseras } = observation;
  const type = tessera.spec.exposure?.type ?? 'None';
  if (type === 'None') return undefined;
  const allocated = externalService?.spec?.type === 'NodePort' ? externalService.spec.ports?.[0]?.nodePort : undefined;
  const service = externalTesseraService(parentOf(observation), {
    type,
    nodePort: type === 'NodePort' ? allocated : undefined,
    // In-cluster peers also use the load balancer's address, and kube-proxy would block them. The NetworkPolicy still
    // restricts access.
    sources: tesseras.length > 1 ? [] : accessOf(observation).remote.cidrs,
  });
  return withSettings(service, tessera.spec.exposure, externalService);
}
