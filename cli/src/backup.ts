/** `kubectl quorum backup`: one at once, and what there is. */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { QuorumBackup } from '@quorum-operator/operator/api/backup.ts';
import type { Condition } from '@quorum-operator/operator/api/common.ts';
import { QUORUMBACKUPS } from '@quorum-operator/operator/api/resources.ts';
import { REQUEST_ANNOTATION } from '@quorum-operator/operator/backup/decide.ts';
import type { KubeClient } from '@quorum-operator/operator/kube/client.ts';
import type { KubeObject } from '@quorum-operator/operator/kube/types.ts';
import { readFreshness, renderFreshness, warnIfStale } from './freshness.ts';
import { cluster, clusterOptions, clusterUsage, oneOf } from './options.ts';
import { table } from './table.ts';

const usage = `kubectl quorum backup [create] NAME -n NAMESPACE [options]   has the QuorumBackup make a backup now, besides its schedule
kubectl quorum backup list [-n NAMESPACE]                    what was backed up, when, and whether a restore has proved it;
                                                             exit code 1 if one of them is not current, or the status is stale

Options
  -n, --namespace NS   where the QuorumBackup is; list without it: all that there are
  --wait               until it is made and a restore of it was tried; exit code 1 if that fails
  --timeout SECONDS    of --wait; default 900
${clusterUsage}
  -o, --output FORMAT  text (default) or json

Rights: list on quorumbackups (group quorum-operator.io); patch to ask for a backup, and get with --wait.

How a backup is read again: kubectl quorum restore --help.`;

/** One line a QuorumBackup. */
export function renderBackups(backups: readonly QuorumBackup[]): string {
  if (backups.length === 0) return 'No QuorumBackup. Nothing is backed up.\n';
  const rows = backups.map(({ metadata, spec, status }) => [
    `${metadata.namespace}/${metadata.name}`,
    spec.schedule ?? 'on demand',
    status?.lastBackup?.name ?? '-',
    status?.lastBackup ? size(status.lastBackup.size) : '-',
    status?.lastBackup ? (status.lastBackup.verified ? 'yes' : 'no') : '-',
    String(status?.keptCount ?? status?.kept?.length ?? 0),
    ready({ status })?.message ?? '-',
  ]);
  return table([['BACKUP', 'SCHEDULE', 'LAST', 'SIZE', 'VERIFIED', 'KEPT', 'WHAT'], ...rows]);
}

export function isCurrent({ status }: Pick<QuorumBackup, 'status'>): boolean {
  return (
    (status?.conditions as Condition[] | undefined)?.some(
      ({ type, status: is }) => type === 'BackupsCurrent' && is === 'True',
    ) === true
  );
}

/** The last backup did not fail, nor was there a part of it that no restore could try. */
export function isProved({ status }: Pick<QuorumBackup, 'status'>): boolean {
  return !status?.lastFailure && !status?.lastBackup?.untried;
}

function ready({ status }: Pick<QuorumBackup, 'status'>): Condition | undefined {
  return (status?.conditions as Condition[] | undefined)?.find(({ type }) => type === 'Ready');
}

function size(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const unit = Math.min(units.length - 1, bytes < 1 ? 0 : Math.floor(Math.log2(bytes) / 10));
  return `${(bytes / 1024 ** unit).toFixed(unit === 0 ? 0 : 1)} ${units[unit]}`;
}

async function request(client: KubeClient, namespace: string, name: string): Promise<string> {
  const asked = new Date().toISOString();
  const change = { metadata: { annotations: { [REQUEST_ANNOTATION]: asked } } };
  const patched = await client.patch(QUORUMBACKUPS, { namespace, name }, change, { fieldManager: 'kubectl-quorum' });
  await warnIfStale(client, [patched]);
  return asked;
}

/** @throws Error when the QuorumBackup is gone, or the time is over */
async function finished(
  client: KubeClient,
  key: { namespace: string; name: string },
  asked: string,
  seconds: number,
): Promise<QuorumBackup> {
  const end = performance.now() + seconds * 1000;
  for (;;) {
    const found = (await client.get<KubeObject>(QUORUMBACKUPS, key)) as unknown as QuorumBackup | undefined;
    if (!found) throw new Error(`QuorumBackup ${key.namespace}/${key.name} does not exist`);
    if (found.status?.requestHandled === asked && !found.status.running) return found;
    if (performance.now() > end)
      throw new Error(`not done after ${seconds} s: ${ready(found)?.message ?? 'the operator has not looked at it'}`);
    await sleep(1000);
  }
}

/** `kubectl quorum backup …`. @returns the exit code. */
export async function backup(args: string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      ...clusterOptions,
      namespace: { type: 'string', short: 'n' },
      output: { type: 'string', short: 'o', default: 'text' },
      wait: { type: 'boolean', default: false },
      timeout: { type: 'string', default: '900' },
    },
  });
  const [first, ...rest] = positionals;
  if (values.help || first === undefined) {
    console.log(usage);
    return values.help ? 0 : 2;
  }
  const { namespace } = values;
  const output = oneOf('output', values.output, ['text', 'json']);
  const seconds = Number(values.timeout);
  if (!(seconds > 0)) throw new Error(`--timeout ${values.timeout}: write a number of seconds`);
  const [name, ...more] = first === 'create' || first === 'list' ? rest : positionals;
  if (first === 'list' && name !== undefined) throw new Error('write kubectl quorum backup list [-n NAMESPACE]');
  const client = cluster(values);
  try {
    if (first === 'list') {
      const { items } = await client.list<KubeObject>(QUORUMBACKUPS, namespace === undefined ? {} : { namespace });
      const backups = items as unknown as QuorumBackup[];
      const freshness = await readFreshness(client, backups);
      (output === 'json' ? process.stderr : process.stdout).write(renderFreshness(freshness));
      process.stdout.write(output === 'json' ? `${JSON.stringify(backups, null, 2)}\n` : renderBackups(backups));
      return backups.every(isCurrent) && !freshness.stale ? 0 : 1;
    }
    if (name === undefined || namespace === undefined || more.length > 0)
      throw new Error('write kubectl quorum backup NAME -n NAMESPACE');
    const asked = await request(client, namespace, name);
    if (!values.wait) {
      console.log(
        `Asked QuorumBackup ${namespace}/${name} for a backup; kubectl quorum backup list shows what becomes of it.`,
      );
      return 0;
    }
    const done = await finished(client, { namespace, name }, asked, seconds);
    if (output === 'json') console.log(JSON.stringify(done.status, null, 2));
    else console.log(ready(done)?.message ?? '');
    return isProved(done) ? 0 : 1;
  } finally {
    await client.close();
  }
}
