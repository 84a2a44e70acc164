import { GROUP } from '@quorum-operator/common/base/names.ts';
import { type Document, isMap, isNode, isScalar, isSeq, LineCounter, parseAllDocuments } from 'yaml';
import type { ManifestFile } from './files.ts';
import { type FieldPath, isMapping, type Problem } from './problem.ts';
import { KUBECTL_SCALARS } from './scalars.ts';

/** A document of a file, or an item of a List. */
export interface Manifest {
  readonly file: string;
  /** Undefined if the document cannot be parsed. */
  readonly content: unknown;
  /** Why the document cannot be parsed. */
  readonly syntax?: Problem | undefined;
  /** Returns the line of a field, or of its nearest parent that the manifest has. */
  lineOf(field: FieldPath): number;
}

/** Leaves room for an anchor that each of many resources uses, and still stops aliases that multiply each other. */
const MAX_ALIAS_COUNT = 10_000;

/** Parses YAML or JSON as kubectl does. Empty documents are left out. */
export function parseManifests({ name: file, text }: ManifestFile): Manifest[] {
  const lineCounter = new LineCounter();
  const options = { schema: 'failsafe', customTags: KUBECTL_SCALARS, merge: true, logLevel: 'silent' } as const;
  const documents = parseAllDocuments(asYaml(text), { ...options, lineCounter, prettyErrors: false });
  return documents.flatMap((document): Manifest[] => {
    const lineOf = (field: FieldPath): number => lineCounter.linePos(offsetOf(document, field)).line;
    // The parser's own messages can quote the text, which may be that of a Secret.
    const refused = (cause: string, line: number): Manifest[] => [
      { file, content: undefined, syntax: syntaxProblem(cause), lineOf: () => line },
    ];
    // kubectl takes the last of two equal keys, and other projects' charts print some.
    const isOthers =
      isMap(document.contents) && !document.has('items') && !String(document.get('apiVersion')).startsWith(GROUP);
    const error = document.errors.find(({ code }) => code !== 'DUPLICATE_KEY' || !isOthers);
    if (error) return refused(error.code.toLowerCase().replaceAll('_', ' '), lineCounter.linePos(error.pos[0]).line);
    try {
      // The copy shares no objects between aliases, and fails for an alias that contains itself.
      const content: unknown = JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: MAX_ALIAS_COUNT })));
      return content === null ? [] : flatten({ file, content, lineOf });
    } catch {
      return refused('an alias that cannot be resolved', lineOf([]));
    }
  });
}

/** The parser knows neither a lone CR as a line end, nor the sequence of JSON objects that kubectl and jq print. */
function asYaml(text: string): string {
  const lines = text.replace(/\r\n?/g, '\n');
  return lines.startsWith('{') ? lines.replaceAll('}\n{', '}\n--- {') : lines;
}

function syntaxProblem(cause: string): Problem {
  return {
    severity: 'Error',
    field: [],
    reason: 'YamlInvalid',
    message: `The document is not valid YAML: ${cause}.`,
    remedy: 'Correct the syntax at this line or before it. If the file is a template, render it first.',
  };
}

function flatten(manifest: Manifest): Manifest[] {
  const { file, content, lineOf } = manifest;
  if (!isMapping(content) || !String(content.kind).endsWith('List') || !Array.isArray(content.items)) return [manifest];
  return content.items.flatMap((item: unknown, index) =>
    flatten({ file, content: item, lineOf: (field) => lineOf(['items', index, ...field]) }),
  );
}

function offsetOf(document: Document.Parsed, field: FieldPath): number {
  let node: unknown = document.contents;
  let offset = document.contents?.range[0] ?? 0;
  for (const step of field) {
    const pair = isMap(node) ? node.items.find(({ key }) => isScalar(key) && String(key.value) === step) : undefined;
    node = isSeq(node) ? node.items[Number(step)] : pair?.value;
    const start = pair?.key ?? node;
    if (!isNode(start)) break;
    offset = start.range?.[0] ?? offset;
  }
  return offset;
}
