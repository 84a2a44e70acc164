import { z } from 'zod';
import type { Store } from '../../adapters/store/store.ts';
import { noSuchRecord, throwDatabaseError } from '../../base/errors.ts';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { AUDIT_SCOPE } from '../../base/scopes.ts';
import { policyVersion } from './history.ts';

const versionResponse = z.strictObject({
  version: z.string(),
  firstUsedAt: z.iso.datetime(),
  document: z.string().meta({ description: 'The policies as canonical JSON. Its SHA-256 is the version.' }),
});

export function policyRoutes(store: Store, organization: string): RestRoute[] {
  return [
    route({
      method: 'GET',
      path: '/v1/policies/{version}',
      scope: AUDIT_SCOPE,
      summary: 'Returns the policies that an audit entry or a transaction names.',
      params: z.object({ version: z.string().meta({ description: 'The value of policyVersion.' }) }),
      responses: { 200: { description: 'The policy version.', body: versionResponse } },
      async handle({ params }) {
        const found = await policyVersion(store, organization, params.version!).catch(throwDatabaseError);
        if (found === undefined) throw noSuchRecord('this policy version', 'Use the policyVersion of an audit entry.');
        return { status: 200, body: found };
      },
    }),
  ];
}
