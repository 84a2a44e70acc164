import type { Namespace } from '@quorum-operator/common/kube/manifests.ts';
import { describe, expect, it } from 'vitest';
import { consortium } from '../../../test/consortium/testing.ts';
import { decideClaims } from './claims.ts';

function namespace(name: string, labels: Record<string, string>, deletionTimestamp?: string): [string, Namespace] {
  return [
    name,
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, labels, ...(deletionTimestamp ? { deletionTimestamp } : {}) },
    },
  ];
}

const ownerLabels = (organization: string, name = 'demo') => ({
  'quorum-operator.io/consortium': name,
  'quorum-operator.io/organization': organization,
});

function named(name: string, creationTimestamp: string, spec: object = {}) {
  const base = consortium(spec);
  return { ...base, metadata: { ...base.metadata, name, creationTimestamp } };
}

describe('a namespace', () => {
  it('creates a missing namespace under its default or declared name', () => {
    const of = consortium({
      organizations: [
        { name: 'alpha', namespace: 'bank-a' },
        { name: 'bravo' },
        { name: 'charlie' },
        { name: 'delta' },
      ],
    });
    expect(decideClaims(of, [of], new Map()).map((claim) => [claim.namespace, claim.state])).toEqual([
      ['bank-a', 'create'],
      ['demo-bravo', 'create'],
      ['demo-charlie', 'create'],
      ['demo-delta', 'create'],
    ]);
  });

  it('stays with its organization when a new entry names it too', () => {
    const of = consortium({
      organizations: [...consortium().spec.organizations, { name: 'echo', namespace: 'demo-alpha' }],
    });
    const claims = decideClaims(of, [of], new Map([namespace('demo-alpha', ownerLabels('alpha'))]));
    expect([claims[0]!.state, claims.at(-1)!.finding?.reason]).toEqual(['ours', 'NamespaceConflict']);
  });

  it('claims no namespace for a remote organization', () => {
    const of = consortium({
      organizations: [
        { name: 'alpha' },
        { name: 'bravo' },
        { name: 'charlie' },
        { name: 'delta', hosted: false, remote: {} },
      ],
      validators: [{ organization: 'alpha', node: 'a' }],
    });
    expect(decideClaims(of, [], new Map()).map((claim) => claim.organization.name)).toEqual([
      'alpha',
      'bravo',
      'charlie',
    ]);
  });

  it.each([
    ['is adopted when it has both ownership labels', ownerLabels('alpha'), 'ours', undefined],
    [
      'is blocked when it has no labels',
      {},
      'blocked',
      /quorum-operator.io\/consortium.*quorum-operator.io\/organization.*kubectl label namespace demo-alpha/,
    ],
    [
      'is blocked when labeled for another organization',
      ownerLabels('bravo'),
      'blocked',
      /label quorum-operator.io\/organization=bravo/,
    ],
    [
      'is blocked when labeled for another Consortium',
      ownerLabels('alpha', 'other'),
      'blocked',
      /label quorum-operator.io\/consortium=other/,
    ],
  ])('%s', (_, labels, state, message) => {
    const [claim] = decideClaims(consortium(), [], new Map([namespace('demo-alpha', labels)]));
    expect(claim?.state).toBe(state);
    expect(claim?.finding?.message ?? '').toMatch(message ?? /^$/);
    expect(claim?.finding?.reason).toBe(message && 'NamespaceNotOurs');
  });

  it('waits for a terminating namespace', () => {
    const [claim] = decideClaims(
      consortium(),
      [],
      new Map([namespace('demo-alpha', ownerLabels('alpha'), '2026-01-01T00:00:00Z')]),
    );
    expect(claim).toMatchObject({ state: 'blocked', finding: { kind: 'waiting', reason: 'NamespaceTerminating' } });
  });

  it('cannot be shared by two organizations', () => {
    // A default name can collide with a declared one, which the schema cannot detect.
    const of = consortium({
      organizations: [
        { name: 'alpha' },
        { name: 'bravo', namespace: 'demo-alpha' },
        { name: 'charlie' },
        { name: 'delta' },
      ],
    });
    const claims = decideClaims(of, [of], new Map());
    expect(claims.map((claim) => claim.finding?.reason)).toEqual([
      'NamespaceConflict',
      'NamespaceConflict',
      undefined,
      undefined,
    ]);
    expect(claims[0]?.finding?.message).toMatch(/ alpha .* bravo .* demo-alpha\b/);
  });

  it('belongs to the older Consortium, with ties broken by name', () => {
    const spec = {
      organizations: [
        { name: 'alpha', namespace: 'shared' },
        { name: 'bravo' },
        { name: 'charlie' },
        { name: 'delta' },
      ],
    };
    const [older, younger, twin] = [
      named('z', '2026-01-01T00:00:00Z', spec),
      named('a', '2026-01-02T00:00:00Z', spec),
      named('b', '2026-01-02T00:00:00Z', spec),
    ];
    const all = [twin, younger, older];
    expect(decideClaims(older, all, new Map())[0]?.state).toBe('create');
    expect(decideClaims(younger, all, new Map())[0]?.finding?.message).toMatch(/organization alpha.*Consortium z\./);
    expect(decideClaims(younger, [younger, twin], new Map())[0]?.state).toBe('create');
    expect(decideClaims(twin, [younger, twin], new Map())[0]?.finding?.reason).toBe('NamespaceConflict');
  });

  it('stays with its current Consortium when an older one also claims it', () => {
    const others = [{ name: 'bravo' }, { name: 'charlie' }, { name: 'delta' }];
    // Both default to the same <consortium>-<organization> name.
    const late = named('bank', '2026-01-01T00:00:00Z', {
      organizations: [{ name: 'test-alpha' }, ...others],
      validators: [{ organization: 'bravo', node: 'b' }],
    });
    const running = named('bank-test', '2026-01-02T00:00:00Z', { organizations: [{ name: 'alpha' }, ...others] });
    const found = new Map([namespace('bank-test-alpha', ownerLabels('alpha', 'bank-test'))]);
    expect(decideClaims(running, [late, running], found)[0]).toMatchObject({ state: 'ours' });
    expect(decideClaims(late, [late, running], found)[0]?.finding?.message).toMatch(
      /organization alpha.*Consortium bank-test\./,
    );
  });
});

