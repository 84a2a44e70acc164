import { closeSync, constants, openSync, readdirSync, readFileSync, readlinkSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type {
  Access,
  Evidence,
  OtherProcess,
  OwnEvidence,
  ProcessEvidence,
  ProcessSelector,
} from '@quorum-operator/common/contracts/evidence.ts';
import { parseCommandLine, parseCoreLimit, parseReadOnlyRoot, parseStatus } from './parse.ts';

/** PID of the `pause` process in a pod with a shared process namespace. */
const PAUSE = 1;
const MAX_OTHERS = 20;

export interface EvidenceSources {
  readonly proc: string;
  readonly root: string;
  readonly now: () => Date;
}

const system: EvidenceSources = { proc: '/proc', root: '/', now: () => new Date() };

/**
 * Reads evidence about this container and the pod's other processes from /proc, without privileges or exec. The pod
 * must share its process namespace. A container without a matching process is listed as missing.
 */
export function readEvidence(
  selectors: readonly ProcessSelector[],
  sources: EvidenceSources = system,
): Omit<Evidence, 'listeners'> {
  const pids = readdirSync(sources.proc).filter((name) => /^\d+$/.test(name));
  const processes: ProcessEvidence[] = [];
  const others: OtherProcess[] = [];
  for (const pid of pids) {
    const container = selectors.find((each) => matchesSelector(join(sources.proc, pid), each));
    if (container === undefined) {
      others.push(...readOther(sources.proc, Number(pid)));
      continue;
    }
    const evidence = readProcess(sources.proc, Number(pid), container.container);
    if (evidence !== undefined) processes.push(evidence);
  }
  processes.sort((a, b) => a.pid - b.pid);
  others.sort((a, b) => a.pid - b.pid);
  return {
    time: sources.now().toISOString(),
    own: readOwn(sources.root),
    processes,
    missing: selectors
      .map((each) => each.container)
      .filter((container) => !processes.some((process) => process.container === container)),
    others: others.slice(0, MAX_OTHERS),
  };
}

/** Describes an unexpected process. Returns nothing for `pause`, an exited process or a zombie. */
function readOther(proc: string, pid: number): OtherProcess[] {
  const status = read(join(proc, String(pid), 'status'));
  if (pid === PAUSE || status === undefined || /^State:\s+[ZX]/m.test(status)) return [];
  const [program = ''] = parseCommandLine(read(join(proc, String(pid), 'cmdline')) ?? '');
  const name = program || (/^Name:\s+(.*)/m.exec(status)?.[1] ?? '');
  return [{ pid, uid: parseStatus(status).uid.effective, program: name.slice(0, 100) }];
}

/** Reads the UID from `status`, because `/proc/<pid>` is owned by root for non-dumpable processes. */
function matchesSelector(folder: string, selectors: ProcessSelector): boolean {
  const status = read(join(folder, 'status'));
  if (status === undefined) return false;
  const uid = /^Uid:\s+(\d+)/m.exec(status)?.[1];
  if (uid === undefined || Number(uid) !== selectors.uid || /^State:\s+Z/m.test(status)) return false;
  if (selectors.command === undefined) return true;
  return parseCommandLine(read(join(folder, 'cmdline')) ?? '')
    .join(' ')
    .includes(selectors.command);
}

function readProcess(proc: string, pid: number, container: string): ProcessEvidence | undefined {
  const folder = join(proc, String(pid));
  const status = read(join(folder, 'status'));
  if (status === undefined) return undefined;
  const coreLimit = parseCoreLimit(read(join(folder, 'limits')) ?? '');
  const coredumpFilter = read(join(folder, 'coredump_filter'))?.trim();
  return {
    container,
    pid,
    command: parseCommandLine(read(join(folder, 'cmdline')) ?? ''),
    ...parseStatus(status),
    ...(coreLimit === undefined ? {} : { coreLimit }),
    ...(coredumpFilter === undefined || coredumpFilter === '' ? {} : { coredumpFilter }),
    ...rootOf(read(join(folder, 'mountinfo'))),
    access: {
      memory: access(() => closeSync(openSync(join(folder, 'mem'), constants.O_RDONLY))),
      environment: access(() => closeSync(openSync(join(folder, 'environ'), constants.O_RDONLY))),
      root: access(() => {
        // Both reading and following the link require ptrace access to the process.
        readlinkSync(join(folder, 'root'));
        statSync(`${join(folder, 'root')}/.`);
      }),
    },
  };
}

function rootOf(mounts: string | undefined): { readOnlyRoot?: boolean } {
  const readOnlyRoot = mounts === undefined ? undefined : parseReadOnlyRoot(mounts);
  return readOnlyRoot === undefined ? {} : { readOnlyRoot };
}

function readOwn(root: string): OwnEvidence {
  const probe = join(root, `.read-only-probe-${process.pid}`);
  let readOnlyRoot = false;
  try {
    closeSync(openSync(probe, constants.O_CREAT | constants.O_EXCL | constants.O_WRONLY, 0o600));
    rmSync(probe, { force: true });
  } catch (error) {
    readOnlyRoot = (error as NodeJS.ErrnoException).code === 'EROFS';
  }
  return { uid: process.getuid!(), gid: process.getgid!(), readOnlyRoot };
}

function access(attempt: () => void): Access {
  try {
    attempt();
    return 'allowed';
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    return code === 'ENOENT' || code === 'ESRCH' ? 'absent' : 'refused';
  }
}

function read(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
