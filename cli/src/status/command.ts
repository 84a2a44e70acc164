import { command, type Runnable } from '../base/command-line.ts';
import { clusterOptions, outputOption, withCluster } from '../base/options.ts';
import { printableJson, printableLines } from '../base/printable.ts';
import { readFreshness } from '../cluster/freshness.ts';
import { namespaceOptions, namespacesOf } from '../cluster/namespaces.ts';
import { membersOf, readChecklistTimes, readNetwork, selectNetwork, withConsortium } from '../cluster/read.ts';
import { isHealthy, overdueChecklists, renderStatus } from './report.ts';

export const status: Runnable = command({
  name: 'status',
  usage: ['[CONSORTIUM] [options]'],
  description: `Show the status of organizations, nodes, Tessera, signers and backups. Each problem is listed once, with its runbook. The output starts with a warning if no operator is running or the operator has not observed the latest spec. See docs/status.md.

Permissions: list on consortiums, quorumnodes, tesseranodes, hsmsigners and quorumbackups. With list on checklistreports, the command also detects a stale checklist. Resource types that you cannot list are reported and skipped.`,
  examples: {
    'Show all networks': '-A',
    'Check one organization from a script': '-n demo-alpha --exit-code',
  },
  arguments: '[consortium]',
  options: {
    ...namespaceOptions,
    '--exit-code': 'Exit with 1 if there is a problem, the status is stale, or -n selects no resources',
    ...outputOption,
    ...clusterOptions,
  },
  async run(values, [name]) {
    const namespaces = namespacesOf(values);
    return withCluster(values, async (client) => {
      const [read, checklists] = await Promise.all([readNetwork(client, namespaces), readChecklistTimes(client)]);
      const state = withConsortium(read, name);
      const shown = selectNetwork(state, name, namespaces);
      const resources = [...shown.consortiums, ...membersOf(shown)];
      const now = new Date();
      // If nothing is selected, take the operator's namespace from the unselected Consortiums.
      const reporting = resources.length > 0 ? resources : state.consortiums;
      const freshness = await readFreshness(client, reporting, overdueChecklists(shown, now, checklists));
      process.stdout.write(
        values.output === 'json'
          ? printableJson({ ...state, freshness })
          : printableLines(renderStatus(shown, now, checklists, freshness, namespaces)),
      );
      const isEmpty = namespaces.length > 0 && resources.length === 0;
      return values['exit-code'] && (freshness.stale || isEmpty || !isHealthy(shown, now, checklists)) ? 1 : 0;
    });
  },
});
