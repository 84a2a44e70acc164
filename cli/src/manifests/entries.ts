import type { KindDefinition } from '@quorum-operator/common/api/definition.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import { identify } from './identify.ts';
import type { Manifest } from './parse.ts';
import { fieldText, type Problem } from './problem.ts';
import { admit } from './schema/admit.ts';

/** A manifest and what is known about it. */
export interface Entry {
  readonly manifest: Manifest;
  readonly problems: Problem[];
  readonly title?: string;
  readonly definition?: KindDefinition;
  /** The content that was checked. Absent if the manifest is no resource, or has no namespace. */
  readonly submitted?: object | undefined;
  /** Absent if the schema refuses the manifest. */
  readonly admitted?: KubeObject | undefined;
}

export interface Finding extends Pick<Problem, 'severity' | 'reason' | 'message' | 'remedy'> {
  readonly file: string;
  readonly line: number;
  /** Absent if the document is not a resource. */
  readonly resource?: string | undefined;
  readonly field: string;
}

interface AdmitOptions {
  /** Namespace of the manifests that have none. */
  readonly namespace?: string | undefined;
  /** The resources that the manifests update, by title. */
  readonly stored?: ReadonlyMap<string, KubeObject>;
  readonly edit?: ((content: Record<string, unknown>, stored: KubeObject | undefined) => object) | undefined;
}

/** Checks each of our resources as the API server does. `context` has the Namespaces and ConfigMaps. */
export function admitAll(
  manifests: readonly Manifest[],
  { namespace, stored, edit = (content) => content }: AdmitOptions,
): { entries: Entry[]; context: KubeObject[] } {
  const entries: Entry[] = [];
  const context: KubeObject[] = [];
  const earlier = new Map<string, Entry>();
  for (const manifest of manifests) {
    const found = identify(manifest.content, namespace);
    if (manifest.syntax) entries.push({ manifest, problems: [manifest.syntax] });
    if (found.kind === 'unknown') entries.push({ manifest, problems: [found.problem] });
    if (found.kind === 'context') context.push(found.object);
    if (found.kind !== 'resource') continue;
    const { definition, title, content, lacksNamespace } = found;
    // kubectl applies a second manifest of a resource as an update of the first.
    const first = earlier.get(title);
    const submitted = edit(content, stored?.get(title));
    const admission = admit(definition, submitted, first?.admitted ?? stored?.get(title));
    const problems = [
      ...(lacksNamespace ? [NO_NAMESPACE] : []),
      ...(first ? [duplicateOf(first.manifest)] : []),
      ...(admission.kind === 'refused' ? admission.problems : []),
    ];
    const admitted = admission.kind === 'admitted' ? admission.resource : undefined;
    const entry = { manifest, problems, title, definition, ...(!lacksNamespace && { submitted, admitted }) };
    entries.push(entry);
    if (!lacksNamespace) earlier.set(title, entry);
  }
  return { entries, context };
}

export function noResources(files: number, documents: number): Error {
  return new Error(
    `the input has no resource of quorum-operator.io (files: ${files}, other documents: ${documents}). Check the path, or the command that prints the manifests`,
  );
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

export function findingsOf({ manifest: { file, lineOf }, title, problems }: Entry): Finding[] {
  return problems
    .map(({ severity, field, reason, message, remedy }) => {
      return { severity, file, line: lineOf(field), resource: title, field: fieldText(field), reason, message, remedy };
    })
    .sort((one, other) => one.line - other.line);
}
