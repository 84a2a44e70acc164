/**
 * The containers of a backup pod. `copy` copies chain data while its node is stopped, `write` creates the backup,
 * `unpack` extracts the files that geth or H2 must open, and `prove` runs the restore test with only the test's key.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import {
  type BackupStep,
  loadConfigSchema,
  readBackupConfig,
} from '@quorum-operator/common/contracts/backup-config.ts';
import { removeLeftovers } from '@quorum-operator/common/formats/backup/destination.ts';
import { BackupError, type LoadOutcome, type Outcome } from '@quorum-operator/common/formats/backup/failure.ts';
import { openDestination } from '@quorum-operator/common/formats/backup/open-destination.ts';
import { dnsProblem } from '../adapters/dns.ts';
import { createLogger } from '../base/log.ts';
import { loadTessera } from '../features/backup/load-tessera.ts';
import { sendDump } from '../features/backup/send-dump.ts';
import { copy, steps } from '../features/backup/steps.ts';

const TERMINATION_LOG = '/dev/termination-log';

/** `backup-<step> --config F`. Writes the reason for a failure to the termination message, then throws. */
export async function runBackup(step: BackupStep, configFile: string, terminationLog = TERMINATION_LOG): Promise<void> {
  const log = createLogger('info', `backup-${step}`);
  try {
    const config = readBackupConfig(configFile);
    if (step === 'copy') {
      // This container runs as geth's user, and mounts neither the destination nor its credentials.
      await copy(config);
      log.info(doneMessages.copy);
      return;
    }
    const destination = openDestination(config.destination);
    const tidy = () =>
      removeLeftovers(destination, config.backup.name).catch((err: unknown) =>
        log.warn({ err }, 'failed to delete the remains of failed backups'),
      );
    if (step === 'write') await tidy();
    const outcome = await steps[step](config, destination).catch(async (error: unknown) => {
      if (error instanceof BackupError && error.reason === 'RestoreFailed') await tidy();
      throw error;
    });
    log.info({ outcome }, doneMessages[step]);
    if (outcome) writeTerminationMessage(terminationLog, outcome);
  } catch (error) {
    const failure = failureOf(error, step === 'copy' ? undefined : await dnsProblem());
    writeTerminationMessage(terminationLog, failure);
    log.error({ reason: failure.reason, err: error }, 'the backup failed');
    throw error;
  }
}

/** `backup-load`, configured by the JSON in BACKUP_LOAD. Reports as `runBackup` does. */
export async function runBackupLoad(configText: string, terminationLog = TERMINATION_LOG): Promise<void> {
  const log = createLogger('info', 'backup-load');
  try {
    const config = loadConfigSchema.parse(JSON.parse(configText));
    const destination = openDestination(config.destination);
    const backup = await ('signer' in config ? sendDump(config, destination) : loadTessera(config, destination));
    log.info({ backup }, 'database loaded');
    writeTerminationMessage(terminationLog, { ok: true, backup });
  } catch (error) {
    writeTerminationMessage(terminationLog, failureOf(error, await dnsProblem()));
    log.error({ err: error }, 'the load failed');
    throw error;
  }
}

function failureOf(error: unknown, dns: string | undefined): Extract<Outcome, { ok: false }> {
  const reason = error instanceof BackupError ? error.reason : 'BackupFailed';
  const message = dns ? `${dns}. ${messageOf(error)}` : messageOf(error);
  return { ok: false, reason, message: message.slice(0, 2000) };
}

const doneMessages: Readonly<Record<BackupStep, string>> = {
  copy: 'chain data copied',
  write: 'backup written',
  unpack: 'chain data unpacked for the restore test',
  prove: 'restore test finished',
};

function writeTerminationMessage(file: string, outcome: Outcome | LoadOutcome): void {
  if (existsSync(file)) writeFileSync(file, JSON.stringify(outcome));
}
