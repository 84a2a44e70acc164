import { expect, it } from 'vitest';
import { consortium, fakePem, observe, organizations, withOrganization } from '../../../test/consortium/testing.ts';
import { shortFingerprint } from '../../domain/pki/inspect.ts';
import { membersCa, membersCaConfigMap } from './build/ca-config-map.ts';
import { decide } from './decide.ts';
import { memberDirectory } from './members.ts';
import type { Observation } from './observation.ts';
import { withoutSharedCas } from './tenants/shared-cas.ts';
import { memberBundles } from './trust.ts';

const spec = { organizations: [...organizations, 'echo', 'foxtrot'].map((name) => ({ name })) };
const running = observe(consortium(spec), { stored: memberDirectory(observe()) });

const blocked = (name: string): Observation => ({
  ...running,
  organizations: running.organizations.filter((one) => one.name !== name),
  nodes: running.nodes.filter(({ organization }) => organization !== name),
});

/** The organizations in the directory, which must be those in `members-ca`. */
function listed(observation: Observation): string[] | undefined {
  const names = memberDirectory(observation)?.organizations.map(({ name }) => name);
  expect([...(memberBundles(observation)?.keys() ?? [])]).toEqual(names ?? []);
  return names;
}

it.each([
  ['is ready', running],
  ['has no CA yet', withOrganization(running, 'echo', { ca: { kind: 'absent' } })],
  ['has an invalid CA', withOrganization(running, 'echo', { ca: { kind: 'invalid', message: 'damaged' } })],
  ['has a blocked namespace', blocked('echo')],
])('leaves out a tenant that %s, and prepares the next one', (_, observation) => {
  expect(listed(observation)).toEqual(organizations);
  expect(decide(observation).steps).toContainEqual({
    kind: 'genesis',
    organization: 'foxtrot',
    namespace: 'demo-foxtrot',
  });
});

it("never replaces a tenant's lost CA, and creates the next tenant's", () => {
  const status = { organizations: [{ name: 'echo', caNotAfter: '2036-03-01T00:00:00Z' }] };
  const lost = withOrganization({ ...running, consortium: consortium(spec, status) }, 'echo', {
    ca: { kind: 'absent' },
  });
  const { findings, steps } = decide(withOrganization(lost, 'foxtrot', { ca: { kind: 'absent' } }));
  expect(findings.map(({ reason }) => reason)).toEqual(['KeyLost']);
  expect(steps.filter(({ kind }) => kind === 'authority')).toMatchObject([{ organization: 'foxtrot' }]);
});

it('lists a tenant that gets a Tessera, keeps it without one, and waits for its namespace while it has one', () => {
  const tessera = { metadata: { name: 'box', namespace: 'demo-echo' }, spec: {} };
  const stored = memberDirectory(withOrganization(running, 'echo', { tesseraNodes: [tessera as never] }));
  expect(listed({ ...running, stored })).toEqual([...organizations, 'echo']);
  expect(listed({ ...blocked('echo'), stored })).toBeUndefined();
});

it.each([
  ['its namespace is blocked', blocked('echo')],
  ['its CA is lost', withOrganization(running, 'echo', { ca: { kind: 'absent' } })],
])("keeps a listed tenant's entry and CA when %s, and prepares the next one", (_, broken) => {
  const { organizations: before, ...rest } = running.stored!;
  const echo = {
    name: 'echo',
    hosted: true,
    namespace: 'demo-echo',
    jurisdictions: [],
    nodes: [],
    tesseras: [],
    cidrs: [],
  };
  const stored = { ...rest, organizations: [...before, echo] };
  const bundles = memberBundles({ ...running, stored })!;
  const storedMembersCa = membersCaConfigMap(
    { consortium: 'demo', organization: 'alpha', namespace: 'demo-alpha' },
    membersCa(bundles),
  );
  const status = { organizations: [{ name: 'echo', caNotAfter: '2036-03-01T00:00:00Z' }] };
  const observation = { ...broken, consortium: consortium(spec, status), stored, storedMembersCa };
  expect(memberDirectory(observation)).toEqual(stored);
  expect(memberBundles(observation)).toEqual(bundles);
  expect(decide(observation).steps).toContainEqual(
    expect.objectContaining({ kind: 'genesis', organization: 'foxtrot' }),
  );
});

it.each([
  ['a declared tenant', true, []],
  ['an organization without nodes', undefined, ['GenesisConflict']],
])(
  "reports another network's genesis at %s, believes none of its records, and prepares the next one",
  (_, tenant, reasons) => {
    const { genesis } = decide(running);
    if (genesis.kind !== 'known') throw new Error(genesis.finding.message);
    const entries = [{ name: 'echo', tenant }, ...spec.organizations.filter(({ name }) => name !== 'echo')];
    const text = genesis.text.replace('83210', '1');
    const foreign = { genesis: text, genesisValidators: { 'alpha/forged': '0x00' } };
    for (const status of [undefined, { genesis: { sha256: genesis.sha256, configHash: '', chainId: 83210 } }]) {
      const base = observe(consortium({ organizations: entries }, status), { stored: running.stored });
      const decision = decide(
        withOrganization(withOrganization(base, 'alpha', { genesis: genesis.text }), 'echo', foreign),
      );
      expect(decision.genesis).toMatchObject({ sha256: genesis.sha256, namedValidators: genesis.namedValidators });
      expect(decision.findings.map(({ reason }) => reason)).toEqual(reasons);
      expect(decision.tenantFindings).toMatchObject([{ organization: 'echo', reason: 'GenesisConflict' }]);
      expect(decision.steps).toContainEqual(expect.objectContaining({ kind: 'genesis', organization: 'foxtrot' }));
    }
  },
);

it.each([
  ["a validator's organization", 'alpha', undefined, ['echo']],
  ['a tenant that had it first', 'foxtrot', 'foxtrot', ['echo']],
  ['a tenant that got it at the same time', 'foxtrot', undefined, ['echo', 'foxtrot']],
])('refuses only tenants if one presents the cert-manager CA of %s', (_, owner, recorded, refused) => {
  const issuerRef = { name: 'organization', kind: 'Issuer' };
  const status = { organizations: recorded ? [{ name: recorded, cas: shortFingerprint(fakePem(recorded)) }] : [] };
  const base = observe(consortium({ ...spec, environment: 'Production', issuerRef }, status), {
    stored: running.stored,
  });
  const managed = base.organizations.map((one) => {
    const bundle = fakePem(one.name) + (one.name === 'echo' ? fakePem(owner) : '');
    return { ...one, managed: { issuer: base.consortium.spec.issuerRef!, bundle } };
  });
  const observation = withoutSharedCas({ ...base, organizations: managed });
  const { tenantFindings, halted } = decide(observation);
  expect(tenantFindings).toMatchObject(refused.map((organization) => ({ organization, reason: 'AuthorityShared' })));
  expect(halted).toBe(false);
  expect(listed(observation)).toEqual(organizations);
});
