import { command, type Runnable } from '../base/command-line.ts';
import { printableJson, printableLines } from '../base/printable.ts';
import { warning } from './finding.ts';
import { declaredConfig } from './genesis.ts';
import { type Observation, observe } from './observe.ts';
import { importOptions, planOptions, rpcEndpoints } from './options.ts';
import { findPermissionContracts, type PermissionContracts, readPermissionContracts } from './permission-contracts.ts';
import { type PlanOptions, planImport } from './plan.ts';
import { renderReport, reportOf } from './report.ts';
import type { RpcEndpoint } from './rpc.ts';
import { writeManifests } from './write-manifests.ts';

const DEVELOPMENT = warning(
  'environment',
  'The manifests use environment Development, which cannot be changed later. For Production, pass --image NAME@sha256:DIGEST.',
);

export const importCommand: Runnable = command({
  name: 'import',
  usage: ['plan --rpc URL [--rpc URL ...] --out DIRECTORY [options]'],
  description: `Check whether a running GoQuorum network can be migrated to the operator, and write the manifests. The command only reads from the nodes. See docs/import.md.

ADDRESS is the address of a node key, as returned by istanbul_nodeAddress.

Permissions: none. The command does not connect to a cluster.`,
  examples: {
    'Plan the import from one node and the genesis file':
      'plan --rpc https://node1.example.com:8545 --genesis genesis.json --out ./manifests',
  },
  arguments: '<action>',
  actions: { plan: 'Write the manifests and list the steps. Exits with 1 if the move is blocked or the check fails.' },
  options: importOptions,
  async run(values, [action]) {
    if (action !== 'plan' || values.rpc.length === 0 || !values.out)
      throw new Error('usage: kubectl quorum import plan --rpc URL --out DIRECTORY');
    const options = await planOptions(values);
    const endpoints = await rpcEndpoints(values);
    const now = Date.now() / 1000;
    const declared = options.genesis && declaredConfig(options.genesis);
    const nodes = await Promise.all(endpoints.map((endpoint) => observe(endpoint, declared)));
    const plan = planImport(nodes, await permissionContracts(endpoints, nodes, options), options, now);
    if (plan.files.length > 0) await writeManifests(values.out, plan.files);
    const implicit = plan.files.length > 0 && !values.environment && !values.image;
    const report = reportOf(
      { ...plan, findings: [...(implicit ? [DEVELOPMENT] : []), ...plan.findings] },
      options,
      values.out,
    );
    process.stdout.write(values.output === 'json' ? printableJson(report) : printableLines(renderReport(report)));
    return report.canMove ? 0 : 1;
  },
});

/** Asks the node with the highest block. */
async function permissionContracts(
  endpoints: readonly RpcEndpoint[],
  nodes: readonly Observation[],
  { permissionConfig }: PlanOptions,
): Promise<PermissionContracts> {
  if (permissionConfig === 'none') return { kind: 'absent' };
  const heads = nodes.map(({ head }) => head.number);
  const head = Math.max(...heads);
  const endpoint = endpoints[heads.indexOf(head)]!;
  return permissionConfig
    ? readPermissionContracts(endpoint, permissionConfig)
    : findPermissionContracts(endpoint, head);
}
