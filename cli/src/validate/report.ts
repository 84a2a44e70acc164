import { admitAll, type Finding, findingsOf, noResources } from '../manifests/entries.ts';
import type { ManifestFile } from '../manifests/files.ts';
import { parseManifests } from '../manifests/parse.ts';
import { isMapping } from '../manifests/problem.ts';
import { apply } from '../manifests/relations/applied.ts';
import { relationProblems } from '../manifests/relations/check.ts';
import { refusedKinds, type Tolerance, weigh } from '../manifests/weigh.ts';

export interface ValidateOptions extends Tolerance {
  /** Namespace of the manifests that have none. */
  readonly namespace?: string | undefined;
  readonly asProduction?: boolean;
}

export interface Report {
  /** Number of the operator's resources in the input. */
  readonly resources: number;
  readonly otherDocuments: number;
  /** In the order of the input. */
  readonly findings: readonly Finding[];
  /** Descriptions of the checks that need a cluster. */
  readonly notChecked: readonly string[];
}

const NEEDS_CLUSTER: readonly string[] = [
  'Changes to a running network: immutable fields, removed keys and the height of the chain. Use plan.',
  "The cluster's admission policies, including the chart's, its quotas, and names and exposed hosts that other objects have taken.",
  "The operator's configuration, such as its default images and the hosts from which it may fetch keys.",
  'Keys, images, HSMs, vaults, databases and identity providers.',
];

/** @throws Error if the input has neither a resource of the operator nor an error */
export async function validateManifests(
  files: readonly ManifestFile[],
  options: ValidateOptions = {},
): Promise<Report> {
  const manifests = files.flatMap(parseManifests);
  const { entries, context } = admitAll(manifests, {
    namespace: options.namespace,
    edit: options.asProduction ? inProduction : undefined,
  });
  if (entries.length === 0) throw noResources(files.length, manifests.length);
  const resources = new Map(entries.flatMap((entry) => (entry.title ? [[entry.title, entry]] : [])));
  const applied = apply([...context, ...[...resources.values()].flatMap(({ admitted }) => admitted ?? [])]);
  const refused = refusedKinds(entries);
  for (const { definition, admitted, problems } of resources.values()) {
    if (!admitted) continue;
    const found = await relationProblems(applied, definition!.resource, admitted);
    problems.push(...found.map((problem) => weigh(problem, refused, options)));
  }
  return {
    resources: resources.size,
    otherDocuments: manifests.length - entries.length,
    findings: entries.flatMap(findingsOf),
    notChecked: NEEDS_CLUSTER,
  };
}

function inProduction(content: Record<string, unknown>): object {
  return isMapping(content.spec) ? { ...content, spec: { ...content.spec, environment: 'Production' } } : content;
}