describe('a separate Tessera namespace', () => {
  const others = [{ name: 'charlie' }, { name: 'delta' }];
  const segmented = { name: 'alpha', transactionManagers: 'Namespace' };
  const claims = (of: ReturnType<typeof consortium>, all: ReturnType<typeof consortium>[] = [], found = new Map()) =>
    decideClaims(of, all, found).filter(({ isTesseraNamespace }) => isTesseraNamespace);

  it("claims the Tessera namespace on request, after the organizations' namespaces", () => {
    const of = consortium({ organizations: [segmented, { name: 'bravo' }, ...others] });
    expect(
      decideClaims(of, [of], new Map()).map(({ namespace: name, isTesseraNamespace }) => [name, isTesseraNamespace]),
    ).toEqual([
      ['demo-alpha', false],
      ['demo-bravo', false],
      ['demo-charlie', false],
      ['demo-delta', false],
      ['demo-alpha-tessera', true],
    ]);
  });

  it("adopts the Tessera namespace only with the organization's labels", () => {
    const of = consortium({ organizations: [segmented, { name: 'bravo' }, ...others] });
    const labeled = (labels: Record<string, string>) => new Map([namespace('demo-alpha-tessera', labels)]);
    expect(claims(of, [], labeled(ownerLabels('alpha')))[0]).toMatchObject({ state: 'ours' });
    expect(claims(of, [], labeled(ownerLabels('bravo')))[0]).toMatchObject({
      state: 'blocked',
      finding: { reason: 'NamespaceNotOurs' },
    });
  });

  it("yields to an organization's namespace of the same name, without blocking it", () => {
    const bravo = { name: 'bravo', namespace: 'demo-alpha-tessera' };
    const all = decideClaims(consortium({ organizations: [segmented, bravo, ...others] }), [], new Map());
    expect(all.map(({ state }) => state)).toEqual(['create', 'create', 'create', 'create', 'blocked']);
    expect(all.at(-1)?.finding?.message).toMatch(/demo-alpha-tessera.*organization bravo/);
  });

  it('an organization cannot claim the Tessera namespace of an older Consortium', () => {
    const older = named('z', '2026-01-01T00:00:00Z', {
      organizations: [{ ...segmented, namespace: 'bank' }, { name: 'bravo' }, ...others],
    });
    const younger = named('a', '2026-01-02T00:00:00Z', {
      organizations: [{ name: 'alpha', namespace: 'bank-tessera' }, { name: 'bravo' }, ...others],
    });
    const [claim] = decideClaims(younger, [older, younger], new Map());
    expect(claim?.finding?.message).toMatch(/organization alpha.*Consortium z\b/);
  });

  it("creates no Tessera namespace while the organization's own is blocked", () => {
    const of = consortium({ organizations: [segmented, { name: 'bravo' }, ...others] });
    expect(claims(of, [], new Map([namespace('demo-alpha', ownerLabels('bravo'))]))[0]?.state).toBe('blocked');
  });
});
