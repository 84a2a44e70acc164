/** Derives bodies from the OpenAPI document, so that no route and no field is left out. */
import { readFileSync } from 'node:fs';
import { OPENAPI_URL } from '@quorum-operator/signer-sidecar/test/gateway/openapi-fixture.ts';
import {
  addressOf,
  BODY_BYTES,
  BODY_VALUES,
  FILLERS,
  filled,
  type InputContext,
  type LargeInput,
  nested,
  shuffled,
  times,
} from './input.ts';

interface Schema {
  $ref?: string;
  anyOf?: Schema[];
  type?: string;
  enum?: unknown[];
  pattern?: string;
  minLength?: number;
  maxLength?: number;
  minimum?: number;
  maximum?: number;
  maxItems?: number;
  items?: Schema;
  properties?: Record<string, Schema>;
  required?: string[];
}

type Body = Record<string, unknown>;

const document: {
  paths: Record<string, Record<string, { requestBody?: { content: Record<string, { schema: Schema }> } }>>;
  components: { schemas: Record<string, Schema> };
} = JSON.parse(readFileSync(OPENAPI_URL, 'utf8'));

function resolved(schema: Schema): Schema {
  const other = schema.$ref ? document.components.schemas[schema.$ref.split('/').at(-1)!] : schema.anyOf?.[0];
  return other === undefined ? schema : resolved(other);
}

function bodySchemas(): [route: string, schema: Schema][] {
  return Object.entries(document.paths).flatMap(([route, operations]) =>
    Object.entries(operations).flatMap(([method, { requestBody }]): [string, Schema][] => {
      if (requestBody === undefined) return [];
      if (method !== 'post') throw new Error(`${method} ${route} takes a body, but a large input is always a POST`);
      return [[route, resolved(requestBody.content['application/json']!.schema)]];
    }),
  );
}

const UUID = '00000000-0000-4000-8000-000000000000';

interface Filling {
  readonly filler: string;
  /** For text without a maximum length. */
  readonly bytes: number;
  /** Makes the elements of a list differ. */
  readonly index?: number | undefined;
}

function textOf(
  { pattern = '', minLength = 0, maxLength = Infinity }: Schema,
  { filler, bytes, index }: Filling,
): string {
  const length = Math.max(Math.min(maxLength, bytes), minLength);
  const room = maxLength <= bytes ? filler.repeat(length) : filled(filler, length).padEnd(minLength, 'a');
  const digits = addressOf(index ?? 0)
    .slice(2)
    .repeat(2)
    .slice(0, 64);
  const candidates = [
    `${index ?? ''}${room}`.slice(0, length).toWellFormed(),
    ...['A'.repeat(length), `0x${'ab'.repeat(Math.max(length / 2 - 1, 1))}`, '9'.repeat(77), '9'.repeat(30)],
    ...[
      addressOf(index ?? 0),
      digits,
      `0x${digits}`,
      digits.slice(0, 43),
      Buffer.from(digits, 'hex').toString('base64'),
    ],
    `${digits.slice(0, 32)}.${'1'.repeat(16)}.${UUID}`,
  ];
  const text = candidates.find((each) => new RegExp(pattern).test(each));
  if (text === undefined) throw new Error(`Add a text that matches ${pattern} to schema-inputs.ts`);
  return text;
}

/** Returns the largest value that the schema allows. Without `index`, a list repeats one element. */
function largest(given: Schema, filling: Filling): unknown {
  const schema = resolved(given);
  if (schema.enum) return schema.enum.at(-1);
  if (schema.type === 'boolean') return true;
  if (schema.type === 'integer' || schema.type === 'number') return schema.maximum;
  if (schema.type === 'array') {
    const count = schema.maxItems ?? BODY_VALUES;
    const bytes = Math.floor(filling.bytes / count);
    return times(count, (at) => largest(schema.items!, { ...filling, bytes, index: filling.index && at }));
  }
  if (schema.type !== 'object') return textOf(schema, filling);
  const fields = Object.entries(schema.properties ?? {});
  const bytes = Math.floor(filling.bytes / fields.length);
  return Object.fromEntries(fields.map(([name, field]) => [name, largest(field, { ...filling, bytes })]));
}

