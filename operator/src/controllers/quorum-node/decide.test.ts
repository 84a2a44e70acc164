import { labels } from '@quorum-operator/common/base/names.ts';
import type { StatefulSet } from '@quorum-operator/common/kube/manifests.ts';
import { partial } from '@quorum-operator/common/test/manifests.ts';
import { describe, expect, it } from 'vitest';
import {
  demoConsortium,
  hsmSigner,
  identities,
  jwks,
  observe,
  organizations,
  quorumNode,
  externalService as service,
  statefulSet,
  tesseraNode,
} from '../../../test/quorum-node/testing.ts';
import type { JwksReading } from '../../domain/gateway/jwks.ts';
import { readJwks } from '../../domain/gateway/jwks.ts';
import { headline } from '../../runtime/finding.ts';
import { decide } from './decide.ts';
import type { NodeObservation } from './observation.ts';

const issuer = (keys: JwksReading): NodeObservation['issuers'] => [
  { issuer: 'https://login.alpha.example', audience: 'a', field: 'spec.rpc.issuers[0]', keys },
];
const missing: JwksReading = { kind: 'missing', source: 'ConfigMap users-jwks, key jwks.json' };
const member = (spec: object) => quorumNode({ role: 'Member', ...spec });
const knownNode = { ...quorumNode(), status: { address: identities.alpha.address } };
const withoutToken = { ...hsmSigner(), status: {} };
const withTokenProblem = (reason: string) => {
  const signer = hsmSigner();
  const conditions = [{ type: 'TokenPresent', status: 'False' as const, reason, message: '', lastTransitionTime: '' }];
  return {
    node: quorumNode({ signerRef: { name: 'pen' } }),
    signer: { ...signer, status: { ...signer.status, conditions } },
  };
};

type Case = [string, Partial<NodeObservation>, 'waiting' | 'stalled', string, string[]];

