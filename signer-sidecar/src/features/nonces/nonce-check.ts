import type { NonceRow } from './failover-rows.ts';

/** An account's row in `nonces`, on a database server that every gateway has checked. */
export interface NonceState extends NonceRow {
  /** The lowest nonce that is unused on the chain and in the node's pool. */
  readonly floor: number;
}

/** Freezes an account if the chain has a nonce that its records do not explain. */
export interface NonceCheck {
  /** Returns the addresses of the account's other keys, whose payments this key could repeat. */
  otherKeys(address: string): string[];
  /** @param through the nonce up to which the caller has just compared */
  isDue(address: string, state: NonceState, through?: number): boolean;
  /**
   * @param from a nonce below `compared` that another transaction may have taken
   * @returns the node's lowest unused nonce. Each lower one is now explained or reported.
   * @throws RpcError
   */
  compare(address: string, state: NonceState, from?: number): Promise<number>;
}
