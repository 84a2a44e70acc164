import { connect } from 'node:net';
import type { ReachEvidence } from '@quorum-operator/common/contracts/evidence.ts';
import { z } from 'zod';

/** Below the operator's request timeout. */
const TIMEOUT_MS = 2_000;

/** Body of `POST /reach`. IP addresses only, so that a DNS failure cannot be mistaken for a NetworkPolicy. */
export const reachRequest = z.strictObject({
  targets: z.array(z.strictObject({ address: z.union([z.ipv4(), z.ipv6()]), port: z.int().min(1).max(65535) })).max(16),
});

/** Tests whether TCP connections to the targets can be opened. Sends no data. */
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
