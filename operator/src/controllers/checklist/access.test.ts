import { expect, it } from 'vitest';
import { injectFault } from '../../../test/checklist/faults-testing.ts';
import { NOW, passingObservations } from '../../../test/checklist/testing.ts';
import { evaluate, type Row } from './evaluate.ts';
import type { Observations } from './observations.ts';
import { Enforcement } from './probes/enforcement.ts';
import { targetsOf } from './probes/ingress-probe.ts';

function changed(changes: Record<string, unknown>): Observations {
  const observed = passingObservations();
  for (const [path, value] of Object.entries(changes))
    injectFault(observed, { path, value: JSON.stringify(value) ?? 'absent' });
  return observed;
}
const failing = (observed: Observations, id: string): Row[] =>
  evaluate(observed).filter(({ control, verdict }) => control.id === id && verdict.verdict === 'Fail');
const DEPLOYED = {
  'signers.0.declared.spec.placement': 'Deployment',
  'signers.0.declared.spec.rpc.cors': ['https://app.example'],
};

it.each([
  ['host.rpc-firewall', 'ingressProbe.tries.0.outcome', 'open'],
  ['client.authorization', 'evidence.door.withoutToken.status', 200],
  ['client.cors', 'evidence.door.origins', ['https://removed.example']],
])('a signer Deployment fails %s when one of its pods does', (id, path, value) => {
  expect(failing(changed(DEPLOYED), id)).toEqual([]);
  const rows = failing(changed({ ...DEPLOYED, [`signers.0.gateways.1.${path}`]: value }), id);
  expect(rows.map(({ name }) => name)).toContain('alpha-signer');
});

it("probes a signer's own pods, and counts an open port there as a breach", () => {
  const onlySigner = { nodes: [], tesseras: [], 'signers.0.gateways.1.ingressProbe.tries.0.outcome': 'open' };
  expect(targetsOf(changed(onlySigner))).toEqual([]);
  const observed = changed({ ...DEPLOYED, ...onlySigner });
  expect(targetsOf(observed).map(({ port }) => port)).toEqual([8443, 9443, 8443, 9443]);
  expect(new Enforcement().record(observed, NOW)).toBe(true);
});

it('names a wider policy without waiting for the ingress probe', () => {
  const undeclared = [{ direction: 'Ingress', peer: { kind: 'any' }, policy: 'emergency' }];
  const [row] = failing(
    changed({ 'nodes.0.access.0.undeclared': undeclared, 'nodes.0.ingressProbe': undefined }),
    'host.rpc-firewall',
  );
  expect(row?.verdict.reason).toContain('demo-alpha/emergency');
  expect(row?.verdict.pending).toBeUndefined();
});

it.each<[object, object, string[]]>([
  [{}, {}, []],
  [{ audience: 'q' }, { additionalAudiences: ['q'] }, ['charlie', 'delta']],
  [{ audience: 'quorum-operator:demo:delta' }, {}, ['charlie']],
  [{ audience: 'q', scopePrefix: 'charlie/' }, { audience: 'q', scopePrefix: 'delta/' }, []],
  [{ audience: 'q', claims: { scopes: [] } }, { audience: 'q', claims: { scopes: [] } }, []],
])('one issuer with %j for charlie and %j for delta fails %j', (charlie, delta, expected) => {
  const observed = changed({
    'nodes.2.declared.spec.rpc.issuers': [{ issuer: 'i', ...charlie }],
    'nodes.3.declared.spec.rpc.issuers': [{ issuer: 'i', ...delta }],
  });
  expect(failing(observed, 'client.authorization').map(({ organization }) => organization)).toEqual(expected);
});
