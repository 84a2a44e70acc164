/** Objects that several fields have. The reference describes each once, under a name that the API does not use. */
import { kindDefinitions, schemas } from '@quorum-operator/common/api/crd.ts';
import type { StructuralSchema } from '@quorum-operator/common/api/structural.ts';

/** One field of each type. Other fields are recognized by their schema. */
const EXAMPLES: Readonly<Record<string, string>> = {
  ApprovalRule: 'HsmSigner.spec.policies.tokens.approval',
  BackupRecord: 'QuorumBackup.status.lastBackup',
  CertificateStatus: 'QuorumNode.status.certificates',
  ChecklistSummary: 'QuorumNode.status.checklist',
  ClientPods: 'QuorumNode.spec.rpc.clients',
  Condition: 'QuorumNode.status.conditions',
  DatabaseRestore: 'HsmSigner.spec.database.restore',
  Document: 'Consortium.spec.documents.joining',
  Exposure: 'QuorumNode.spec.rpc.exposure',
  Issuer: 'HsmSigner.spec.issuers',
  ObjectReference: 'QuorumNode.spec.signerRef',
  PodSettings: 'QuorumNode.spec.pod',
  Postgres: 'HsmSigner.spec.database.postgres',
  Quantities: 'QuorumNode.spec.resources.requests',
  RequestLimits: 'QuorumNode.spec.rpc.limits',
  Resources: 'QuorumNode.spec.resources',
  UnknownCause: 'QuorumNode.status.checklist.causes',
};

function schemaAt(path: string): StructuralSchema {
  const [kind, ...names] = path.split('.');
  const definition = kindDefinitions.find(({ resource }) => resource.kind === kind)!;
  let schema: StructuralSchema = { properties: { ...schemas(definition) } };
  for (const name of names) {
    const field = schema.properties?.[name];
    if (field === undefined) throw new Error(`${path} does not exist. Update tools/src/generate/shared-types.ts.`);
    schema = field.items ?? field;
  }
  return schema;
}

export const SHARED_TYPES: readonly { name: string; schema: StructuralSchema }[] = Object.entries(EXAMPLES).map(
  ([name, path]) => ({ name, schema: schemaAt(path) }),
);

/** A field keeps its own description and default. All else must be equal. */
const shapeOf = (schema: StructuralSchema): string =>
  JSON.stringify([schema.properties, schema.required, schema['x-kubernetes-validations']]);

const NAMES = new Map(SHARED_TYPES.map(({ name, schema }) => [shapeOf(schema), name]));

export const sharedTypeOf = (schema: StructuralSchema): string | undefined => NAMES.get(shapeOf(schema));
