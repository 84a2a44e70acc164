import type { PageWrite } from '@quorum-operator/common/contracts/page-writes.ts';
// `npm run check` generates this file from the OpenAPI document.
import type { components, paths } from '../../../dist/openapi.ts';

export type Schemas = components['schemas'];

type Json<T> = T extends { content: { 'application/json': infer Body } } ? Body : never;

export type Method = 'get' | 'post' | 'delete';

/** A path that writes must be listed in `PAGE_WRITES`. */
export type PathOf<M extends Method> = {
  [P in keyof paths]: paths[P][M] extends object ? (`${M} ${P}` extends PageWrite | `get ${P}` ? P : never) : never;
}[keyof paths];

export type ResultOf<M extends Method, P extends keyof paths> = paths[P][M] extends { responses: infer Responses }
  ? Json<Responses[keyof Responses]>
  : never;

export type InputOf<M extends Method, P extends keyof paths> = paths[P][M] extends {
  parameters: { path?: infer Params; query?: infer Query };
  requestBody?: infer Body;
}
  ? { params?: Params; query?: Query; body?: Json<Body> }
  : never;
