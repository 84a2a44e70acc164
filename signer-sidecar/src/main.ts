/** Each subcommand imports only what it needs. */

import { parseArgs } from 'node:util';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import { GATEWAY, INGRESS_PROBE, TESSERA_SIDECAR } from '@quorum-operator/common/base/names.ts';
import type { BackupStep } from '@quorum-operator/common/contracts/backup-config.ts';

const usage = `usage: signer-sidecar <subcommand>

Servers:
  door --config FILE           Run a node's gateway (HTTPS, ops port, probes) and its signer
  companion --config FILE      Run the Tessera sidecar

One-time tasks:
  tessera-keys --config FILE   Provide Tessera with its keys, in memory
  token-init --config FILE     Initialize an HSM token
  hsm-check --config FILE      Test a PKCS#11 module step by step
  hsm-wait MODULE ENVIRONMENT  Wait until a module's daemon reports a token
  log-export --config FILE     Seal collected logs and copy them to the backup destination
  backup-copy --config FILE    Copy a stopped node's chain data for a backup
  backup-write --config FILE   Write a backup
  backup-unpack --config FILE  Unpack the copied chain data so that geth can open it
  backup-prove --config FILE   Run the restore test of a backup
  backup-look                  Report the contents of BACKUP_DESTINATION
  backup-load                  Send a signer's database from a backup to a gateway, as BACKUP_LOAD says
  load-database --config FILE  Load a backup's dump into an empty database
  outsider                     Test the connections listed in OUTSIDER_TARGETS

Internal:
  hsm-worker                   The process that communicates with the HSM
  hsm-probe                    The process that loads the module for hsm-check and hsm-wait
  hsm-kdf                      The thread of hsm-worker that derives keys from passwords`;

async function run(argv: string[]): Promise<void> {
  const [subcommand, ...rest] = argv;
  if (subcommand === 'hsm-worker') return (await import('./adapters/hsm/worker.ts')).runHsmWorker();
  if (subcommand === 'hsm-kdf') return (await import('./adapters/sealing/kdf-thread.ts')).runKdfThread();
  if (subcommand === 'hsm-probe') return (await import('./features/hsm-check/probe.ts')).runProbe();
  if (subcommand === 'hsm-wait') {
    return (await import('./programs/hsm-check.ts')).runHsmWait(rest[0] ?? '', rest[1] ?? '{}');
  }
  if (subcommand === INGRESS_PROBE) {
    return (await import('./programs/ingress-probe.ts')).runIngressProbe(process.env.OUTSIDER_TARGETS ?? '');
  }
  if (subcommand === 'backup-look') {
    return (await import('./programs/backup-destination-check.ts')).runDestinationCheck(
      process.env.BACKUP_DESTINATION ?? '',
    );
  }
  if (subcommand === 'backup-load') {
    return (await import('./programs/backup.ts')).runBackupLoad(process.env.BACKUP_LOAD ?? '');
  }
  const { values } = parseArgs({ args: rest, options: { config: { type: 'string' } } });
  const { config } = values;
  if (config === undefined) throw new Error(`--config FILE is missing\n${usage}`);
  switch (subcommand) {
    case GATEWAY:
      (await import('./programs/heap.ts')).tuneHeap();
      return (await import('./programs/gateway.ts')).runGateway(config);
    case TESSERA_SIDECAR:
      return (await import('./programs/tessera-sidecar.ts')).runTesseraSidecar(config);
    case 'tessera-keys':
      return (await import('./programs/tessera-keys.ts')).runTesseraKeys(config);
    case 'log-export':
      return (await import('./programs/log-export.ts')).runLogExport(config);
    case 'backup-copy':
    case 'backup-write':
    case 'backup-unpack':
    case 'backup-prove':
      return (await import('./programs/backup.ts')).runBackup(subcommand.slice('backup-'.length) as BackupStep, config);
    case 'load-database':
      return void (await (await import('./programs/load-database.ts')).runLoadDatabase(config));
    case 'hsm-check':
      return (await import('./programs/hsm-check.ts')).runHsmCheck(config);
    case 'token-init':
      return (await import('./programs/token-init.ts')).runTokenInit(config);
    default:
      throw new Error(`unknown subcommand ${subcommand}\n${usage}`);
  }
}

run(process.argv.slice(2)).then(
  () => {
    // The HSM worker and its thread stay alive on their message channels. All other subcommands are finished.
    if (!['hsm-worker', 'hsm-kdf'].includes(process.argv[2] ?? '')) process.exit(0);
  },
  (error: unknown) => {
    process.stderr.write(`${messageOf(error)}\n`);
    process.exit(1);
  },
);
