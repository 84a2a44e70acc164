import type { KindDefinition } from '@quorum-operator/common/api/definition.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { ManifestFile } from '../manifests/files.ts';
import { identify } from '../manifests/identify.ts';
import { type Manifest, parseManifests } from '../manifests/parse.ts';
import { fieldText, isMapping, type Problem } from '../manifests/problem.ts';
import { apply } from '../manifests/relations/applied.ts';
import { relationProblems } from '../manifests/relations/check.ts';
import { admit } from '../manifests/schema/admit.ts';

export interface ValidateOptions {
  /** Namespace of the manifests that have none. */
  readonly namespace?: string | undefined;
  /** Whether resources that the input names may be elsewhere. */
  readonly partial?: boolean;
  readonly asProduction?: boolean;
  /** Reasons of the operator that count as warnings. */
  readonly warn?: readonly string[];
}

export interface Finding extends Pick<Problem, 'severity' | 'reason' | 'message' | 'remedy'> {
  readonly file: string;
  readonly line: number;
  /** Absent if the document is not a resource. */
  readonly resource?: string | undefined;
  readonly field: string;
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
  'Changes to a running network: immutable fields, removed keys, token replacements and the height of the chain.',
  "The cluster's admission policies, including the chart's, its quotas, and names that other objects have taken.",
  "The operator's configuration, such as its default images and the hosts from which it may fetch keys.",
  'Keys, images, HSMs, vaults, databases and identity providers.',
];

/** A manifest and what is known about it. */
interface Entry {
  readonly manifest: Manifest;
  readonly problems: Problem[];
  readonly title?: string;
  readonly definition?: KindDefinition;
  /** Absent if the schema refuses the manifest. */
  readonly admitted?: KubeObject | undefined;
}

/** @throws Error if the input has neither a resource of the operator nor an error */
export async function validateManifests(
  files: readonly ManifestFile[],
  options: ValidateOptions = {},
): Promise<Report> {
  const manifests = files.flatMap(parseManifests);
  const { entries, context } = admitAll(manifests, options);
  if (entries.length === 0) {
    throw new Error(
      `the input has no resource of quorum-operator.io (files: ${files.length}, other documents: ${manifests.length}). Check the path, or the command that prints the manifests`,
    );
  }
  const resources = new Map(entries.flatMap((entry) => (entry.title ? [[entry.title, entry]] : [])));
  const applied = apply([...context, ...[...resources.values()].flatMap(({ admitted }) => admitted ?? [])]);
  // A document that cannot be read may be of any kind.
  const refusedKinds = new Set(entries.flatMap((entry) => (entry.admitted ? [] : [entry.definition?.resource.kind])));
  for (const { definition, admitted, problems } of resources.values()) {
    if (!admitted) continue;
    const found = await relationProblems(applied, definition!.resource, admitted);
    problems.push(...found.map((problem) => weigh(problem, refusedKinds, options)));
  }
  return {
    resources: resources.size,
    otherDocuments: manifests.length - entries.length,
    findings: entries.flatMap(findingsOf),
    notChecked: NEEDS_CLUSTER,
  };
}

function admitAll(
  manifests: readonly Manifest[],
  options: ValidateOptions,
): { entries: Entry[]; context: KubeObject[] } {
  const entries: Entry[] = [];
  const context: KubeObject[] = [];
  const earlier = new Map<string, Entry>();
  for (const manifest of manifests) {
    const found = identify(manifest.content, options.namespace);
    if (manifest.syntax) entries.push({ manifest, problems: [manifest.syntax] });
    if (found.kind === 'unknown') entries.push({ manifest, problems: [found.problem] });
    if (found.kind === 'context') context.push(found.object);
    if (found.kind !== 'resource') continue;
    const { definition, title, content, lacksNamespace } = found;
    // kubectl applies a second manifest of a resource as an update of the first.
    const first = earlier.get(title);
    const admission = admit(definition, options.asProduction ? inProduction(content) : content, first?.admitted);
    const problems = [
      ...(lacksNamespace ? [NO_NAMESPACE] : []),
      ...(first ? [duplicateOf(first.manifest)] : []),
      ...(admission.kind === 'refused' ? admission.problems : []),
    ];
    const admitted = admission.kind === 'admitted' && !lacksNamespace ? admission.resource : undefined;
    const entry = { manifest, problems, title, definition, admitted };
    entries.push(entry);
    if (!lacksNamespace) earlier.set(title, entry);
  }
  return { entries, context };
}

function inProduction(content: Record<string, unknown>): object {
  return isMapping(content.spec) ? { ...content, spec: { ...content.spec, environment: 'Production' } } : content;
}

const NO_NAMESPACE: Problem = {
  severity: 'Error',
  field: ['metadata', 'namespace'],
  reason: 'NamespaceMissing',
  message: 'The resource has no namespace, so it cannot be matched with its organization.',
  remedy: 'Set metadata.namespace, or pass the namespace that it is applied to with -n.',
};

function duplicateOf({ file, lineOf }: Manifest): Problem {
  return {
    severity: 'Error',
    field: ['metadata', 'name'],
    reason: 'DuplicateResource',
    message: `The resource is also at ${file}:${lineOf([])}, and one manifest would replace the other.`,
    remedy: 'Remove or rename one of them. If one is a patch, validate the output of kubectl kustomize.',
  };
}

/** Lowers the severity of a missing resource that may exist after all, and of the reasons that the user accepts. */
function weigh(problem: Problem, refusedKinds: ReadonlySet<string | undefined>, options: ValidateOptions): Problem {
  const { absent, reason, severity, remedy } = problem;
  if (absent !== undefined && options.partial) {
    const message =
      absent === 'Consortium'
        ? "The Consortium is not in the input. Without it, the resource's references are not checked either."
        : `In the input alone: ${problem.message}`;
    return { ...problem, severity: 'NotChecked', message, remedy: `Add the ${absent} to the input to check it.` };
  }
  if (absent !== undefined && (refusedKinds.has(absent) || refusedKinds.has(undefined))) {
    const message = `The ${absent} is missing, or is one of the manifests with errors.`;
    return { ...problem, severity: 'NotChecked', message, remedy: 'Correct the errors, and validate again.' };
  }
  if (severity === 'Error' && options.warn?.includes(reason)) return { ...problem, severity: 'Warning' };
  return absent === undefined
    ? problem
    : { ...problem, remedy: `${remedy} If the ${absent} is kept elsewhere, pass --partial.` };
}

function findingsOf({ manifest: { file, lineOf }, title, problems }: Entry): Finding[] {
  return problems
    .map(({ severity, field, reason, message, remedy }) => {
      return { severity, file, line: lineOf(field), resource: title, field: fieldText(field), reason, message, remedy };
    })
    .sort((one, other) => one.line - other.line);
}
