import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readEvidence } from '@quorum-operator/signer-sidecar/server/evidence/read.ts';
import { listeningSockets } from '@quorum-operator/signer-sidecar/server/evidence/sockets.ts';
import { afterEach, describe, test, vi } from 'vitest';
import { node, observations, pod, reading, waitForVerdict } from './observation-fixture.ts';

/** Python script that sets no_new_privs, a seccomp filter and a UID as in a pod, and then sleeps. */
const confined = `
import ctypes, os, sys
libc = ctypes.CDLL(None, use_errno=True)
nnp, seccomp, uid, seconds = sys.argv[1:5]
class Filter(ctypes.Structure):
    _fields_ = [('code', ctypes.c_ushort), ('jt', ctypes.c_ubyte), ('jf', ctypes.c_ubyte), ('k', ctypes.c_uint)]
class Program(ctypes.Structure):
    _fields_ = [('len', ctypes.c_ushort), ('filter', ctypes.POINTER(Filter))]
if nnp == '1' and libc.prctl(38, 1, 0, 0, 0): sys.exit('no new privileges')
if seccomp == '1':
    allow = (Filter * 1)(Filter(0x06, 0, 0, 0x7fff0000))
    program = Program(1, allow)
    if libc.prctl(22, 2, ctypes.byref(program), 0, 0): sys.exit('seccomp')
if uid != '0':
    os.setgroups([]); os.setgid(int(uid)); os.setuid(int(uid))
os.execvp('sleep', ['sleep', seconds])
`;

interface Shape {
  uid?: number;
  noNewPrivileges?: boolean;
  seccomp?: boolean;
  readOnlyRoot?: boolean;
  coreLimit?: string;
  coredumpFilter?: string;
}

vi.setConfig({ testTimeout: 200_000 });

const UID = 10_001;
let serial = 0;
const running: ChildProcess[] = [];
const pods: string[] = [];
afterEach(() => {
  for (const child of running.splice(0)) child.kill('SIGKILL');
  for (const folder of pods.splice(0)) rmSync(folder, { recursive: true });
});

function start({
  uid = UID,
  noNewPrivileges = true,
  seccomp = true,
  readOnlyRoot = true,
  coreLimit = '0',
  coredumpFilter = '0',
}: Shape): ChildProcess {
  serial += 1;
  const seconds = `86${process.pid}.${serial}`;
  const setup = [
    `ulimit -c ${coreLimit}`,
    `echo ${coredumpFilter} > /proc/self/coredump_filter`,
    ...(readOnlyRoot ? ['mount --make-rprivate /', 'mount -o remount,ro,bind /'] : []),
  ];
  const args = [noNewPrivileges, seccomp].map((on) => (on ? '1' : '0'));
  const script = `${setup.join(' && ')} && exec python3 -c "$CONFINED" ${args.join(' ')} ${uid} ${seconds}`;
  const child = spawn('unshare', ['-m', 'sh', '-c', script], {
    env: { ...process.env, CONFINED: confined },
    stdio: 'ignore',
  });
  running.push(child);
  return child;
}

/** Observes a simulated pod whose /proc contains only these processes. */
function observe(...processes: readonly ChildProcess[]) {
  const proc = mkdtempSync(join(tmpdir(), 'pod-'));
  pods.push(proc);
  for (const { pid } of processes) symlinkSync(`/proc/${pid}`, join(proc, `${pid}`));
  const containers = [{ container: 'geth', uid: UID, command: 'sleep' }];
  return () => {
    const evidence = { ...readEvidence(containers, { proc, root: '/', now: () => new Date() }), listeners: [] };
    return observations({ nodes: [node({ evidence: reading(evidence), pod: reading(pod()) })] });
  };
}

function obstacle(): string | undefined {
  if (process.getuid?.() !== 0) return 'needs root, to become another user';
  if (spawnSync('python3', ['-c', '0']).status !== 0) return 'needs python3, to install a seccomp filter';
  const mounted = spawnSync('unshare', ['-m', 'sh', '-c', 'mount --make-rprivate / && mount -o remount,ro,bind /']);
  return mounted.status === 0 ? undefined : 'needs a mount namespace';
}

