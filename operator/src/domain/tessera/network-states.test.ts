import { expect, test } from 'vitest';
import type { MemberDirectory, MemberOrganization } from '../directory/directory.ts';
import { type LocalTessera, tesseraStates, tesseraStatesFile } from './network-states.ts';

const organization = (name: string, tesseras: MemberOrganization['tesseras']): MemberOrganization => ({
  name,
  hosted: name !== 'echo',
  jurisdictions: [],
  nodes: [],
  cidrs: [],
  tesseras,
});
const directory: MemberDirectory = {
  consortium: 'demo',
  chainId: 1,
  organizations: [
    organization('alpha', [{ name: 'a', namespace: 'demo-alpha', url: 'https://a.demo-alpha.svc:9000/' }]),
    organization('bravo', [{ name: 'b', namespace: 'demo-bravo', url: 'https://b.demo-bravo.svc:9000/' }]),
    organization('delta', []),
    organization('echo', [{ name: 'tm.example', url: 'https://tm.example:9000/' }]),
  ],
};
const REMOTE = 'echo/tm.example:9000';
const local: Record<string, LocalTessera> = {
  a: { serves: true, peers: { reachable: [REMOTE], unreachable: ['bravo/b'] }, keys: ['a1'] },
  b: { serves: true, peers: { reachable: [], unreachable: ['alpha/a', REMOTE] }, keys: ['b2', 'b1'] },
};
const statesOf = (name: string, tesseras = local) => tesseraStates(directory, name, (key) => tesseras[key.name]!);

test("lists the network's Tesseras as the organization's own Tessera reaches them", () => {
  expect(statesOf('alpha')).toEqual([
    { name: 'a', organization: 'alpha', url: 'https://a.demo-alpha.svc:9101', up: true, keys: ['a1'] },
    { name: 'b', organization: 'bravo', url: 'https://b.demo-bravo.svc:9000/', up: false, keys: ['b2', 'b1'] },
    { name: 'tm.example', organization: 'echo', url: 'https://tm.example:9000/', up: true },
  ]);
});

test("leaves the others unknown while the organization's own Tessera is down", () => {
  const states = statesOf('alpha', { ...local, a: { ...local.a!, serves: false } });
  expect(states.map(({ up }) => up)).toEqual([false, undefined, undefined]);
  expect(JSON.parse(tesseraStatesFile(states)['tessera-states.json']!)).toEqual(states);
});

test("gives an organization without Tessera the view of the cluster's Tesseras, and no keys", () => {
  expect(statesOf('delta').map(({ up }) => up)).toEqual([true, true, true]);
  expect(statesOf('delta').flatMap(({ keys }) => keys ?? [])).toEqual([]);
});
