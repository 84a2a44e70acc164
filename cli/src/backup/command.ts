import { setTimeout as sleep } from 'node:timers/promises';
import type { QuorumBackup } from '@quorum-operator/common/api/backup.ts';
import { REQUEST_ANNOTATION } from '@quorum-operator/common/api/backup.ts';
import type { Condition } from '@quorum-operator/common/api/common.ts';
import { hibernationMessage } from '@quorum-operator/common/api/hibernation.ts';
import { QUORUMBACKUPS } from '@quorum-operator/common/api/resources.ts';
import type { KubeClient } from '@quorum-operator/common/kube/client.ts';
import { command, type Runnable } from '../base/command-line.ts';
import { IN_SECONDS, timeoutSeconds } from '../base/durations.ts';
import { clusterOptions, outputOption, withCluster } from '../base/options.ts';
import { printableJson, printableLines } from '../base/printable.ts';
import { oneLine, table } from '../base/table.ts';
import { readFreshness, renderFreshness, warnIfStale } from '../cluster/freshness.ts';
import { requireAwake } from '../cluster/hibernation.ts';
import { allNamespacesOption } from '../cluster/namespaces.ts';

export function renderBackups(backups: readonly QuorumBackup[], namespace?: string): string {
  if (backups.length === 0)
    return `No QuorumBackup found${namespace ? ` in namespace ${namespace}` : ''}. Nothing is backed up${namespace ? ' there' : ''}.\n`;
  const rows = backups.map(({ metadata, spec, status }) => [
    `${metadata.namespace}/${metadata.name}`,
    spec.schedule ?? 'on demand',
    status?.lastBackup?.name ?? '-',
    status?.lastBackup ? size(status.lastBackup.size) : '-',
    status?.lastBackup ? (status.lastBackup.verified ? 'yes' : 'no') : '-',
    String(status?.keptCount ?? status?.kept?.length ?? '-'),
    oneLine(ready({ status })?.message ?? '-'),
  ]);
  return table([['BACKUP', 'SCHEDULE', 'LAST', 'SIZE', 'VERIFIED', 'KEPT', 'MESSAGE'], ...rows]);
}

export function isCurrent({ status }: Pick<QuorumBackup, 'status'>): boolean {
  return status?.conditions?.some(({ type, status: is }) => type === 'BackupsCurrent' && is === 'True') === true;
}

/** Whether the last backup succeeded and its restore test skipped no part. */
export function isVerified({ status }: Pick<QuorumBackup, 'status'>): boolean {
  return !status?.lastFailure && !status?.lastBackup?.untried;
}

function ready({ status }: Pick<QuorumBackup, 'status'>): Condition | undefined {
  return status?.conditions?.find(({ type }) => type === 'Ready');
}

function size(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const unit = Math.min(units.length - 1, bytes < 1 ? 0 : Math.floor(Math.log2(bytes) / 10));
  return `${(bytes / 1024 ** unit).toFixed(unit === 0 ? 0 : 1)} ${units[unit]}`;
}

async function request(client: KubeClient, namespace: string, name: string): Promise<string> {
  const requestedAt = new Date().toISOString();
  const change = { metadata: { annotations: { [REQUEST_ANNOTATION]: requestedAt } } };
  const patched = await client.patch(QUORUMBACKUPS, { namespace, name }, change, { fieldManager: 'kubectl-quorum' });
  await warnIfStale(client, [patched]);
  if (hibernationMessage(patched)) console.error('The network is hibernated. The backup starts when it wakes.');
  return requestedAt;
}

/** @throws Error on timeout, or when the QuorumBackup does not exist */
async function waitForBackup(
  client: KubeClient,
  key: { namespace: string; name: string },
  requestedAt: string,
  seconds: number,
): Promise<QuorumBackup> {
  const end = performance.now() + seconds * 1000;
  for (;;) {
    const found = await client.get(QUORUMBACKUPS, key);
    if (!found) throw new Error(`QuorumBackup ${key.namespace}/${key.name} does not exist`);
    if (found.status?.requestHandled === requestedAt && !found.status.running) return found;
    requireAwake(found);
    if (performance.now() > end)
      throw new Error(
        `the backup has not finished after ${seconds} s: ${ready(found)?.message ?? 'the operator has not reported a status'}`,
      );
    await sleep(1000);
  }
}

export const backup: Runnable = command({
  name: 'backup',
  usage: ['[create] NAME -n NAMESPACE [options]', 'list [-n NAMESPACE | -A]'],
  description: `Start a backup or list backups. To restore a backup, see kubectl quorum restore --help.

Permissions: list on quorumbackups. Starting a backup needs patch, and --wait also needs get.`,
  examples: {
    'Start a backup and wait for its restore test': 'create nightly -n demo-alpha --wait',
    'List backups in all namespaces': 'list',
  },
  arguments: '<name...>',
  actions: {
    'create NAME': 'Start a backup of this QuorumBackup now, in addition to its schedule.',
    list: 'List backups and their restore tests. Exits with 1 if a backup is not current or the status is stale.',
  },
  options: {
    '-n, --namespace <NS>': 'Namespace of the QuorumBackup. Default for list: all namespaces',
    ...allNamespacesOption,
    '--wait': 'Wait for the backup and its restore test. Exit with 1 if either fails',
    '--timeout <DURATION>': [`How long to wait with --wait, ${IN_SECONDS}`, '900'],
    ...outputOption,
    ...clusterOptions,
  },
  async run(values, positionals) {
    const [first, ...rest] = positionals;
    const { output } = values;
    const namespace = values['all-namespaces'] ? undefined : values.namespace || undefined;
    const seconds = timeoutSeconds('timeout', values.timeout);
    const [name, ...more] = first === 'create' || first === 'list' ? rest : positionals;
    if (first === 'list' && name !== undefined) throw new Error('usage: kubectl quorum backup list [-n NAMESPACE]');
    return withCluster(values, async (client) => {
      if (first === 'list') {
        const { items: backups } = await client.list(QUORUMBACKUPS, namespace === undefined ? {} : { namespace });
        const freshness = await readFreshness(client, backups);
        (output === 'json' ? process.stderr : process.stdout).write(renderFreshness(freshness));
        process.stdout.write(
          output === 'json' ? printableJson(backups) : printableLines(renderBackups(backups, namespace)),
        );
        return backups.every(isCurrent) && !freshness.stale ? 0 : 1;
      }
      if (name === undefined || namespace === undefined || more.length > 0)
        throw new Error('usage: kubectl quorum backup NAME -n NAMESPACE');
      const requestedAt = await request(client, namespace, name);
      if (!values.wait) {
        console.log(
          `Requested a backup from QuorumBackup ${namespace}/${name}. Follow it with kubectl quorum backup list.`,
        );
        return 0;
      }
      const done = await waitForBackup(client, { namespace, name }, requestedAt, seconds);
      if (output === 'json') console.log(printableJson(done.status).trimEnd());
      else console.log(printableLines(ready(done)?.message ?? ''));
      return isVerified(done) ? 0 : 1;
    });
  },
});
