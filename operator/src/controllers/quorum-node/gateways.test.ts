import { expect, it } from 'vitest';
import { quorumNode } from '../../../test/quorum-node/testing.ts';
import { gatewaysOf } from '../../domain/gateway/inputs.ts';

it('lists a suspended node only if it has Tessera, so that gateways can still locate its private state', () => {
  const suspended = (name: string, spec: object) =>
    quorumNode({ role: 'Member', suspend: true, ...spec }, { name, namespace: 'demo-alpha', uid: name });
  const nodes = [suspended('plain', {}), suspended('party', { tesseraRef: { name: 'alpha-tessera' } })];
  expect(gatewaysOf(nodes, 'alpha', 'demo-alpha')).toMatchObject([{ name: 'party', tessera: 'alpha-tessera' }]);
});
