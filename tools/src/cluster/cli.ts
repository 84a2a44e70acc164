import { spawn } from 'node:child_process';
import { ensurePrograms } from '@quorum-operator/common/test/programs/tools.ts';
import { findCluster } from './find.ts';
import { localStatus } from './local/cluster.ts';
import { openCluster } from './provider.ts';

const USAGE = `usage: node tools/src/cluster/cli.ts <command> <name>
  up <name> [nodes]       start the cluster unless it is running; [nodes] applies to local clusters
  down <name>             delete the cluster and all its data
  status <name>           show whether the cluster is running, and which components have exited
  kubectl <name> <args>   run kubectl against the cluster
  helm <name> <args>      run helm against the cluster`;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function main(command: string, name: string, args: string[]): Promise<number> {
  switch (command) {
    case 'up': {
      const nodes = args[0] === undefined ? {} : { nodes: Number(args[0]) };
      const cluster = await openCluster({ name, ...nodes, log: print });
      print(`${name} (${cluster.kind}): kubectl --kubeconfig ${cluster.kubeconfig} get pods -A`);
      return 0;
    }
    case 'down': {
      const cluster = await findCluster(name, print);
      if (cluster) await cluster.down();
      else print(`${name}: cluster not found`);
      return 0;
    }
    case 'status':
      return status(name);
    case 'kubectl':
    case 'helm': {
      const cluster = await findCluster(name, print);
      if (!cluster) throw new Error(`${name}: cluster not found. Start it with: up ${name}`);
      const program = (await ensurePrograms([command], print))[command];
      return interactive(program, [`--kubeconfig=${cluster.kubeconfig}`, ...args]);
    }
    default:
      print(USAGE);
      return 2;
  }
}

/** Returns exit code 0 if all components run, 1 if some do not, and 3 if the cluster does not exist. */
async function status(name: string): Promise<number> {
  const local = await localStatus(name);
  if (local.kind === 'running') {
    const dead = local.dead.length > 0 ? `, but ${local.dead.join(', ')} exited. Logs are in ${local.paths.logs}` : '';
    print(`${name} (local): running on 127.0.0.1:${local.state.port}${dead}`);
    return dead ? 1 : 0;
  }
  if (local.kind === 'broken') {
    print(`${name} (local): not running, but leftover state exists. Use up to recreate it, or down to delete it`);
    return 1;
  }
  const cluster = await findCluster(name);
  print(cluster ? `${name} (${cluster.kind}): exists` : `${name}: cluster not found`);
  return cluster ? 0 : 3;
}

function interactive(program: string, args: string[]): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: 'inherit' });
    child.on('error', reject);
    child.on('exit', (code) => resolve(code ?? 1));
  });
}

const [command = '', name = '', ...args] = process.argv.slice(2);
try {
  process.exitCode = name ? await main(command, name, args) : await main('', '', []);
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n`);
  process.exitCode = 1;
}
