/** These assertions are evaluated by the type checker in `npm run check`. */
import { expectTypeOf, it } from 'vitest';
import type { Container, LimitRange, NetworkPolicy, Pod } from './manifests.ts';
import type { KubeObject } from './types.ts';

type Item<List> = NonNullable<List> extends readonly (infer T)[] ? T : never;

it('manifest types use the field names and dates of the wire format', () => {
  expectTypeOf<Item<NetworkPolicy['spec']['ingress']>>().toHaveProperty('from');
  expectTypeOf<Item<LimitRange['spec']['limits']>>().toHaveProperty('default');
  expectTypeOf<NonNullable<Pod['status']>['startTime']>().toEqualTypeOf<string | undefined>();
});

it('manifest types have no fields that Kubernetes does not define', () => {
  expectTypeOf<Container>().not.toHaveProperty('volumeMount');
  expectTypeOf<KubeObject>().not.toHaveProperty('spec');
});
