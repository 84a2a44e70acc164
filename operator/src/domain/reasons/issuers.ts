/** Reasons for the JWKS of token issuers, shared by QuorumNode and HsmSigner. */
export const issuerReasons = {
  JwksNotFound: 'JwksNotFound',
  JwksInvalid: 'JwksInvalid',
  /** The first fetch has not finished. */
  JwksPending: 'JwksPending',
  JwksFetched: 'JwksFetched',
  JwksFetchFailed: 'JwksFetchFailed',
  /** The cluster administrator has not allowed the host. */
  JwksHostNotAllowed: 'JwksHostNotAllowed',
} as const;
