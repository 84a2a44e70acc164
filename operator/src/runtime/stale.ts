import { KubeApiError } from '@quorum-operator/common/kube/errors.ts';

/**
 * Ends a reconcile whose observation is outdated. It is a conflict, like a failed precondition at the API server, so the
 * reconcile starts again and nothing is reported.
 */
export class StaleObservationError extends KubeApiError {
  /** @param object the kind and name of the object that has changed */
  constructor(object: string) {
    super({ code: 409, reason: 'Conflict', request: object, message: 'it has changed since it was observed' });
  }
}
