import { kindDefinitions } from '@quorum-operator/common/api/crd.ts';
import { jsonSchema } from '@quorum-operator/common/api/json-schema.ts';

/** The JSON schema of each kind, by the file name under which kubeconform looks for it. */
export function schemaFiles(): Map<string, object> {
  return new Map(
    kindDefinitions.map((each) => [
      `${each.resource.kind.toLowerCase()}_${each.resource.version}.json`,
      jsonSchema(each),
    ]),
  );
}
