import { execFileSync } from 'node:child_process';
import type { Cluster } from '@quorum-operator/common/test/programs/cluster.ts';
import { localStatus } from '@quorum-operator/tools/cluster/local/cluster.ts';
import { inside } from '@quorum-operator/tools/cluster/local/namespaces.ts';

/**
 * Makes the single node of a local cluster ignore NetworkPolicies, like a CNI without its policy agent. No API object
 * changes. The returned function restores enforcement.
 */
export async function stopEnforcingPolicies(cluster: Cluster): Promise<() => void> {
  const status = await localStatus(cluster.name);
  if (status.kind !== 'running') throw new Error(`${cluster.name} is not running`);
  const [program, ...enter] = inside(status.state.anchor);
  const change = (verb: '-I' | '-D'): void => {
    const input = `*mangle\n${verb} POSTROUTING -j RETURN\n${verb} INPUT -j RETURN\nCOMMIT\n`;
    execFileSync(program!, [...enter, 'iptables-nft-restore', '--noflush'], { input });
  };
  change('-I');
  return () => change('-D');
}
