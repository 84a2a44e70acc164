import { command, INCOMPLETE, type Runnable } from '../base/command-line.ts';
import { outputOption } from '../base/options.ts';
import { printableJson } from '../base/printable.ts';
import { readFiles } from '../manifests/files.ts';
import { validateManifests } from './report.ts';
import { renderReport } from './text.ts';

export const validate: Runnable = command({
  name: 'validate',
  usage: ['-f PATH [options]'],
  description: `Check manifests without a cluster: the schemas with their rules, unknown fields, references between the resources, what the operator would report as Stalled, and policies that can be bypassed. Other kinds are skipped, and what needs a cluster is listed as not checked. See docs/gitops.md.

Exits with 1 on an error, or if the input has none of the operator's resources.`,
  examples: {
    'Check a folder': '-f networks/demo',
    "Check one organization's manifests from standard input": '-f - --partial',
    'List what Production would refuse': '-f networks/demo --as-production',
  },
  options: {
    '-f, --filename <PATH>': ['File, folder with its subfolders, or - for standard input', []],
    '-n, --namespace <NS>': 'Namespace of the manifests that have none',
    '--partial': 'List a resource that the input names but lacks as not checked, instead of as an error',
    '--as-production': 'Check every resource as if its environment were Production',
    '--warn <REASON>': ['Report a reason of the operator, such as PolicyBypassPossible, as a warning', []],
    ...outputOption,
  },
  async run({ filename, namespace, partial, warn, output, 'as-production': asProduction }) {
    if (filename.length === 0) return INCOMPLETE;
    const report = await validateManifests(await readFiles(filename), { namespace, partial, asProduction, warn });
    process.stdout.write(output === 'json' ? printableJson(report) : renderReport(report));
    return report.findings.some(({ severity }) => severity === 'Error') ? 1 : 0;
  },
});
