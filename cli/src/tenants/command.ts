import { command, type Runnable } from '../base/command-line.ts';
import { explainMissingPermission } from '../base/errors.ts';
import { clusterOptions, outputOption, withCluster } from '../base/options.ts';
import { printableJson, printableLines } from '../base/printable.ts';
import { table } from '../base/table.ts';
import { readFreshness, renderFreshness } from '../cluster/freshness.ts';
import { namespaceOptions, namespacesOf, noneFound } from '../cluster/namespaces.ts';
import { readNetwork, withConsortium } from '../cluster/read.ts';
import { rowsIn, type TenantRow, tenantRows } from '../status/tenancies.ts';

export function renderTenants(rows: readonly TenantRow[]): string {
  return table([
    ['CONSORTIUM', 'TENANT', 'HOST', 'STATE', 'NODES', 'CALLS', 'WAITS', 'ACCOUNTS'],
    ...rows.map(({ consortium, tenant, host, state, nodes, calls, waits, accounts }) =>
      [consortium, tenant, host, state, nodes.length, calls, waits, accounts.join(' ') || '-'].map((cell) =>
        String(cell ?? '-'),
      ),
    ),
  ]);
}

export const tenants: Runnable = command({
  name: 'tenants',
  usage: ['[CONSORTIUM] [options]'],
  description: `List tenants with their host, state and accounts, and their calls and waits at the host's nodes since each gateway started. The counts are up to a minute old. -n selects a host or a tenant. See docs/tenants.md.

Permissions: list on consortiums, quorumnodes and hsmsigners in all namespaces.`,
  examples: {
    "List a provider's tenants": '-n shared-provider',
  },
  arguments: '[consortium]',
  options: { ...namespaceOptions, ...outputOption, ...clusterOptions },
  async run(values, [name]) {
    const namespaces = namespacesOf(values);
    return withCluster(values, async (client) => {
      // A tenant and its host are in different namespaces.
      const state = withConsortium(await readNetwork(client), name);
      const missing = state.missing.find(({ resource }) =>
        ['consortiums', 'quorumnodes', 'hsmsigners'].includes(resource),
      );
      if (missing) throw new Error(explainMissingPermission(missing));
      const rows = state.consortiums.flatMap((one) => rowsIn(one, tenantRows(one, state), namespaces));
      process.stderr.write(renderFreshness(await readFreshness(client, state.consortiums)));
      if (values.output === 'json') process.stdout.write(printableJson(rows));
      else
        process.stdout.write(
          rows.length === 0 ? noneFound('tenants', namespaces) : printableLines(renderTenants(rows)),
        );
      return 0;
    });
  },
});
