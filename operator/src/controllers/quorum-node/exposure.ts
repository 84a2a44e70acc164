import { ports } from '@quorum-operator/common/base/names.ts';
import { type ExposureType, type ExternalEndpoint, endpointOf } from '../../domain/workload/networking/exposure.ts';
import type { NodeObservation } from './observation.ts';

export function exposedByService(type: ExposureType | undefined): type is 'LoadBalancer' | 'NodePort' {
  return type === 'LoadBalancer' || type === 'NodePort';
}

export function externalEndpoint({
  node,
  externalService: service,
}: Pick<NodeObservation, 'node' | 'externalService'>): ExternalEndpoint {
  const { exposure } = node.spec;
  return endpointOf({ name: node.metadata.name, what: 'node', port: ports.peer, exposure, service });
}