const cases: Case[] = [
  [
    'a missing Consortium',
    { consortium: undefined },
    'waiting',
    'ConsortiumNotFound',
    ['Consortium demo', 'spec.consortiumRef.name'],
  ],
  [
    'an unknown organization',
    { node: quorumNode({ organization: 'zulu' }) },
    'stalled',
    'OrganizationUnknown',
    ['zulu', 'alpha, bravo, charlie, delta'],
  ],
  [
    'an organization that is not hosted',
    {
      consortium: demoConsortium({
        validators: [{ organization: 'bravo', node: 'b' }],
        organizations: [{ name: 'alpha', hosted: false, remote: {} }, { name: 'bravo' }],
      }),
    },
    'stalled',
    'OrganizationNotHosted',
    ['alpha'],
  ],
  [
    'a wrong namespace',
    { node: quorumNode({}, { namespace: 'elsewhere' }) },
    'stalled',
    'NamespaceMismatch',
    ['elsewhere', 'demo-alpha'],
  ],
  [
    "an environment that differs from the Consortium's",
    { node: quorumNode({ environment: 'Production', image: `q@sha256:${'1'.repeat(64)}` }) },
    'stalled',
    'EnvironmentMismatch',
    ['Production', 'Development'],
  ],
  [
    'a declared validator with role Member and gcMode Full',
    {
      node: quorumNode({
        role: 'Member',
        gcMode: 'Full',
        environment: 'Production',
        image: `q@sha256:${'1'.repeat(64)}`,
      }),
      consortium: demoConsortium({ environment: 'Production' }),
    },
    'stalled',
    'RoleMismatch',
    ['Consortium demo', 'role Validator'],
  ],
  [
    'a declared validator with role Member and tracing',
    { node: quorumNode({ role: 'Member', rpc: { tracing: { enabled: true } } }) },
    'stalled',
    'RoleMismatch',
    ['Consortium demo', 'spec.rpc.tracing'],
  ],
  [
    'a missing image',
    { operator: { namespace: 'o', sidecarImage: 's' } },
    'stalled',
    'ImageMissing',
    ['DEFAULT_QUORUM_IMAGE'],
  ],
  ['a missing organization CA', { cas: {} }, 'waiting', 'OrganizationNotPrepared', ['organization-ca']],
  ['a missing operator CA', { cas: { organization: 'PEM' } }, 'waiting', 'OrganizationNotPrepared', ['operator-ca']],
  [
    'a key that is not created yet',
    { identity: undefined },
    'waiting',
    'NodeKeyNotReady',
    ['alpha-validator-nodekey', 'Consortium'],
  ],
  [
    'a lost key',
    { node: knownNode, identity: undefined },
    'stalled',
    'KeyLost',
    ['alpha-validator-nodekey', identities.alpha.address],
  ],
  ['a swapped key', { node: knownNode, identity: identities.bravo }, 'stalled', 'KeyLost', [identities.bravo.address]],
  ['a missing genesis', { genesis: undefined }, 'waiting', 'GenesisNotReady', ['Consortium demo']],
  ['a missing directory', { directory: undefined }, 'waiting', 'DirectoryNotReady', ['alpha-validator']],
  [
    'a directory that does not list the node',
    { identity: { ...identities.alpha, publicKey: 'f'.repeat(128) } },
    'waiting',
    'DirectoryNotReady',
    ['alpha-validator'],
  ],
  [
    'a missing signer',
    { node: quorumNode({ signerRef: { name: 'pen' } }) },
    'waiting',
    'SignerNotFound',
    ['HsmSigner pen', 'spec.signerRef.name'],
  ],
  [
    'a signer without a token',
    { node: quorumNode({ signerRef: { name: 'pen' } }), signer: withoutToken },
    'waiting',
    'SignerNotReady',
    ['HsmSigner pen'],
  ],
  ['a signer that lost its token', withTokenProblem('KeyLost'), 'waiting', 'SignerNotReady', ['pen', 'KeyLost']],
  ['a signer with a damaged token', withTokenProblem('TokenInvalid'), 'waiting', 'SignerNotReady', ['TokenInvalid']],
  [
    'a signer of another organization',
    { node: quorumNode({ signerRef: { name: 'pen' } }), signer: hsmSigner({ organization: 'bravo' }) },
    'stalled',
    'SignerMismatch',
    ['alpha', 'bravo'],
  ],
  [
    'a signer whose database is on the volume of another node',
    {
      node: quorumNode({ signerRef: { name: 'pen' } }),
      signer: hsmSigner({ database: { embedded: {} } }),
      signerDatabaseNode: 'alpha-member',
    },
    'stalled',
    'SignerMismatch',
    ['embedded', 'alpha-member', 'docs/database.md#move-the-database'],
  ],
  [
    'a load balancer without an address',
    { node: quorumNode({ exposure: { type: 'LoadBalancer' } }), externalService: service('LoadBalancer') },
    'waiting',
    'ExposurePending',
    ['alpha-validator-p2p-external', 'load balancer'],
  ],
  [
    'a node port that is not allocated',
    { node: quorumNode({ exposure: { type: 'NodePort', address: '203.0.113.7' } }) },
    'waiting',
    'ExposurePending',
    ['alpha-validator-p2p-external', 'node port'],
  ],
  ...(['203.0.113.777', '[2001:db8::g]', '203.0.113.7:99999'] as const).map(
    (address): Case => [
      `exposure by ${address}`,
      { node: { ...quorumNode(), spec: { ...quorumNode().spec, exposure: { type: 'Address', address } } } },
      'stalled',
      'ExposureInvalid',
      [address, 'spec.exposure.address'],
    ],
  ),
  [
    'a missing Tessera',
    { node: member({ tesseraRef: { name: 'box' } }) },
    'waiting',
    'TesseraNotFound',
    ['TesseraNode box'],
  ],
  [
    "a Tessera in another organization's namespace",
    { node: member({ tesseraRef: { name: 'box', namespace: 'demo-bravo' } }), tessera: tesseraNode(true) },
    'stalled',
    'TesseraMismatch',
    ['demo-bravo', 'no separate'],
  ],
  [
    'a Tessera that declares another organization',
    {
      node: member({ tesseraRef: { name: 'box' } }),
      tessera: { ...tesseraNode(true), spec: { ...tesseraNode(true).spec, organization: 'bravo' } },
    },
    'stalled',
    'TesseraMismatch',
    ['organization bravo'],
  ],
  [
    'adopted data that another node still uses',
    { node: quorumNode({ adopt: { claimName: 'data' } }), adoption: { kind: 'used', message: 'pod geth-0' } },
    'waiting',
    'DataInUse',
    ['pod geth-0'],
  ],
  [
    'a Tessera missing from the separate Tessera namespace',
    {
      node: member({ tesseraRef: { name: 'box', namespace: 'demo-alpha-tessera' } }),
      consortium: demoConsortium({
        organizations: organizations.map((name) => ({ name, transactionManagers: 'Namespace' })),
      }),
    },
    'waiting',
    'TesseraNotFound',
    ['TesseraNode box', 'namespace demo-alpha-tessera'],
  ],
  [
    'a Tessera that is not Ready',
    { node: member({ tesseraRef: { name: 'box' } }), tessera: tesseraNode(false) },
    'waiting',
    'TesseraNotReady',
    ['TesseraNode box'],
  ],
  [
    'an issuer without a JWK Set',
    { issuers: issuer(missing) },
    'waiting',
    'JwksNotFound',
    ['users-jwks', 'spec.rpc.issuers[0]'],
  ],
  [
    'an invalid JWK Set',
    { issuers: issuer(readJwks('[]', 'ConfigMap x, key y')) },
    'stalled',
    'JwksInvalid',
    ['ConfigMap x', 'keys'],
  ],
];

