import { parseArgs } from 'node:util';
import { readFreshness } from './freshness.ts';
import { cluster, clusterOptions, clusterUsage, oneOf } from './options.ts';
import { readChecklistTimes, readNetwork } from './read.ts';
import { isHealthy, renderStatus, unattended } from './status.ts';

const usage = `kubectl quorum status [CONSORTIUM] [options]

The networks of this cluster at a glance: organizations, nodes and who of them seals, transaction managers, signers; and what is
wrong and why. The first lines say when the status is stale: no operator is running, or it has not seen the latest spec.

  -n, --namespace NS   only resources in this namespace; can be given again. For those who may read some namespaces only
  --exit-code          exit code 1 if anything is wrong, or the status is stale
  -o, --output FORMAT  text (default) or json
${clusterUsage}

Rights: list on consortiums, quorumnodes, tesseranodes and hsmsigners (group quorum-operator.io). What you may not read is left out and named;
list on checklistreports, for the age of the checklist, may be lacking.`;

/** `kubectl quorum status`. @returns the exit code */
export async function status(args: string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      ...clusterOptions,
      namespace: { type: 'string', short: 'n', multiple: true, default: [] },
      'exit-code': { type: 'boolean', default: false },
      output: { type: 'string', short: 'o', default: 'text' },
    },
  });
  if (values.help) {
    console.log(usage);
    return 0;
  }
  const output = oneOf('output', values.output, ['text', 'json']);
  const [name, ...more] = positionals;
  if (more.length > 0) throw new Error('write kubectl quorum status [CONSORTIUM]');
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
      output === 'json'
        ? `${JSON.stringify({ ...state, freshness }, null, 2)}\n`
        : renderStatus(state, now, checklists, freshness),
    );
    return values['exit-code'] && (freshness.stale || !isHealthy(own, now, checklists)) ? 1 : 0;
  } finally {
    await client.close();
  }
}
