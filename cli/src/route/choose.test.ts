import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { expect, test } from 'vitest';
import { gatewayPod } from '../../test/route/organization.ts';
import { chooseTarget, type Organization, relayPlacements, type TargetRequest } from './choose.ts';

/** @param clients each `NAMESPACE` or `NAMESPACE:APP` */
function resource(kind: string, name: string, clients: string[], spec: object = {}): UntypedObject {
  const entries = clients.map((client) => {
    const [namespace, app] = client.split(':');
    return { namespace, ...(app && { podSelector: { matchLabels: { app } } }) };
  });
  return { apiVersion: '', kind, metadata: { name, namespace: 'org' }, spec: { rpc: { clients: entries }, ...spec } };
}
const signs = { signerRef: { name: 'signer' } };
const signer = resource('HsmSigner', 'signer', []);
const validator = (...clients: string[]) => resource('QuorumNode', 'a', clients, { role: 'Validator', ...signs });
const member = (...clients: string[]) => resource('QuorumNode', 'b', clients, { role: 'Member', ...signs });
const down = (node: UntypedObject): UntypedObject => ({ ...node, down: true });

function routes(resources: UntypedObject[], request: Partial<TargetRequest>): string[] {
  const of = (kind: string) => resources.filter((one) => one.kind === kind);
  const pods = resources
    .filter(({ kind, spec }) => kind === 'QuorumNode' || spec.placement === 'Deployment')
    .map((one) => gatewayPod(one, !one.down));
  const organization = { namespace: 'org', signers: of('HsmSigner'), nodes: of('QuorumNode'), pods };
  const target = chooseTarget(organization as unknown as Organization, { needs: 'signer', ...request });
  return relayPlacements(target, request.relayNamespace).map(
    ({ namespace, labels, host }) => `${[namespace, ...Object.values(labels)].join(':')} > ${host}`,
  );
}

type Case<Result> = [title: string, resources: UntypedObject[], wanted: Partial<TargetRequest>, result: Result];

test.each<Case<string[]>>([
  ['the only signer, by its Service', [signer, validator('x'), member('x')], {}, ['x > signer.org.svc']],
  [
    'the only signer that is not rejected',
    [
      { ...resource('HsmSigner', 'stray', []), status: { conditions: [{ type: 'Stalled', status: 'True' }] } },
      signer,
      member('x'),
    ],
    {},
    ['x > signer.org.svc'],
  ],
  [
    "a node's Service where only some of the signer's nodes admit the relay",
    [signer, validator('x', 'y'), member('z', 'y')],
    {},
    ['y > signer.org.svc', 'z > b.org.svc', 'x > a.org.svc'],
  ],
  [
    "a node's Service if the signer's may lead to a node that does not admit the relay",
    [signer, validator('x'), down(member('y'))],
    {},
    ['x > a.org.svc'],
  ],
  ['labels that all nodes admit', [signer, validator('x'), member('x:pay')], {}, ['x:pay > signer.org.svc']],
  [
    'an entry without labels first',
    [signer, member('x:pay', 'y')],
    {},
    ['y > signer.org.svc', 'x:pay > signer.org.svc'],
  ],
  [
    "the signer's own entries with placement Deployment",
    [resource('HsmSigner', 'signer', ['s'], { placement: 'Deployment' }), resource('QuorumNode', 'a', ['x'])],
    {},
    ['s > signer.org.svc'],
  ],
  ['a member before a validator', [signer, validator('x'), member('x')], { needs: 'node' }, ['x > b.org.svc']],
  ['a ready node', [validator('x'), down(member('x'))], { needs: 'any' }, ['x > a.org.svc']],
  ['a node that admits clients', [validator('x'), member()], { needs: 'any' }, ['x > a.org.svc']],
  ['a named node, even if it is not ready', [validator('x'), down(member('x'))], { node: 'b' }, ['x > b.org.svc']],
  ['a node named by --signer', [signer, validator('x')], { signer: 'a' }, ['x > a.org.svc']],
  ['only the requested namespace', [signer, member('x', 'y')], { relayNamespace: 'y' }, ['y > signer.org.svc']],
])('chooses %s', (_, resources, request, expected) => {
  expect(routes(resources, request)).toEqual(expected);
});

test.each<Case<RegExp>>([
  ['an empty namespace', [], {}, /namespace org .*QuorumNode.*HsmSigner/],
  ['no signer', [member('x')], {}, /namespace org .*no HsmSigner/],
  ['two signers', [signer, resource('HsmSigner', 'other', [])], {}, /HsmSigners signer, other\b.*--signer/],
  ['an unknown name', [validator(), member()], { node: 'c' }, /QuorumNode org\/c .*: a, b$/],
  [
    'a node of another signer',
    [member('x')],
    { node: 'b', signer: 'other' },
    /org\/b .*HsmSigner other .*spec\.signerRef/,
  ],
  ['no ready gateway', [signer, down(member('x'))], {}, /HsmSigner org\/signer .*ready/],
  ['no ready node', [down(member('x'))], { needs: 'node' }, /QuorumNode .*namespace org .*ready/],
  ['an empty spec.rpc.clients', [signer, member()], {}, /spec\.rpc\.clients .*QuorumNode org\/b .*empty/],
  [
    "clients that list only the organization's namespace",
    [signer, member('org')],
    {},
    /spec\.rpc\.clients .*port-forward/,
  ],
  [
    'a relay namespace that is not listed',
    [signer, member('x')],
    { relayNamespace: 'y' },
    /spec\.rpc\.clients .*namespace y \(.* x\)/,
  ],
])('explains the failure for %s', (_, resources, request, message) => {
  expect(() => routes(resources, request)).toThrow(message);
});

test('prefers a gateway that can sign to an outdated one', () => {
  const nodes = [validator('x'), member('x')];
  const pods = nodes.map((node) => gatewayPod(node, true));
  const first = (outdatedPods: string[]) => {
    const organization = {
      namespace: 'org',
      signers: [{ ...signer, status: { database: { outdatedPods } } }],
      nodes,
      pods,
    };
    return chooseTarget(organization as unknown as Organization, { needs: 'signer' }).gateways[0]!.pod;
  };
  expect([first([]), first([pods[1]!.metadata.name])]).toEqual([pods[1], pods[0]]);
});

test('names the hibernation instead of the missing gateway', () => {
  const conditions = [
    { type: 'Ready', status: 'True', reason: 'Hibernated', message: 'Consortium demo is hibernated' },
  ];
  expect(() => routes([{ ...signer, status: { conditions } }], {})).toThrow('Consortium demo is hibernated');
});
