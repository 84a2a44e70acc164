import { type VaultKey, vaultLocation } from '@quorum-operator/common/api/tessera-vault.ts';
import type { ContainerStatus } from '@quorum-operator/common/kube/manifests.ts';
import { quotable } from '../../domain/workload/log-error.ts';
import { START_SECONDS } from './build/containers.ts';
import type { TesseraObservation } from './observation.ts';

export interface StartFailure {
  readonly pod: string;
  readonly message: string;
  readonly isDatabaseError: boolean;
}

type Terminated = NonNullable<NonNullable<ContainerStatus['state']>['terminated']>;

/** Exit codes from this value up mean a signal, after which the log does not explain the exit. */
const SIGNALS = 128;
/** Longest time that a hung Tessera takes to stop after its startup probe fails. */
const STOP_SECONDS = 90;
/** A frame of a Java stack trace. */
const FRAME = /^\s*(at |\.\.\. \d+ (more|common))/;
const ERROR_LINE = /error|exception|fatal|cause/i;
const DATABASE_ERROR = /jdbc|sql|database|hikari|datasource|initialize pool|password authentication/i;

/** Finds the first pod whose Tessera exited on its own or hung at startup, and has not become Ready since. */
export function startFailure({
  tessera,
  pods,
}: Pick<TesseraObservation, 'tessera' | 'pods'>): StartFailure | undefined {
  const vaults = tessera.spec.keys.flatMap(({ vault }) => vault ?? []);
  for (const { metadata, status } of pods) {
    const containers = status?.containerStatuses ?? [];
    const container = containers.find(({ name }) => name === 'tessera');
    if (!container || container.ready) continue;
    const terminated = container.state?.terminated ?? container.lastState?.terminated;
    if (!terminated || terminated.exitCode === 0 || (terminated.exitCode >= SIGNALS && !hung(terminated))) continue;
    const message = lastErrorLine(terminated.message ?? '') ?? `exit code ${terminated.exitCode}`;
    return { pod: metadata.name, message, isDatabaseError: DATABASE_ERROR.test(withoutNames(message, vaults)) };
  }
  return undefined;
}

/**
 * Whether Tessera was killed by the startup probe and logged an error. For example, Azure's client retries for many
 * minutes when a NetworkPolicy blocks its login, and logs each failure.
 */
function hung({ message = '', startedAt = '', finishedAt = '' }: Terminated): boolean {
  const seconds = (Date.parse(finishedAt) - Date.parse(startedAt)) / 1000;
  return seconds >= START_SECONDS && seconds <= START_SECONDS + STOP_SECONDS && ERROR_LINE.test(message);
}

/** Strips the timestamp, thread and level. `log` is the tail that the kubelet provides. */
function lastErrorLine(log: string): string | undefined {
  const lines = log.split('\n').filter((line) => line.trim() !== '' && !FRAME.test(line));
  const line = lines.findLast((one) => ERROR_LINE.test(one)) ?? lines.at(-1);
  return line && quotable(line.replace(/^[-\d:.,TZ ]+\[[^\]]*\] (ERROR|WARN|INFO) +/, ''));
}

/** Removes vault hosts and paths from an error, because they may contain words that suggest a database. */
function withoutNames(message: string, vaults: readonly VaultKey[]): string {
  const names = vaults.flatMap((vault) => {
    const declared = Object.values(vault.hashicorp ?? vault.azure ?? vault.aws ?? {});
    return [new URL(vaultLocation(vault).url).hostname, ...declared.filter((value) => typeof value === 'string')];
  });
  // Remove the longest first, because one name may contain another.
  return names.sort((a, b) => b.length - a.length).reduce((rest, name) => rest.replaceAll(name, ''), message);
}
