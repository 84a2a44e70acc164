import { kindDefinitions, schemas } from '@quorum-operator/common/api/crd.ts';
import type { StructuralSchema } from '@quorum-operator/common/api/structural.ts';
import { expect, test } from 'vitest';
import { prose, referencePage, sharedTypesPage } from './reference.ts';

function textsOf(schema: StructuralSchema): string[] {
  const fields = Object.values(schema.properties ?? {});
  return [
    // The parts of a message can be in different places, because repeated advice is left out.
    ...(schema['x-kubernetes-validations'] ?? []).flatMap(({ message }) => message.split(/: |\. /)),
    ...fields.map(({ description }) => description ?? ''),
    ...[...fields, schema.items, schema.additionalProperties].flatMap((child) => (child ? textsOf(child) : [])),
  ];
}

test.each(kindDefinitions)('the reference has every description and rule of $resource.kind', (definition) => {
  const pages = (referencePage(definition) + sharedTypesPage()).replaceAll('\\|', '|');
  const { spec, status } = schemas(definition);
  const texts = [spec, status].flatMap(textsOf);
  expect(texts.length).toBeGreaterThan(50);
  expect(texts.filter((text) => !pages.includes(prose(text)))).toEqual([]);
});

test.each(kindDefinitions)("$resource.kind's own page names each top-level field in its section", (definition) => {
  const [spec, status] = referencePage(definition).split(/^## Rules$[\s\S]*^## Status$/m);
  for (const [part, section] of [
    ['spec', spec],
    ['status', status],
  ] as const) {
    const names = Object.keys(schemas(definition)[part].properties!);
    expect(names).not.toEqual([]);
    expect(names.filter((name) => !section!.includes(`\`${part}.${name}\``))).toEqual([]);
  }
});
