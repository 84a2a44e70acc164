/**
 * The containers of a backup pod. `copy` copies chain data while its node is stopped, `write` creates the backup,
 * `unpack` extracts the files that geth or H2 must open, and `prove` runs the restore test with only the test's key.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { type BackupStep, readBackupConfig } from '@quorum-operator/common/contracts/backup-config.ts';
import { removeLeftovers } from '@quorum-operator/common/formats/backup/destination.ts';
import { BackupError, type Outcome } from '@quorum-operator/common/formats/backup/failure.ts';
import { openDestination } from '@quorum-operator/common/formats/backup/open-destination.ts';
import { dnsProblem } from '../adapters/dns.ts';
import { createLogger } from '../base/log.ts';
import { steps } from '../domain/backup/steps.ts';

const TERMINATION_LOG = '/dev/termination-log';

/** `backup-<step> --config F`. Writes the reason for a failure to the termination message, then throws. */
export async function runBackup(step: BackupStep, configFile: string, terminationLog = TERMINATION_LOG): Promise<void> {
  const log = createLogger('info', `backup-${step}`);
  try {
    const config = readBackupConfig(configFile);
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
    const reason = error instanceof BackupError ? error.reason : 'BackupFailed';
    const cause = messageOf(error);
    const dns = step === 'copy' ? undefined : await dnsProblem();
    const message = dns ? `${dns}. ${cause}` : cause;
    writeTerminationMessage(terminationLog, { ok: false, reason, message: message.slice(0, 2000) });
    log.error({ reason, err: error }, 'the backup failed');
    throw error;
  }
}

const doneMessages: Readonly<Record<BackupStep, string>> = {
  copy: 'chain data copied',
  write: 'backup written',
  unpack: 'chain data unpacked for the restore test',
  prove: 'restore test finished',
};

function writeTerminationMessage(file: string, outcome: Outcome): void {
  if (existsSync(file)) writeFileSync(file, JSON.stringify(outcome));
}
