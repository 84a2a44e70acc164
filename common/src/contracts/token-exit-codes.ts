/** Exit code of `token-init` when the token refused a PIN. Tokens lock after a few: the Job must not try again by itself. */
export const EXIT_PIN_REFUSED = 64;

/** Start of the termination message of `token-init` when it refused an imported key. */
export const IMPORTED_KEY_REFUSED = 'Imported key refused: ';
