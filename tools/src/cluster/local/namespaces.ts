import { spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { POLICY_QUEUE } from '@quorum-operator/common/test/programs/policy-queue.ts';
import { identify, type ProcessIdentity, run, searchPath } from '@quorum-operator/common/test/programs/process.ts';
import { poll } from '@quorum-operator/common/test/until.ts';
import type { Hierarchies } from './cgroups.ts';
import { type Layout, NETWORK, type NodeLayout } from './layout.ts';

/** The entire environment of long-lived programs. The caller's environment may hold secrets. */
export const ENVIRONMENT = { PATH: searchPath(), HOME: '/root' };

/**
 * Starts the anchor: the init process of new mount, pid, network, UTS and IPC namespaces. It only reaps orphans. The
 * whole cluster runs in its namespaces and stops with it. `onMaker` is called first with the `unshare` process, whose
 * death also kills the anchor.
 */
export async function startAnchor(
  programs: { unshare: string; catatonit: string },
  logFile: string,
  onMaker: (maker: ProcessIdentity) => Promise<void>,
): Promise<ProcessIdentity> {
  const log = openSync(logFile, 'a');
  const namespaces = ['--mount', '--pid', '--net', '--uts', '--ipc', '--mount-proc', '--propagation', 'slave'];
  const child = spawn(programs.unshare, [...namespaces, '--fork', '--kill-child', '--', programs.catatonit, '-P'], {
    detached: true, // a new session, so that it outlives this command
    stdio: ['ignore', log, log],
    env: ENVIRONMENT,
  });
  closeSync(log);
  const maker = child.pid === undefined ? undefined : identify(child.pid);
  child.unref();
  if (maker) await onMaker(maker);
  let anchor: ProcessIdentity | undefined;
  await poll(
    async () => {
      if (!maker || !identify(maker.pid)) throw new Error((await readFile(logFile, 'utf8')).trim());
      const children = await readFile(`/proc/${maker.pid}/task/${maker.pid}/children`, 'utf8');
      const pid = Number(children.trim());
      if (!pid || (await readFile(`/proc/${pid}/comm`, 'utf8')).trim() !== basename(programs.catatonit)) return false;
      anchor = identify(pid);
      return anchor !== undefined;
    },
    { timeoutMs: 5_000, everyMs: 10, what: 'new namespaces (root is needed)' },
  );
  return anchor!;
}

/**
 * Command prefix that enters a cluster's first node, or the additional node whose init process has the given pid in the
 * cluster's pid namespace.
 */
export function inside(anchor: ProcessIdentity, initPid?: number): string[] {
  const enter = ['nsenter', '--target', `${anchor.pid}`, '--mount', '--pid', '--net', '--uts', '--ipc', '--'];
  if (initPid === undefined) return enter;
  return [...enter, 'nsenter', '--target', `${initPid}`, '--mount', '--net', '--uts', '--ipc', '--'];
}

async function runInside(nsenter: string[], args: string[], input?: string): Promise<void> {
  const [command, ...rest] = [...nsenter, ...args];
  await run(command!, rest, { env: ENVIRONMENT, timeoutMs: 20_000, ...(input !== undefined && { input }) });
}

const initPidFile = (node: NodeLayout) => join(node.pids, 'first');

/** Reads the pid of an additional node's init process, in the cluster's pid namespace. */
export async function nodeInitPid(node: NodeLayout): Promise<number> {
  return Number((await readFile(initPidFile(node), 'utf8')).trim());
}

/**
 * Starts the init process of an additional node and returns its pid. The node has its own mount, network, UTS and IPC
 * namespaces, so other nodes do not see its mounts. It shares the cluster's pid namespace and stops with it.
 */
export async function startNodeNamespaces(anchor: ProcessIdentity, node: NodeLayout): Promise<number> {
  const namespaces = ['unshare', '--mount', '--net', '--uts', '--ipc', '--propagation', 'private'];
  const start = ['setsid', '--fork', 'sh', '-c', 'echo $$ > "$0"; exec "$@" >/dev/null 2>&1', initPidFile(node)];
  await runInside(inside(anchor), [...start, ...namespaces, 'sleep', 'infinity']);
  let pid = 0;
  await poll(
    async () => {
      pid = await nodeInitPid(node).catch(() => 0);
      const name = await readFile(`/proc/${anchor.pid}/root/proc/${pid}/comm`, 'utf8').catch(() => '');
      return pid > 0 && name.trim() === 'sleep';
    },
    { timeoutMs: 5_000, everyMs: 10, what: `namespaces of ${node.node}` },
  );
  return pid;
}

/**
 * The kubelet requires these kernel settings, which are not namespaced. Files with the required values are bind-mounted
 * over them, so the host keeps its own.
 */
const KUBELET_SYSCTLS = { 'vm/overcommit_memory': '1', 'kernel/panic': '10', 'kernel/panic_on_oops': '1' };

export async function prepareMounts(anchor: ProcessIdentity, paths: Layout, cgroups: Hierarchies): Promise<void> {
  const mount = (...args: string[]) => runInside(inside(anchor), ['mount', ...args]);
  await prepareNodeMounts(anchor, paths);
  await mount('-t', 'tmpfs', '-o', 'mode=700', 'tmpfs', paths.etcd);
  if (cgroups.version === 1 && cgroups.hybrid) {
    // Otherwise runc also creates cgroups in the unified hierarchy, outside the cluster's cgroup.
    await runInside(inside(anchor), ['umount', cgroups.hybrid]);
  }
  for (const [setting, value] of Object.entries(KUBELET_SYSCTLS)) {
    const file = join(paths.sysctl, basename(setting));
    await mkdir(paths.sysctl, { recursive: true });
    await writeFile(file, `${value}\n`);
    await mount('--bind', file, `/proc/sys/${setting}`);
  }
}

export async function prepareNodeMounts(anchor: ProcessIdentity, node: NodeLayout, initPid?: number): Promise<void> {
  const nsenter = inside(anchor, initPid);
  const mount = (...args: string[]) => runInside(nsenter, ['mount', ...args]);
  await runInside(nsenter, ['hostname', node.node]);
  await mount('--make-rshared', '/'); // container runtimes propagate mounts to pods
  for (const path of ['/run/netns', '/run/containerd']) {
    await mount('-t', 'tmpfs', '-o', 'mode=755', 'tmpfs', path);
  }
  await mount('--make-rshared', '/run/netns');
  await mount('--bind', node.cni, '/var/lib/cni');
  await mount('--bind', node.varLog, '/var/log');
  await mount('--bind', node.kubelet, '/var/lib/kubelet');
  await mount('--make-rshared', '/var/lib/kubelet');
}

/** Creates a node's interfaces and routes. Addresses outside the cluster are unreachable. */
export async function prepareNetwork(anchor: ProcessIdentity, address: string, initPid?: number): Promise<void> {
  const commands = [
    'link set lo up',
    // The node's address is on one end of a veth pair, because a kernel may lack dummy devices.
    'link add node0 type veth peer name node0p',
    'link set node0p up',
    `addr add ${address}/24 dev node0`,
    'link set node0 up',
    `route add ${NETWORK.services} dev node0`, // service addresses need a route before they are rewritten
    'route add unreachable default',
  ];
  await runInside(inside(anchor, initPid), ['ip', '-batch', '-'], `${commands.join('\n')}\n`);
  await runInside(inside(anchor, initPid), ['tee', '/proc/sys/net/ipv4/ip_forward'], '1\n');
}

interface PlacedNode {
  readonly node: NodeLayout;
  readonly first: number | undefined;
}

/**
 * Connects two nodes with a veth pair and routes to each other's pods. Each pair of nodes has its own link, because a
 * kernel may lack bridges and a third node must not forward or filter their traffic.
 */
export async function linkNodes(anchor: ProcessIdentity, one: PlacedNode, other: Required<PlacedNode>): Promise<void> {
  const veth = `link add ${interfaceTo(other.node)} type veth peer name ${interfaceTo(one.node)} netns ${other.first}`;
  const ip = (at: PlacedNode, lines: string[]) =>
    runInside(inside(anchor, at.first), ['ip', '-batch', '-'], `${lines.join('\n')}\n`);
  await ip(one, [veth, ...routeTo(one.node, other.node)]);
  await ip(other, routeTo(other.node, one.node));
}

const interfaceTo = ({ index }: NodeLayout) => `to-node${index + 1}`;

function routeTo(from: NodeLayout, to: NodeLayout): string[] {
  const device = interfaceTo(to);
  return [
    `addr add ${from.address} peer ${to.address} dev ${device}`,
    `link set ${device} up`,
    `route add ${to.podRange} via ${to.address} dev ${device}`,
  ];
}

/**
 * Queues the first packet of each pod connection for the NetworkPolicy agent. The agent can install such rules itself
 * only if the kernel has the nftables queue expression, whereas NFQUEUE is always available. Packets wait for a
 * verdict, so none pass while the agent is down. Traffic from the node's root user (probes, API server) is exempt.
 */
export async function divertPolicyTraffic(anchor: ProcessIdentity, initPid?: number): Promise<void> {
  const queue = `-j NFQUEUE --queue-num ${POLICY_QUEUE}`;
  const rules = [
    '*mangle',
    '-A POSTROUTING -m conntrack --ctstate ESTABLISHED,RELATED -j RETURN',
    '-A POSTROUTING -m owner --uid-owner 0 -j RETURN',
    `-A POSTROUTING -s ${NETWORK.pods} ${queue}`,
    `-A POSTROUTING -d ${NETWORK.pods} ${queue}`,
    `-A INPUT -s ${NETWORK.pods} -m conntrack --ctstate NEW ${queue}`,
    'COMMIT',
  ];
  await runInside(inside(anchor, initPid), ['iptables-nft-restore', '--noflush'], `${rules.join('\n')}\n`);
}
