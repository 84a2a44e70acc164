import type { TesseraNode } from '@quorum-operator/common/api/tessera-node.ts';
import { describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import {
  consortium,
  fakePem,
  fixedIdentity,
  observe,
  quorumNode,
  withNode,
  withOrganization,
} from '../../../../test/consortium/testing.ts';
import { decideClaims } from '../../../domain/directory/claims.ts';
import { nodeKeySecret } from '../../../domain/directory/node-key-secret.ts';
import { bundle } from '../../../domain/pki/ca.ts';
import { memberDirectory } from '../members.ts';
import type { Observation } from '../observation.ts';
import { caSecret } from './ca-secret.ts';
import { type Child, children, namespaceAndRbac } from './children.ts';
import { genesisConfigMap } from './genesis-config-map.ts';

it.each([
  ['v1.0', 'latest'],
  ['v1.24', 'latest'],
  ['latest', 'latest'],
  ['v1.25', undefined],
])('a namespace with Pod Security version %s gets version %s from the operator', (pinned, applied) => {
  const subject = consortium({
    organizations: [{ name: 'alpha', transactionManagers: 'Namespace' }],
    validators: [{ organization: 'alpha', node: 'one' }],
  });
  const names = ['enforce', 'audit', 'warn'].map((mode) => `pod-security.kubernetes.io/${mode}-version`);
  const labels = Object.fromEntries(names.map((name) => [name, pinned]));
  const versions = decideClaims(subject, [], new Map()).flatMap((claim) => {
    const live = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: claim.namespace, labels } } as const;
    const [namespace] = namespaceAndRbac(subject, claim, observe().operator, live);
    return names.map((name) => namespace!.manifest.metadata.labels?.[name]);
  });
  expect(versions).toEqual(Array(6).fill(applied));
});

function yaml(list: readonly Child[]): string {
  return list.map(({ manifest }) => stringify(manifest, { lineWidth: 0 })).join('---\n');
}

function childrenFor(observation: Observation): Child[] {
  return children(observation, memberDirectory(observation)).filter(({ absent }) => !absent);
}

function members(observation: Observation) {
  const directory = memberDirectory(observation);
  if (!directory) throw new Error('no directory');
  return directory;
}

const segmented = consortium({
  organizations: ['alpha', 'bravo', 'charlie', 'delta'].map((name) =>
    name === 'alpha' ? { name, transactionManagers: 'Namespace' } : { name },
  ),
});
const scope = { consortium: 'demo', organization: 'alpha', namespace: 'demo-alpha' };

describe('manifests (golden files; update with vitest -u and read the difference)', () => {
  it('builds the Namespace and its RoleBinding', async () => {
    const [claim] = decideClaims(consortium(), [], new Map());
    const list = namespaceAndRbac(consortium(), claim!, {
      namespace: 'quorum-operator',
      serviceAccount: 'quorum-operator',
      clusterDomain: 'cluster.local',
    });
    await expect(yaml(list)).toMatchFileSnapshot('../../../../test/golden/consortium/foundation.yaml');
  });

  it('builds the children of one organization', async () => {
    const alpha = childrenFor(observe()).filter(({ manifest }) => manifest.metadata.namespace === 'demo-alpha');
    await expect(yaml(alpha)).toMatchFileSnapshot('../../../../test/golden/consortium/children.yaml');
  });

  it('gives a separate Tessera namespace CAs, the directory and limits, but no chain resources', async () => {
    const segment = childrenFor(observe(segmented)).filter(
      ({ manifest }) => manifest.metadata.namespace === 'demo-alpha-tessera',
    );
    await expect(yaml(segment)).toMatchFileSnapshot('../../../../test/golden/consortium/segment.yaml');
    expect(segment.filter(({ manifest }) => ['Secret', 'Service'].includes(manifest.kind))).toEqual([]);
  });

  it('builds the objects that are created once', async () => {
    const key = { nodekey: '0'.repeat(63).concat('1'), ...fixedIdentity('golden') };
    const list = [
      nodeKeySecret({ ...scope, node: 'alpha-validator' }, key),
      caSecret(scope, { certificatePem: fakePem('alpha'), keyPem: 'PRIVATE' }),
      genesisConfigMap(scope, { 'genesis.json': '{}', configHash: 'ab' }),
    ];
    await expect(list.map((manifest) => stringify(manifest)).join('---\n')).toMatchFileSnapshot(
      '../../../../test/golden/consortium/created-once.yaml',
    );
  });
});

describe('children', () => {
  it("stay the same in an organization's namespace when Tessera gets a separate namespace", () => {
    const own = (observation: Observation) =>
      yaml(childrenFor(observation).filter(({ manifest }) => manifest.metadata.namespace !== 'demo-alpha-tessera'));
    expect(own(observe(segmented))).toBe(own(observe()));
  });

  it('sets no owner, so deleting a Consortium does not garbage-collect its children', () => {
    const owners = childrenFor(observe()).map(({ manifest }) => manifest.metadata.ownerReferences);
    expect(new Set(owners)).toEqual(new Set([undefined]));
  });

  it('builds identical children for the same observation', () => {
    expect(yaml(childrenFor(observe()))).toBe(yaml(childrenFor(observe())));
  });

  it('include no Secret', () => {
    expect(childrenFor(observe()).map(({ manifest }) => manifest.kind)).not.toContain('Secret');
  });

  it('omit the CA bundle or the directory while a CA, node key or address is unknown', () => {
    const names = (observation: Observation) => childrenFor(observation).map(({ manifest }) => manifest.metadata.name);
    expect(names(observe())).toContain('members-ca');
    expect(names(withOrganization(observe(), 'delta', { ca: { kind: 'absent' } }))).not.toContain('members-ca');
    expect(names(observe())).toContain('demo-members');
    expect(names(withNode(observe(), 'delta-validator', { key: { kind: 'absent' } }))).not.toContain('demo-members');
    expect(names(withNode(observe(), 'delta-validator', { clusterIP: undefined }))).not.toContain('demo-members');
  });

  it('skip a blocked namespace', () => {
    const base = observe();
    const blocked: Observation = { ...base, organizations: base.organizations.slice(1), nodes: base.nodes.slice(1) };
    expect(childrenFor(blocked).some(({ manifest }) => manifest.metadata.namespace === 'demo-alpha')).toBe(false);
  });
});

