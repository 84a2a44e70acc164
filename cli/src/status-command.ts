import { command, type Runnable } from './command-line.ts';
import { readFreshness } from './freshness.ts';
import { cluster, clusterOptions, outputOption } from './options.ts';
import { readChecklistTimes, readNetwork } from './read.ts';
import { isHealthy, renderStatus, unattended } from './status.ts';

export const status: Runnable = command({
  name: 'status',
  usage: ['[CONSORTIUM] [options]'],
  description: `Shows organizations, nodes, sealing validators, Tessera and signers, and explains each problem. The first lines warn when the status is stale: no operator is running, or it has not seen the latest spec.

Permissions: list on consortiums, quorumnodes, tesseranodes and hsmsigners; optionally on checklistreports, for the age of the checklist. Resources that you cannot read are named and omitted.`,
  arguments: '[consortium]',
  options: {
    '-n, --namespace <NS>': ['read only this namespace', []],
    '--exit-code': 'exit with 1 if there is a problem or the status is stale',
    ...outputOption,
    ...clusterOptions,
  },
  async run(values, [name]) {
    const client = cluster(values);
    try {
      const [read, checklists] = await Promise.all([readNetwork(client, values.namespace), readChecklistTimes(client)]);
      const consortiums = read.consortiums.filter(({ metadata }) => name === undefined || metadata.name === name);
      if (name !== undefined && consortiums.length === 0 && read.missing.length === 0) {
        throw new Error(`Consortium ${name} does not exist`);
      }
      const state = { ...read, consortiums };
      const now = new Date();
      const belongs = ({ spec }: { spec: { consortiumRef: { name: string } } }): boolean =>
        name === undefined || spec.consortiumRef.name === name;
      const own = {
        ...state,
        quorumNodes: read.quorumNodes.filter(belongs),
        tesseraNodes: read.tesseraNodes.filter(belongs),
        hsmSigners: read.hsmSigners.filter(belongs),
      };
      const members = [...own.quorumNodes, ...own.tesseraNodes, ...own.hsmSigners];
      const freshness = await readFreshness(client, [...consortiums, ...members], unattended(state, now, checklists));
      process.stdout.write(
        values.output === 'json'
          ? `${JSON.stringify({ ...state, freshness }, null, 2)}\n`
          : renderStatus(state, now, checklists, freshness),
      );
      return values['exit-code'] && (freshness.stale || !isHealthy(own, now, checklists)) ? 1 : 0;
    } finally {
      await client.close();
    }
  },
});