describe('the checks of a node', () => {
  it('find nothing when all dependencies exist', () => expect(decide(observe())).toEqual([]));

  it('find nothing when the external address is known or not needed', () => {
    for (const exposure of [{ type: 'None' }, { type: 'Address', address: 'node.example.com' }])
      expect(decide(observe({ node: quorumNode({ exposure }) }))).toEqual([]);
  });

  it('block only the pod template while the external address is pending', () => {
    const [finding] = decide(observe({ node: quorumNode({ exposure: { type: 'LoadBalancer' } }) }));
    expect(finding).toMatchObject({ reason: 'ExposurePending', blocks: 'template' });
  });

  it.each(cases)('report %s', (_, change, kind, reason, fragments) => {
    const finding = headline(decide(observe(change)));
    expect(finding).toMatchObject({ kind, reason });
    for (const fragment of fragments) expect(finding!.message).toContain(fragment);
  });

  describe('a running member', () => {
    const node = member({ tesseraRef: { name: 'box' } });
    const running = (tesseraName: string) => {
      const args = ['--ptm.url', `https://${tesseraName}.demo-alpha.svc:9101`];
      return partial<StatefulSet>({
        ...statefulSet('one'),
        spec: { template: { spec: { containers: [{ name: 'geth', args }] } } },
      });
    };

    it('can get a new template while its Tessera is not Ready', () => {
      expect(decide(observe({ node, tessera: tesseraNode(false), statefulSet: running('box') }))).toEqual([]);
    });

    it('keeps its template until its new Tessera is Ready', () => {
      const findings = (ready: boolean) =>
        decide(observe({ node, tessera: tesseraNode(ready), statefulSet: running('old-box') }));
      expect(findings(false)).toMatchObject([{ reason: 'TesseraNotReady', blocks: 'template' }]);
      expect(findings(true)).toEqual([]);
    });

    it('waits for a new Tessera whose keys it unseals only if its gateway already has the signer', () => {
      const signs = member({ tesseraRef: { name: 'box' }, signerRef: { name: 'alpha-signer' } });
      const tessera = tesseraNode(false);
      tessera.spec.keys = [{ name: 'sealed', hsmSealed: { signerRef: { name: 'alpha-signer' } } }];
      const reasonsWith = (signer: string | undefined) => {
        const existing = running('old-box');
        const template = { metadata: { labels: { [labels.signer]: signer! } }, ...existing.spec.template };
        const observation = {
          node: signs,
          signer: hsmSigner(),
          tessera,
          statefulSet: { ...existing, spec: { ...existing.spec, template } },
        };
        return decide(observe(observation)).map(({ reason }) => reason);
      };
      expect(reasonsWith('alpha-signer')).toEqual(['TesseraNotReady']);
      expect(reasonsWith(undefined)).toEqual([]);
    });
  });

  it('report a stalled finding before a waiting one', () => {
    const findings = decide(observe({ genesis: undefined, issuers: issuer(readJwks('no', 'x')) }));
    expect(findings.map((finding) => finding.reason)).toEqual(['GenesisNotReady', 'JwksInvalid']);
    expect(headline(findings)?.reason).toBe('JwksInvalid');
  });
});

describe('a JWK Set', () => {
  it('accepts a JWK Set whose keys are public and asymmetric', () => {
    expect(readJwks(JSON.stringify(jwks), 'x')).toEqual({ kind: 'ok', jwks });
  });

  it.each([
    ['invalid JSON', '{'],
    ['keys that are not an array', '{"keys":{}}'],
    ['no keys', '{"keys":[]}'],
    ['a symmetric key', '{"keys":[{"kty":"oct","k":"c2VjcmV0"}]}'],
    ['a private key', '{"keys":[{"kty":"EC","x":"AA","y":"AA","d":"c2VjcmV0"}]}'],
  ])('refuses a JWK Set with %s, without quoting its contents', (_, text) => {
    const reading = readJwks(text, 'x');
    expect(reading.kind).toBe('invalid');
    expect(JSON.stringify(reading)).not.toContain('c2VjcmV0');
  });
});
