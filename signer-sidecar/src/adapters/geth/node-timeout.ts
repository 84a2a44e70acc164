import { withTimeout } from '@quorum-operator/common/base/timeout.ts';
import { upstreamUnavailable } from '../../base/errors.ts';

/** Stops waiting for a node sooner than its client does. Throws RpcError node_unavailable. */
export function withNodeTimeout<T>(work: Promise<T>, milliseconds: number): Promise<T> {
  return withTimeout(work, milliseconds, () => upstreamUnavailable(new Error('the request timed out')));
}
