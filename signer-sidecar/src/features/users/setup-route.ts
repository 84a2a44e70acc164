import { actor } from '@quorum-operator/common/contracts/actor.ts';
import { z } from 'zod';
import { type RestRoute, route } from '../../base/rest-route.ts';
import { ADMIN_SCOPE } from '../../base/scopes.ts';
import { time } from './route-shared.ts';
import type { Users } from './users.ts';

const setupSchema = z
  .strictObject({
    bootstraps: z
      .array(z.strictObject({ user: actor, at: time }))
      .meta({ description: 'Everyone who has become the first administrator with the PIN, oldest first.' }),
  })
  .meta({ id: 'Setup' });

export function setupRoute(users: Users): RestRoute {
  return route({
    method: 'GET',
    path: '/v1/setup',
    scope: ADMIN_SCOPE,
    // A customer who expected to be the first administrator must see who was.
    administrator: 'notRequired',
    summary: 'Returns who became the first administrator, and when.',
    responses: { 200: { description: 'The history of the setup.', body: setupSchema } },
    handle: async () => ({ status: 200, body: { bootstraps: await users.bootstraps() } }),
  });
}
