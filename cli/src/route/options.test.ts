import { expect, test } from 'vitest';
import { checkRouteValues, type RouteValues } from './options.ts';

test.each<[RouteValues, string]>([
  [{ signer: 'a' }, 'no gateway is specified. Pass the namespace of the organization with -n'],
  [{ namespace: 'a', node: 'org/a' }, '--node org/a: expected a Kubernetes name'],
  [{ namespace: '' }, '--namespace : expected a Kubernetes name'],
  [{ namespace: 'a', url: 'http://localhost' }, 'expected https://HOST:PORT'],
  [{ namespace: 'a', url: 'https://localhost:port' }, 'expected https://HOST:PORT'],
  [{ url: 'https://localhost' }, 'Pass --ca-file FILE, or the namespace of the organization with -n'],
  [{ namespace: 'a', url: 'https://localhost', 'relay-namespace': 'b' }, '--url connects without a relay'],
])('%j is refused', (values, message) => {
  expect(() => checkRouteValues(values)).toThrow(message);
});
