import { serviceReasons } from '../workload/networking/external-service.ts';

export const exposureReasons = {
  GatewayExposed: 'GatewayExposed',
  /** The external address is not known yet, or a pod has yet to restart with the external listener. */
  ExposurePending: 'ExposurePending',
  /** The CA does not sign a host name that another server uses. */
  ExposureHostInUse: 'ExposureHostInUse',
  ...serviceReasons,
} as const;
