/** These messages appear in the status of resources, where undici's own would name its internals. */
const MESSAGES: Readonly<Record<string, string>> = {
  UND_ERR_CONNECT_TIMEOUT: 'the request timed out',
  UND_ERR_HEADERS_TIMEOUT: 'the request timed out',
  UND_ERR_BODY_TIMEOUT: 'the request timed out',
  UND_ERR_SOCKET: 'socket hang up',
  ETIMEDOUT: 'the response did not finish in time',
};

/** Rethrows an error of `httpRequest` with the message that a status shows, and with Node's code. */
export function rethrowRequestFailure(cause: NodeJS.ErrnoException): never {
  const message = cause.syscall === undefined ? MESSAGES[cause.code ?? ''] : undefined;
  if (message === undefined) throw cause;
  const code = cause.code === 'UND_ERR_SOCKET' ? 'ECONNRESET' : 'ETIMEDOUT';
  throw Object.assign(new Error(message, { cause }), { code });
}
