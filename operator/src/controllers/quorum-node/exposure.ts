import { ports } from '@quorum-operator/common/base/names.ts';
import { type ExposureType, type ExternalEndpoint, endpointOf } from '../../domain/workload/exposure.ts';
import type { NodeObservation } from './observation.ts';

/** Types of exposure for which the operator makes a Service. */
export function exposedByService(type: ExposureType | undefined): type is 'LoadBalancer' | 'NodePort' {
  return type === 'LoadBalancer' || type === 'NodePort';
}

/** Where peers outside the cluster reach port 30303 of a node. */
export function externalEndpoint({
  node,
  externalService: service,
}: Pick<NodeObservation, 'node' | 'externalService'>): ExternalEndpoint {
  const { exposure } = node.spec;
  return endpointOf({ name: node.metadata.name, what: 'node', port: ports.peer, exposure, service });
}
