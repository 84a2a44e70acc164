import { type DestinationStream, type Logger, pino } from 'pino';

/** Fields to redact, at the top level and up to two levels below. */
const secret = [
  'authorization',
  'cookie',
  'idempotency-key',
  'key',
  'password',
  'pin',
  'privateKey',
  'raw',
  'secret',
  'ticket',
  'token',
];
/** A database error quotes the statement's values in these fields, and they can be the terms of a private payment. */
const quoting = ['err.detail', 'err.params', 'err.where'];
const paths = [...secret.flatMap((name) => [`["${name}"]`, `*["${name}"]`, `*.*["${name}"]`]), ...quoting];

export function createLogger(level: string, name: string, destination?: DestinationStream): Logger {
  const options = {
    level,
    base: { program: name },
    timestamp: pino.stdTimeFunctions.isoTime,
    redact: { paths, censor: '[redacted]' },
  };
  return destination === undefined ? pino(options) : pino(options, destination);
}