describe('the CA bundle', () => {
  it('contains each certificate once', () => {
    expect(bundle([fakePem('a'), fakePem('b') + fakePem('a'), ''])).toBe(fakePem('a') + fakePem('b'));
  });

  it('includes the CAs of remote organizations, sorted by organization name', () => {
    const spec = {
      organizations: [{ name: 'zulu' }, { name: 'alpha', hosted: false, remote: { caBundle: fakePem('elsewhere') } }],
      validators: [{ organization: 'zulu', node: 'zulu-validator' }],
    };
    const configMap = childrenFor(observe(consortium(spec))).find(
      ({ manifest }) => manifest.metadata.name === 'members-ca',
    );
    expect(configMap?.manifest).toMatchObject({ data: { 'ca.crt': fakePem('elsewhere') + fakePem('zulu') } });
  });
});

describe('the member directory', () => {
  it('lists a non-validator once its key and address are known', () => {
    const base = observe();
    const member = {
      organization: 'alpha',
      namespace: 'demo-alpha',
      name: 'alpha-member',
      declared: false,
      volume: false,
      quorumNode: quorumNode(false, 'Member'),
    };
    const identity = fixedIdentity('alpha-member');
    const pending: Observation = { ...base, nodes: [...base.nodes, { ...member, key: { kind: 'absent' } }] };
    expect(members(pending).organizations[0]!.nodes.map((node) => node.name)).toEqual(['alpha-validator']);
    const known: Observation = {
      ...base,
      nodes: [...base.nodes, { ...member, key: { kind: 'present', value: identity }, clusterIP: 'fd00::9' }],
    };
    expect(members(known).organizations[0]!.nodes[0]).toEqual({
      name: 'alpha-member',
      namespace: 'demo-alpha',
      role: 'Member',
      publicKey: identity.publicKey,
      address: identity.address,
      enode: `enode://${identity.publicKey}@[fd00::9]:30303?discport=0`,
      validator: false,
    });
  });

  it('lists each Tessera with its URL, and its keys once known', () => {
    const tessera = (publicKeys?: string[], type = 'None', externalUrl?: string) =>
      ({
        metadata: { name: 'alpha-tessera', namespace: 'demo-alpha' },
        spec: { exposure: { type } },
        status: { publicKeys, url: externalUrl },
      }) as unknown as TesseraNode;
    const url = 'https://alpha-tessera.demo-alpha.svc.cluster.local:9000/';
    const at = (node: TesseraNode) =>
      members(withOrganization(observe(), 'alpha', { tesseraNodes: [node] })).organizations[0]!.tesseras;
    expect(at(tessera())).toEqual([{ name: 'alpha-tessera', namespace: 'demo-alpha', url }]);
    expect(at(tessera(['b', 'a']))).toMatchObject([{ url, keys: ['a', 'b'] }]);
    // An exposed Tessera is listed only under its external URL, once that is known.
    expect(at(tessera([], 'LoadBalancer'))).toEqual([]);
    expect(at(tessera([], 'LoadBalancer', 'https://203.0.113.9:9000/'))).toMatchObject([
      { url: 'https://203.0.113.9:9000/' },
    ]);
  });

  it('lists the nodes and Tesseras of remote organizations, each node once', () => {
    const [validator, other] = [fixedIdentity('v'), fixedIdentity('o')];
    const enodes = [
      `enode://${validator.publicKey}@198.51.100.1:30303`,
      `enode://${other.publicKey}@198.51.100.2:30303`,
    ];
    const directory = members(
      observe(
        consortium({
          organizations: [
            { name: 'alpha' },
            {
              name: 'echo',
              hosted: false,
              jurisdictions: ['eu'],
              remote: { enodes, tesseraUrls: ['https://tm.echo.example:9000'], cidrs: ['198.51.100.0/24'] },
            },
          ],
          validators: [
            { organization: 'alpha', node: 'alpha-validator' },
            { organization: 'echo', address: validator.address, enode: enodes[0] },
          ],
        }),
      ),
    );
    expect(directory.organizations[1]).toMatchObject({
      name: 'echo',
      hosted: false,
      jurisdictions: ['eu'],
      cidrs: ['198.51.100.0/24'],
      tesseras: [{ name: 'tm.echo.example', url: 'https://tm.echo.example:9000/' }],
    });
    const nodes = directory.organizations[1]!.nodes.map(({ address, validator: votes, role }) => ({
      address,
      votes,
      role,
    }));
    expect(nodes).toHaveLength(2);
    expect(nodes).toContainEqual({ address: validator.address, votes: true, role: 'Validator' });
    expect(nodes).toContainEqual({ address: other.address, votes: false, role: 'Member' });
  });
});