describe.skipIf(obstacle() !== undefined)(`real processes${obstacle() === undefined ? '' : ` (${obstacle()})`}`, () => {
  test.each<[string, Shape, RegExp]>([
    ['may gain privileges', { noNewPrivileges: false }, /geth: .*privileges/],
    ['has no seccomp filter', { seccomp: false }, /geth: .*seccomp/],
    ['may write to its root file system', { readOnlyRoot: false }, /geth: .*file system/],
  ])('host.hardened fails for a process that %s', async (_, wrong, reason) => {
    const good = observe(start({}));
    await waitForVerdict('host.hardened', good, 'Pass');
    await waitForVerdict('host.hardened', observe(start(wrong)), 'Fail', reason);
    await waitForVerdict('host.hardened', good, 'Pass');
  });

  test.each<[string, Shape]>([
    ['as root', { uid: 0 }],
    ['as another user, like an injected container', { uid: 12_345 }],
  ])('host.hardened fails for an extra process in the pod that runs %s', async (_, beside) => {
    const own = start({});
    await waitForVerdict('host.hardened', observe(own), 'Pass');
    await waitForVerdict('host.hardened', observe(own, start(beside)), 'Fail', /unexpected/);
    await waitForVerdict('host.hardened', observe(own), 'Pass');
  });

  test('host.hardened fails for a process with an ambient capability', async () => {
    const good = observe(start({}));
    await waitForVerdict('host.hardened', good, 'Pass');
    serial += 1;
    const seconds = `86${process.pid}.${serial}`;
    const gain = [
      '--reuid',
      `${UID}`,
      '--regid',
      `${UID}`,
      '--clear-groups',
      '--inh-caps',
      '+net_raw',
      '--ambient-caps',
      '+net_raw',
    ];
    const gained = spawn('setpriv', [...gain, 'sleep', seconds], { stdio: 'ignore' });
    running.push(gained);
    await waitForVerdict('host.hardened', observe(gained), 'Fail', /geth: .*capabilities/);
    await waitForVerdict('host.hardened', good, 'Pass');
  });

  test.each<[string, Shape, RegExp]>([
    ['a nonzero core limit', { coreLimit: 'unlimited' }, /RLIMIT_CORE .*\b0/],
    ['a nonzero coredump filter', { coredumpFilter: '0x33' }, /coredump_filter/],
  ])('tessera.core-dumps fails for a process with %s', async (_, wrong, reason) => {
    const good = observe(start({}));
    await waitForVerdict('tessera.core-dumps', good, 'Pass');
    await waitForVerdict('tessera.core-dumps', observe(start(wrong)), 'Fail', reason);
    await waitForVerdict('tessera.core-dumps', good, 'Pass');
  });

  test("host.hardened fails when the container's process has exited", async () => {
    const alone = observe(start({}));
    await waitForVerdict('host.hardened', alone, 'Pass');
    for (const child of running.splice(0)) child.kill('SIGKILL');
    await waitForVerdict('host.hardened', alone, 'Fail', /container geth/);
  });
});

test('host.rpc-firewall fails while an undeclared port is open in the pod', async () => {
  const before = new Set((listeningSockets() ?? []).map(({ address, port }) => `${address}:${port}`));
  const ingressProbe = reading({
    from: 'outsider',
    control: { what: 'dns', target: 'dns', port: 53, outcome: 'open' as const },
    tries: [{ what: '8443 of alpha-member', target: 'x', port: 8443, outcome: 'filtered' as const }],
  });
  // Ignore the ports of other programs on this host.
  const own = () => (listeningSockets() ?? []).filter(({ address, port }) => !before.has(`${address}:${port}`));
  const server = createServer();
  const mine = () => {
    const address = server.address();
    return own().filter(({ port }) => typeof address === 'object' && port === address?.port);
  };
  const observePorts = () =>
    observations({
      nodes: [node({ evidence: reading({ ...readEvidence([]), listeners: [], listening: mine() }), ingressProbe })],
    });
  await waitForVerdict('host.rpc-firewall', observePorts, 'Pass');
  await new Promise<void>((resolve) => server.listen(0, '0.0.0.0', resolve));
  await waitForVerdict('host.rpc-firewall', observePorts, 'Fail', /undeclared/);
  await new Promise((resolve) => server.close(resolve));
  await waitForVerdict('host.rpc-firewall', observePorts, 'Pass');
});
