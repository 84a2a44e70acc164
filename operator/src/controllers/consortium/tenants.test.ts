import { expect, it } from 'vitest';
import { consortium, observe, organizations, withOrganization } from '../../../test/consortium/testing.ts';
import { decide } from './decide.ts';
import { memberDirectory } from './members.ts';
import type { Observation } from './observation.ts';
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

it('lists a tenant that gets a Tessera, keeps it without one, and then waits for its namespace', () => {
  const tessera = { metadata: { name: 'box', namespace: 'demo-echo' }, spec: {} };
  const stored = memberDirectory(withOrganization(running, 'echo', { tesseraNodes: [tessera as never] }));
  expect(listed({ ...running, stored })).toEqual([...organizations, 'echo']);
  expect(listed({ ...blocked('echo'), stored })).toBeUndefined();
});