/** The values of one field. Those after the first two are beyond most schemas. */
const SHAPES: Record<string, (schema: Schema, filler: string) => unknown> = {
  largest: (schema, filler) => largest(schema, { filler, bytes: BODY_BYTES - 500_000, index: 1 }),
  repetitive: (schema, filler) => largest(schema, { filler, bytes: BODY_BYTES - 500_000 }),
  deepest: () => times(2_000, () => nested<unknown>(61, 1, (inner) => [inner])),
  'too deep': () => nested<unknown>(1_000, 1, (inner) => ({ a: inner })),
  'long text': (_, filler) => filled(filler, BODY_BYTES),
  'too long': () => 'a'.repeat(2 * BODY_BYTES),
  'wrong elements': (schema) => times(resolved(schema).maxItems ?? 1_000, () => ({ a: 1, name: 1, amount: 1 })),
  'many elements': () => times(BODY_VALUES, () => 1),
  'many keys': () => times(5, manyKeys),
  'too many keys': () => Object.fromEntries(times(150_000, (at) => [`k${at}`, 1])),
};

export const manyKeys = (): Body => Object.fromEntries(times(9_000, (at) => [`k${at}`, 1]));

/** Valid bodies of the routes whose fields depend on each other. A field is varied in the first body that has it. */
function examplesOf({ token }: InputContext): Record<string, Body[]> {
  const [receiver, dryRun] = [addressOf(1), true];
  return {
    '/v1/transfers': [{ token, receiver, amount: '1', dryRun }],
    '/v1/calls': [
      { to: token, signature: 'f(string[])', arguments: [[]], dryRun },
      { code: '0x00', dryRun },
    ],
    '/v1/payment-files': [{ rows: [{ recipient: receiver, amount: '1', reference: 'a' }] }, { file: '' }].map(
      (source) => ({ ...source, token, dryRun }),
    ),
    '/v1/payee-proposals': [{ remove: ['a'] }, { payees: [] }, { edits: [] }, { file: '' }].map((source) => ({
      ...source,
      dryRun,
    })),
  };
}

/**
 * Returns, for each route, the largest body, and one with unknown fields. Then come `count` bodies in which one field
 * has one of the shapes.
 */
export function schemaInputs(context: InputContext, seed: number, count: number): LargeInput[] {
  return bodySchemas().flatMap(([route, schema]) => {
    const fillerOf = (name: string): string => shuffled(FILLERS, `${seed} ${route} ${name}`)[0]!;
    const input = (name: string, body: (filler: string) => unknown): LargeInput => ({
      name: `${name}, with ${escape(fillerOf(name))}`,
      route,
      body: () => body(fillerOf(name)) as object,
    });
    const fields = schema.properties ?? {};
    const required = (schema.required ?? []).map((name) => [name, largest(fields[name]!, { filler: 'a', bytes: 12 })]);
    const examples = examplesOf(context)[route] ?? [Object.fromEntries(required)];
    const varied = Object.entries(fields).flatMap(([name, field]) =>
      Object.entries(SHAPES).map(([shape, build]) =>
        input(`${name}: ${shape}`, (filler) => ({
          ...(examples.find((example) => name in example) ?? examples[0]),
          [name]: build(field, filler),
        })),
      ),
    );
    return [
      input('every field: largest', (filler) => SHAPES.largest!(schema, filler)),
      input('a long unknown field', (filler) => ({ ...examples[0], [filled(filler, 100_000)]: 1 })),
      ...shuffled(varied, `${seed} ${route}`).slice(0, count),
    ];
  });
}
