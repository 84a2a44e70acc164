import { customResourceDefinition, kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import { expect, test } from 'vitest';
import { REFERENCES, type ReferringKind } from './references.ts';

interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly properties?: Record<string, Schema>;
  readonly items?: Schema;
}

/** Maps the path of each string field to its description. */
function stringFields({ type, description = '', properties = {}, items }: Schema, path: string): [string, string][] {
  if (type === 'string') return [[path, description]];
  if (items) return stringFields({ description, ...items }, `${path}[]`);
  return Object.entries(properties).flatMap(([field, schema]) =>
    stringFields(schema, path ? `${path}.${field}` : field),
  );
}

/** Fields that look like references and need no guard. */
const UNGUARDED: Record<string, RegExp> = {
  'names a ConfigMap or a custom resource': /([cC]onfigMap|consortium|issuer|tessera|signer|node|backup)Ref\.\w+$/,
  'names a key within a Secret': /Ref\.(key|passwordKey)$/,
  'names a database or its user': /clusterRef\.(database|user)$/,
  'names a claim of a JWT': /issuers\[\]\.claims\./,
  'names a location in the vault': /hashicorp\.secret(Engine|Name)$/,
  'holds public CA certificates': /trustStoreRef\.name$/,
};

test.each(kindDefinitions.map((one) => [one.resource.kind, one] as const))(
  'every field of a %s that names a Secret or claim is guarded, and every guarded field exists',
  (kind, definition) => {
    const schema = customResourceDefinition(definition).spec.versions[0]!.schema!.openAPIV3Schema as Schema;
    const fields = stringFields(schema, '');
    const guarded = (REFERENCES[kind as ReferringKind] ?? []).map(({ path }) => path);
    const missed = fields
      .filter(
        ([path, description]) =>
          /[sS]ecret|[cC]laim|pvc|Refs?\b/.test(path) || /\b(Secret|PersistentVolumeClaim)\b/.test(description),
      )
      .map(([path]) => path)
      .filter((path) => path.startsWith('spec.') && !guarded.includes(path))
      .filter((path) => !Object.values(UNGUARDED).some((pattern) => pattern.test(path)));
    expect(missed).toEqual([]);
    expect(guarded.filter((path) => path !== 'metadata.name' && !new Map(fields).has(path))).toEqual([]);
  },
);
