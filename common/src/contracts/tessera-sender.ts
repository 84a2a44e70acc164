/**
 * A file beside a gateway's `doorsFile`. It holds a JSON object that maps the name of a TesseraNode to its `status.publicKeys[0]`.
 * It is not part of the gateway's configuration, so that a key rotation does not restart nodes.
 */
export const SENDERS_FILE = 'tessera-senders.json';
