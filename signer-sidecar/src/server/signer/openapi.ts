import { fileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { z } from 'zod';
import type { RestRoute } from '../../base/rest-route.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import { TRANSFER_OUTCOMES } from '../../features/payments/outcomes.ts';
import { matchesField } from '../../features/payments/payment-fields.ts';

const problemSchema = z
  .looseObject({
    type: z.string().meta({ description: 'urn:quorum-operator:problem:<reason>' }),
    title: z.string().meta({ description: 'A description of the error.' }),
    status: z.int(),
    code: z.int().meta({ description: 'The JSON-RPC error code.' }),
    reason: z.string().meta({ description: 'A stable, machine-readable identifier of the error.' }),
    action: z.string().meta({ description: 'How to resolve the error.' }),
    retryable: z.boolean().meta({ description: 'Whether the same request may succeed if it is retried unchanged.' }),
    field: z.string().optional().meta({ description: 'The invalid field or parameter.' }),
    transactionId: z
      .uuid()
      .optional()
      .meta({ description: 'The transaction that the error is about, or that has the reference.' }),
    approvalId: z
      .uuid()
      .optional()
      .meta({ description: 'The approval request that the error is about, or that has the reference.' }),
    holder: z
      .strictObject({ state: z.string(), outcome: z.enum(TRANSFER_OUTCOMES).optional() })
      .optional()
      .meta({ description: 'Set for reference_conflict: the state of the payment that has the reference.' }),
    matches: matchesField,
    errors: z.array(fileProblem).optional().meta({
      description: 'Set for file_refused and payees_refused: the first 100 errors, and the first of each further kind.',
    }),
    errorCount: z.int().optional().meta({ description: 'The number of errors, with those that are not listed.' }),
    recipients: z
      .array(z.string())
      .optional()
      .meta({ description: "With file_refused, up to 2,000 addresses that a token rule's recipients lack." }),
    outcome: z
      .string()
      .optional()
      .meta({ description: 'With outcome_unknown, "unconfirmed" means that the payment must be settled.' }),
    account: z.string().optional().meta({ description: 'With insufficient_funds, the address to fund.' }),
  })
  .meta({ id: 'Problem', description: 'Problem details (RFC 9457).' });

type Json = Record<string, unknown>;

/** Collects named schemas, so that each appears in the document once. */
class Components {
  readonly schemas: Json = {};

  of(schema: z.ZodType, io: 'input' | 'output', isBody = false): Json {
    const json = z.toJSONSchema(schema, {
      target: 'draft-2020-12',
      io,
      reused: 'inline',
      unrepresentable: 'any',
      override: ({ jsonSchema }) => isBody && describeDefault(jsonSchema),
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

/** Moves a default into the description, because openapi-typescript makes a field with `default` required. */
function describeDefault(schema: Json): void {
  if (schema.default === undefined) return;
  schema.description = `${schema.description ?? ''} Defaults to ${JSON.stringify(schema.default)}.`.trim();
  delete schema.default;
}

/** Rewrites a schema's local `$defs` references to the document's components. */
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

/** @param routes all routes, including those that only some gateways serve */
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
      title: 'quorum-operator signer API',
      version: 'v1',
      description:
        "The REST API of an organization's HsmSigner. Every signing gateway serves it, next to JSON-RPC at `/`. Errors are problem details (RFC 9457).",
    },
    servers: [
      {
        url: 'https://{signer}.{namespace}.svc:8443',
        description: 'The Service of the HsmSigner.',
        variables: {
          signer: { default: 'signer', description: 'The name of the HsmSigner.' },
          namespace: { default: 'default', description: "The organization's namespace." },
        },
      },
      {
        url: 'https://{host}',
        description: 'An exposed HsmSigner.',
        variables: { host: { default: 'signer.example.com', description: 'The host and port in status.externalUrl.' } },
      },
    ],
    paths,
    components: {
      schemas: Object.fromEntries(Object.entries(components.schemas).sort(([a], [b]) => (a < b ? -1 : 1))),
      securitySchemes: {
        token: {
          type: 'http',
          scheme: 'bearer',
          bearerFormat: 'JWT',
          description: "An access token from one of the organization's configured issuers.",
        },
        session: {
          type: 'apiKey',
          in: 'header',
          name: 'Quorum-Session',
          description: 'The secret of an open session, returned by POST /v1/sessions.',
        },
        password: {
          type: 'apiKey',
          in: 'header',
          name: 'Quorum-Password',
          description: "The user's password, percent-encoded. An alternative to Quorum-Session. Do not send both.",
        },
      },
    },
  };
}

function operation(definition: RestRoute, components: Components, problem: Json): Json {
  const {
    method,
    path,
    scope,
    body,
    summary,
    note,
    fields = {},
    credentials = ['none'],
    responses: documented = {},
  } = definition;
  const enrolled = definition.enrolledOnly ? ' and an enrolled user' : '';
  const reader = definition.readerScope === undefined ? '' : `, or the scope \`${definition.readerScope}\``;
  const needsAdministrator = scope === ADMIN_SCOPE && definition.administrator !== 'notRequired';
  const input = (schema: z.ZodType | undefined) => schema && components.of(schema, 'input');
  const parameters = [
    ...parametersOf('path', input(definition.params)),
    ...parametersOf('query', input(definition.query)),
    ...parametersOf('header', input(definition.headers)),
  ];
  const responses = Object.entries(documented).map(([status, response]) => [
    status,
    {
      description: response.description,
      ...(response.headers && { headers: headersOf(response.headers) }),
      ...(response.body && content(components.of(response.body, 'output'), response.mediaType)),
    },
  ]);
  return {
    operationId: operationId(method, path),
    summary,
    description: `Requires the scope \`${scope}\`${needsAdministrator ? ' and an active administrator' : enrolled}${reader}.${note === undefined ? '' : ` ${note}`}`,
    security: credentials.map((scheme) => (scheme === 'none' ? { token: [] } : { token: [], [scheme]: [] })),
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(body && {
      requestBody: {
        required: !body.safeParse(undefined).success,
        ...content(described(components.of(body, 'input', true), fields)),
      },
    }),
    responses: {
      ...Object.fromEntries(responses),
      default: { description: 'The request failed.', content: { 'application/problem+json': { schema: problem } } },
    },
  };
}

const headersOf = (descriptions: Record<string, string>): Json =>
  Object.fromEntries(
    Object.entries(descriptions).map(([name, description]) => [name, { description, schema: { type: 'string' } }]),
  );

const content = (schema: Json, mediaType = 'application/json') => ({ content: { [mediaType]: { schema } } });

function described(schema: Json, fields: Record<string, string>): Json {
  if (schema.properties === undefined) return schema;
  const properties = Object.entries(schema.properties as Record<string, Json>).map(([name, property]) => [
    name,
    name in fields ? { ...property, description: `${fields[name]} ${property.description ?? ''}`.trim() } : property,
  ]);
  return { ...schema, properties: Object.fromEntries(properties) };
}

function parametersOf(location: 'path' | 'query' | 'header', object: Json = {}): Json[] {
  const { properties = {}, required = [] } = object as { properties?: Record<string, Json>; required?: string[] };
  return Object.entries(properties).map(([name, { description, ...schema }]) => ({
    name,
    in: location,
    ...(required.includes(name) ? { required: true } : {}),
    ...(description === undefined ? {} : { description }),
    schema,
  }));
}

/** `POST /v1/users/{id}/password` becomes `postUsersByIdPassword`. */
function operationId(method: string, path: string): string {
  const parts = path.split('/').slice(2);
  const words = parts.map((part) => {
    const name = part.startsWith('{') ? `by-${part.slice(1, -1)}` : part;
    return name.replace(/(^|[^a-zA-Z0-9])([a-zA-Z0-9])/g, (_all, _before, letter: string) => letter.toUpperCase());
  });
  return method.toLowerCase() + words.join('');
}

export function openApiRoute(others: readonly RestRoute[]): RestRoute {
  let document: Json | undefined;
  const own: RestRoute = {
    method: 'GET',
    path: '/v1/openapi.json',
    scope: 'rpc://eth_accounts',
    summary: 'Returns this OpenAPI document.',
    responses: { 200: { description: 'The OpenAPI 3.1 document.', body: z.looseObject({ openapi: z.string() }) } },
    async handle() {
      document ??= openApiDocument([...others, own]);
      return { status: 200, body: document };
    },
  };
  return own;
}
