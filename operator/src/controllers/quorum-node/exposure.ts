import { ports } from '@quorum-operator/common/base/names.ts';
import { type ExposureType, type ExternalEndpoint, endpointOf } from '../../domain/workload/exposure.ts';
import type { NodeObservation } from './observation.ts';

/** Whether the operator creates a Service for this exposure type. */
export function exposedByService(type: ExposureType | undefined): type is 'LoadBalancer' | 'NodePort' {
  return type === 'LoadBalancer' || type === 'NodePort';
}

/** Returns the endpoint at which peers outside the cluster reach the node's port 30303. */
export function externalEndpoint({
  node,
  externalService: service,
}: Pick<NodeObservation, 'node' | 'externalService'>): ExternalEndpoint {
  const { exposure } = node.spec;
  return endpointOf({ name: node.metadata.name, what: 'node', port: ports.peer, exposure, service });
}
