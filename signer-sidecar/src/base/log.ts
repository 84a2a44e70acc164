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
const paths = secret.flatMap((name) => [`["${name}"]`, `*["${name}"]`, `*.*["${name}"]`]);

export function createLogger(level: string, name: string, destination?: DestinationStream): Logger {
  const options = {
    level,
    base: { program: name },
    timestamp: pino.stdTimeFunctions.isoTime,
    redact: { paths, censor: '[redacted]' },
  };
  return destination === undefined ? pino(options) : pino(options, destination);
}
