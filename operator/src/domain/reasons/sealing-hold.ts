export const sealingHoldReasons = {
  /** A validator lacks blocks that the Consortium has seen, and no other node shows that the network is sealing. */
  SealingHeld: 'SealingHeld',
} as const;
