import { readFileSync } from 'node:fs';
import { sealLogs } from '@quorum-operator/common/formats/logs/seal.ts';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { z } from 'zod';
import { createLogger } from '../base/log.ts';

const configuration = z.strictObject({
  logs: z.string().startsWith('/'),
  backup: z.string().startsWith('/'),
  /** File with the private signing key, as 64 hex digits. */
  keyFile: z.string().startsWith('/'),
  retentionDays: z.int().min(1),
});

/** `log-export --config F`: seals and copies new logs, then exits. Throws for an invalid configuration or key. */
export async function runLogExport(configFile: string): Promise<void> {
  const log = createLogger('info', 'log-export');
  const { keyFile, ...options } = configuration.parse(JSON.parse(readFileSync(configFile, 'utf8')));
  const key = decodeTrimmed(readFileSync(keyFile)).replace(/^0x/, '');
  if (!/^[0-9a-fA-F]{64}$/.test(key))
    throw new Error(`${keyFile} does not contain a private key: expected 64 hex digits`);
  const segments = sealLogs({ ...options, key: `0x${key}` });
  log.info({ segments, backup: options.backup }, 'logs sealed and copied');
}
