import { type Logger, pino } from 'pino';

/** Fields that are redacted from every log line, because logs outlive secrets. */
const SECRET_FIELDS = [
  'data',
  'stringData',
  'key',
  'privateKey',
  'nodekey',
  'pin',
  'password',
  'token',
  'authorization',
];

/** Writes JSON lines to stdout, and redacts secrets up to two levels deep. */
export function createLogger(level: string): Logger {
  const paths = SECRET_FIELDS.flatMap((field) => [field, `*.${field}`, `*.*.${field}`]);
  return pino({
    level,
    base: { program: 'quorum-operator' },
    timestamp: pino.stdTimeFunctions.isoTime,
    redact: { paths, censor: '[redacted]' },
  });
}
