import { type VaultKey, vaultLocation } from '@quorum-operator/common/api/tessera-vault.ts';
import { quotable } from '../../domain/workload/pod-status/log-error.ts';
import type { Terminated } from '../../domain/workload/pod-status/pod.ts';
import { START_SECONDS } from './build/containers.ts';
import type { TesseraObservation } from './observation.ts';

export interface StartFailure {
  readonly pod: string;
  readonly message: string;
  /** `keys` also stands for an error that names no service and no database, because Tessera loads its keys first. */
  readonly subject: 'keys' | 'database' | 'other';
}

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
    const ofService = serviceFailure(terminated.message ?? '');
    if (ofService) return { pod: metadata.name, ...ofService };
    const message = lastErrorLine(terminated.message ?? '') ?? `exit code ${terminated.exitCode}`;
    return {
      pod: metadata.name,
      message,
      subject: DATABASE_ERROR.test(withoutNames(message, vaults)) ? 'database' : 'keys',
    };
  }
  return undefined;
}

/** The message of Java's ServiceLoader for a service that could not be created. */
const FAILED_SERVICE = /^com\.quorum\.tessera\.(?:\w+\.)+(\w+): .* failed\r?\n/m;
/** The services that Tessera's launcher creates after the keys are loaded, and that open the database. */
const DATABASE_SERVICES = ['ResidentGroupHandler', 'EncodedPayloadManager', 'BatchResendManager', 'TransactionManager'];
/** A missing class or exhausted memory, for example. Neither the database nor the vault is at fault. */
const JVM_ERROR = /^java\.lang\.(\w+Error|ClassNotFoundException)\b/;

/**
 * Reads the last output of Tessera's launcher: the service that failed, then the root cause. A cause such as
 * `java.net.SocketTimeoutException` is the same for the database and the vault, so the service decides.
 */
function serviceFailure(log: string): Omit<StartFailure, 'pod'> | undefined {
  const match = FAILED_SERVICE.exec(log);
  if (!match) return undefined;
  const [line, service = ''] = match;
  const message = quotable(log.slice(match.index + line.length));
  if (JVM_ERROR.test(message)) return { message, subject: 'other' };
  if (service === 'Enclave') return { message, subject: 'keys' };
  return { message, subject: DATABASE_SERVICES.includes(service) ? 'database' : 'other' };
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
