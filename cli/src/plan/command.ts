import { command, INCOMPLETE, type Runnable } from '../base/command-line.ts';
import { clusterOptions, withCluster } from '../base/options.ts';
import { printableJson } from '../base/printable.ts';
import { admitAll, noResources } from '../manifests/entries.ts';
import { readFiles } from '../manifests/files.ts';
import { parseManifests } from '../manifests/parse.ts';
import type { Plan } from './effect.ts';
import { planChanges } from './plan.ts';
import type { Input } from './revision.ts';
import { readBase } from './sources/base.ts';
import { readCluster } from './sources/cluster.ts';
import { renderMarkdown, renderText } from './text.ts';

const EXIT_CODES: Readonly<Record<Plan['outcome'], number>> = { NoChange: 0, Error: 1, Safe: 3, Dangerous: 4 };

const RENDERERS = { text: renderText, json: printableJson, markdown: renderMarkdown } as const;

export const plan: Runnable = command({
  name: 'plan',
  usage: ['-f PATH [options]', '-f PATH --base PATH [options]'],
  description: `Show what applying manifests would do to the running network: what cannot be undone, what is refused or stalls, votes, restarts and new permissions. It uses only reads and dry runs, and reads no Secret. With --base, it compares with an earlier revision and needs no cluster. See docs/gitops.md.

Exits with 0 for no change, 3 for safe changes, 4 for dangerous changes, and 1 for an error.`,
  examples: {
    'Compare a folder with the cluster': '-f networks/demo --prune',
    "Write a pull request's comment without a cluster": '-f new.yaml --base old.yaml --prune -o markdown',
  },
  options: {
    '-f, --filename <PATH>': ['File, folder with its subfolders, or - for standard input', []],
    '--base <PATH>': ['Earlier revision to compare with, instead of the cluster', []],
    '--prune': 'Delete the resources that the manifests lack',
    '--partial': 'The manifests are a part of the network. --prune then covers only their namespaces',
    '-n, --namespace <NS>': 'Namespace of the manifests that have none',
    '--warn <REASON>': [
      'Count a reason of the operator, such as PolicyBypassPossible, as dangerous instead of as an error',
      [],
    ],
    '-o, --output <FORMAT>': { help: 'Output format', choices: ['text', 'json', 'markdown'] },
    ...clusterOptions,
  },
  async run({ filename, base, namespace, output, prune, partial, warn, ...cluster }) {
    if (filename.length === 0) return INCOMPLETE;
    if (filename.includes('-') && base.includes('-'))
      throw new Error('only one of -f and --base can be standard input');
    const options = { prune, partial, warn };
    const input = await readInput(filename, namespace);
    const earlier = base.length > 0 ? readBase(await readInput(base, namespace)) : undefined;
    // Without a resource on either side, the path is probably wrong.
    if (!earlier?.resources.size && admitAll(input.manifests, input).entries.length === 0)
      throw noResources(input.files, input.manifests.length);
    const result = earlier
      ? await planChanges(earlier, input, options)
      : await withCluster(cluster, async (client) => planChanges(await readCluster(client, input), input, options));
    process.stdout.write(RENDERERS[output](result));
    return EXIT_CODES[result.outcome];
  },
});

async function readInput(paths: readonly string[], namespace: string | undefined): Promise<Input & { files: number }> {
  const files = await readFiles(paths);
  return { manifests: files.flatMap(parseManifests), namespace, files: files.length };
}
