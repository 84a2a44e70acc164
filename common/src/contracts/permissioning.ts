/** What a gateway is told, and reports, about GoQuorum's contract permissioning. */
import { z } from 'zod';

export const gatewayPermissioningSchema = z.strictObject({
  /** Whether the Consortium declares the contracts. If not, geth may still find a configuration on an adopted volume. */
  declared: z.boolean(),
  /** Address of the PermissionsInterface contract, for model v2 only. */
  v2Interface: z.string().optional(),
});
export type GatewayPermissioning = z.output<typeof gatewayPermissioningSchema>;

/**
 * - `absent`: geth has no permission-config.json.
 * - `loading`: geth waits for its first peer and its first sync. Until then it accepts every account.
 * - `open`: geth has loaded the contracts, but they are not initialized or `qip714Block` is still ahead.
 * - `enforced`: geth refuses accounts and peers that the contracts do not permit.
 */
const permissioningStateSchema = z.enum(['absent', 'loading', 'open', 'enforced']);
export type PermissioningState = z.output<typeof permissioningStateSchema>;

export const permissioningStatusSchema = z.object({
  state: permissioningStateSchema,
  /** The connected peers that the contracts approve, as in `peerIds`. Present only in state `enforced`. */
  approvedPeers: z.array(z.string()).optional(),
  /**
   * Whether the v2 contracts admit this node from any IP address, at its latest block. Present only while the node has
   * no peers and its chain contains the contracts.
   */
  admitsAnyAddress: z.boolean().optional(),
});
export type PermissioningStatus = z.output<typeof permissioningStatusSchema>;
