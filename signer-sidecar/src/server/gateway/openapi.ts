/** The description of the REST interface (OpenAPI 3.1), made from the routes and their schemas. */
import { z } from 'zod';
import type { RestRoute } from '../../base/rest-route.ts';

const problemSchema = z
  .looseObject({
    type: z.string().meta({ description: 'urn:quorum-operator:problem:<reason>' }),
    title: z.string().meta({ description: 'What is wrong.' }),
    status: z.int(),
    code: z.int().meta({ description: 'As in JSON-RPC.' }),
    reason: z.string().meta({ description: 'A stable word for programs.' }),
    action: z.string().meta({ description: 'What to do.' }),
    retryable: z.boolean().meta({ description: 'Whether the same request may succeed later, unchanged.' }),
  })
  .meta({ id: 'Problem', description: 'Problem details (RFC 9457).' });

type Json = Record<string, unknown>;

/** Collects schemas that have a name, so that each stands in the document once. */
class Components {
  readonly schemas: Json = {};

  of(schema: z.ZodType, io: 'input' | 'output'): Json {
    const json = z.toJSONSchema(schema, {
      target: 'draft-2020-12',
      io,
      reused: 'inline',
      unrepresentable: 'any',
    }) as Json;
    delete json.$schema;
    const { $defs, ...rest } = json as { $defs?: Json };
    for (const [name, definition] of Object.entries($defs ?? {})) this.#keep(name, definition as Json);
    const { id, ...named } = relinked(rest) as { id?: string };
    if (id === undefined) return named;
    this.schemas[id] = named;
    return { $ref: `#/components/schemas/${id}` };
  }

  #keep(name: string, definition: Json): void {
    const { id: _id, ...rest } = relinked(definition) as { id?: string };
    this.schemas[name] = rest;
  }
}

/** References within a schema become references within the document. */
function relinked(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(relinked);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) =>
      key === '$ref' && typeof item === 'string'
        ? [key, item.replace('#/$defs/', '#/components/schemas/')]
        : [key, relinked(item)],
    ),
  );
}

/** @param routes all of them, whatever serves them */
export function openApiDocument(routes: readonly RestRoute[]): Json {
  const components = new Components();
  const problem = components.of(problemSchema, 'output');
  const paths: Record<string, Json> = {};
  const sorted = [...routes].sort((a, b) => (`${a.path} ${a.method}` < `${b.path} ${b.method}` ? -1 : 1));
  for (const definition of sorted) {
    paths[definition.path] ??= {};
    paths[definition.path]![definition.method.toLowerCase()] = operation(definition, components, problem);
  }
  return {
    openapi: '3.1.0',
    info: {
      title: 'Signer of an organization',
      version: 'v1',
      description:
        'Served by every door that signs, beside JSON-RPC at `/`. Errors are problem details. The base address is that of the Service of the HsmSigner, `https://<signer>.<namespace>.svc:8443`.',
    },
    paths,
    components: {
      schemas: Object.fromEntries(Object.entries(components.schemas).sort(([a], [b]) => (a < b ? -1 : 1))),
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer', bearerFormat: 'JWT', description: 'A token of the organization.' },
        session: {
          type: 'apiKey',
          in: 'header',
          name: 'Quorum-Session',
          description: 'Secret of an open session (POST /v1/sessions), where something is signed.',
        },
        password: {
          type: 'apiKey',
          in: 'header',
          name: 'Quorum-Password',
          description: 'The password in its place, percent-encoded.',
        },
      },
    },
  };
}

function operation(definition: RestRoute, components: Components, problem: Json): Json {
  const { method, path, scope, body, summary, query, answers } = definition;
  const parameters = [...pathParameters(path), ...queryParameters(query, components), ...headerParameters(definition)];
  return {
    operationId: operationId(method, path),
    summary,
    description: `Needs the scope \`${scope}\`.`,
    security: [{ token: [] }],
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(body === undefined
      ? {}
      : { requestBody: { required: true, content: { 'application/json': { schema: components.of(body, 'input') } } } }),
    responses: {
      ...Object.fromEntries(
        Object.entries(answers ?? { '2XX': { description: 'Done.' } }).map(
          ([status, { description, body: answer }]) => [
            status,
            {
              description,
              ...(answer === undefined
                ? {}
                : { content: { 'application/json': { schema: components.of(answer, 'output') } } }),
            },
          ],
        ),
      ),
      default: { description: 'Refused.', content: { 'application/problem+json': { schema: problem } } },
    },
  };
}

/** `POST /v1/users/{id}/password` is postUsersByIdPassword. */
function operationId(method: string, path: string): string {
  const parts = path.split('/').slice(2);
  const words = parts.map((part) => {
    const name = part.startsWith('{') ? `by-${part.slice(1, -1)}` : part;
    return name.replace(/(^|[^a-zA-Z0-9])([a-zA-Z0-9])/g, (_all, _before, letter: string) => letter.toUpperCase());
  });
  return method.toLowerCase() + words.join('');
}

function pathParameters(path: string): Json[] {
  return [...path.matchAll(/\{([^}]+)\}/g)].map(([, name]) => ({
    name,
    in: 'path',
    required: true,
    schema: { type: 'string' },
  }));
}

function queryParameters(query: z.ZodObject | undefined, components: Components): Json[] {
  if (query === undefined) return [];
  const { properties = {} } = components.of(query, 'input') as { properties?: Record<string, Json> };
  return Object.entries(properties).map(([name, { description, ...schema }]) => ({
    name,
    in: 'query',
    ...(description === undefined ? {} : { description }),
    schema,
  }));
}

function headerParameters({ method, path }: RestRoute): Json[] {
  if (method !== 'POST' || path !== '/v1/transfers') return [];
  return [
    {
      name: 'Idempotency-Key',
      in: 'header',
      description: 'The same request with the same key is done once. 1 to 200 visible ASCII characters.',
      schema: { type: 'string', maxLength: 200 },
    },
  ];
}

/** GET /v1/openapi.json; describes itself, too. */
export function openApiRoute(others: readonly RestRoute[]): RestRoute {
  let document: Json | undefined;
  const own: RestRoute = {
    method: 'GET',
    path: '/v1/openapi.json',
    scope: 'rpc://eth_accounts',
    summary: 'This document.',
    async handle() {
      document ??= openApiDocument([...others, own]);
      return { status: 200, body: document };
    },
  };
  return own;
}
