/** Exit code of `token-init` for a refused PIN. Tokens lock after a few wrong PINs, so the Job must not retry. */
export const EXIT_PIN_REFUSED = 64;

/** Start of the termination message of `token-init` when it refused an imported key. */
export const IMPORTED_KEY_REFUSED = 'Imported key refused: ';

/** Exit code of `token-init` when the service PIN can sign for the accounts of a new signer. Each attempt generates and deletes keys, so the Job is not retried. */
export const EXIT_LOGINS_NOT_SEPARATED = 65;

/** Start of the termination message that goes with `EXIT_LOGINS_NOT_SEPARATED`. */
export const LOGINS_NOT_SEPARATED = 'The service PIN can sign for accounts: ';

/** Start of the termination message of `token-init` when a replacement token is missing or lacks a key. */
export const REPLACEMENT_REFUSED = 'Replacement refused: ';
