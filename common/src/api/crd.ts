import { GROUP, VERSION } from '../base/names.ts';
import { quorumBackupDefinition } from './backup.ts';
import { checklistReportDefinition } from './checklist-report.ts';
import { consortiumDefinition } from './consortium.ts';
import type { KindDefinition, PrinterColumn, ReportDefinition } from './definition.ts';
import { hsmSignerDefinition } from './hsm-signer.ts';
import { quorumNodeDefinition } from './quorum-node.ts';
import { type StructuralSchema, structuralSchema } from './structural.ts';
import { tesseraNodeDefinition } from './tessera-node.ts';

/** Category of all kinds: `kubectl get quorum -A`. */
const CATEGORY = 'quorum';

export const kindDefinitions: readonly KindDefinition[] = [
  consortiumDefinition,
  quorumNodeDefinition,
  tesseraNodeDefinition,
  hsmSignerDefinition,
  quorumBackupDefinition,
];

/** Kinds that only the operator writes. They have no spec and no status. */
export const reportDefinitions: readonly ReportDefinition[] = [checklistReportDefinition];

export interface CustomResourceDefinition {
  apiVersion: 'apiextensions.k8s.io/v1';
  kind: 'CustomResourceDefinition';
  metadata: { name: string };
  spec: {
    group: string;
    scope: 'Cluster' | 'Namespaced';
    names: {
      kind: string;
      listKind: string;
      plural: string;
      singular: string;
      shortNames: string[];
      categories: string[];
    };
    versions: {
      name: string;
      served: boolean;
      storage: boolean;
      subresources?: { status: Record<string, never> };
      additionalPrinterColumns: PrinterColumn[];
      schema: { openAPIV3Schema: StructuralSchema };
    }[];
  };
}

export function customResourceDefinition(definition: KindDefinition): CustomResourceDefinition {
  return manifest(definition, {
    name: VERSION,
    served: true,
    storage: true,
    subresources: { status: {} },
    additionalPrinterColumns: printerColumns(definition.columns),
    schema: { openAPIV3Schema: objectSchema(definition) },
  });
}

/** Builds the CRD of a report kind. Its content is at the top level, and the operator writes it as a whole. */
export function reportResourceDefinition(definition: ReportDefinition): CustomResourceDefinition {
  const { resource, description, columns } = definition;
  const { properties, required = [] } = reportSchema(definition);
  return manifest(definition, {
    name: VERSION,
    served: true,
    storage: true,
    additionalPrinterColumns: [...columns, { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' }],
    schema: {
      openAPIV3Schema: {
        description,
        type: 'object',
        required,
        properties: { ...objectProperties(resource.kind), ...properties },
      },
    },
  });
}

export function reportSchema({ resource, content }: ReportDefinition): StructuralSchema {
  return structuralSchema(content, resource.kind);
}

function manifest(
  { resource, shortName }: Pick<KindDefinition, 'resource' | 'shortName'>,
  version: CustomResourceDefinition['spec']['versions'][number],
): CustomResourceDefinition {
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${resource.plural}.${GROUP}` },
    spec: {
      group: GROUP,
      scope: resource.namespaced ? 'Namespaced' : 'Cluster',
      names: {
        kind: resource.kind,
        listKind: `${resource.kind}List`,
        plural: resource.plural,
        singular: resource.kind.toLowerCase(),
        shortNames: [shortName],
        categories: [CATEGORY],
      },
      versions: [version],
    },
  };
}

function objectProperties(kind: string): Record<string, StructuralSchema> {
  return {
    apiVersion: { description: `Always ${GROUP}/${VERSION}.`, type: 'string' },
    kind: { description: `Always ${kind}.`, type: 'string' },
    metadata: { type: 'object' },
  };
}

function objectSchema(definition: KindDefinition): StructuralSchema {
  const { spec, status } = schemas(definition);
  return {
    description: definition.description,
    type: 'object',
    required: ['spec'],
    properties: {
      ...objectProperties(definition.resource.kind),
      spec,
      // This default makes kstatus (Flux, Helm, kpt) treat a resource as not ready until the operator has observed it.
      status: { ...status, default: { observedGeneration: -1 } },
    },
    'x-kubernetes-validations': [...definition.rules],
  };
}

export function schemas(definition: KindDefinition): { spec: StructuralSchema; status: StructuralSchema } {
  const kind = definition.resource.kind;
  return {
    spec: { description: `Desired state of the ${kind}.`, ...structuralSchema(definition.spec, `${kind}.spec`) },
    status: {
      description: `Last observed state of the ${kind}. Written by the operator.`,
      ...structuralSchema(definition.status, `${kind}.status`),
    },
  };
}

function printerColumns(own: readonly PrinterColumn[]): PrinterColumn[] {
  const ready = '.status.conditions[?(@.type=="Ready")]';
  return [
    { name: 'Ready', type: 'string', jsonPath: `${ready}.status`, description: 'Status of the Ready condition.' },
    { name: 'Reason', type: 'string', jsonPath: `${ready}.reason`, description: 'Reason of the Ready condition.' },
    ...own,
    {
      name: 'Message',
      type: 'string',
      jsonPath: `${ready}.message`,
      description: 'Message of the Ready condition.',
      priority: 1,
    },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
  ];
}
