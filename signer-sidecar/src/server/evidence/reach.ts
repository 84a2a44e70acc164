import { connect } from 'node:net';
import type { ReachEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import { z } from 'zod';

/** Shorter than the operator waits for the answer. */
const TIMEOUT_MS = 2_000;

/** The body of `POST /reach`. Addresses only: a name would be looked up, and say nothing about policies. */
export const reachRequest = z.strictObject({
  targets: z.array(z.strictObject({ address: z.union([z.ipv4(), z.ipv6()]), port: z.int().min(1).max(65535) })).max(16),
});

/** Tries connections and says nothing over them: whether the network lets them through is all that is asked. */
export function reach(
  targets: z.infer<typeof reachRequest>['targets'],
  timeoutMs = TIMEOUT_MS,
): Promise<ReachEvidence[]> {
  return Promise.all(
    targets.map(
      ({ address, port }) =>
        new Promise<ReachEvidence>((resolve) => {
          const socket = connect({ host: address, port });
          const timer = setTimeout(() => end('filtered'), timeoutMs);
          const end = (outcome: ReachEvidence['outcome']) => {
            clearTimeout(timer);
            socket.destroy();
            resolve({ address, port, outcome });
          };
          socket.once('connect', () => end('open'));
          socket.once('error', (error: NodeJS.ErrnoException) =>
            end(error.code === 'ECONNREFUSED' || error.code === 'ECONNRESET' ? 'closed' : 'filtered'),
          );
        }),
    ),
  );
}
