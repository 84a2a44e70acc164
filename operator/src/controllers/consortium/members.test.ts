import { describe, expect, it } from 'vitest';
import { consortium, fixedIdentity, observe } from '../../../test/consortium/testing.ts';
import { observe as observeNode } from '../../../test/quorum-node/testing.ts';
import { allNodes, type MemberDirectory } from '../../domain/directory/directory.ts';
import { accessOf } from '../quorum-node/plan.ts';
import { memberDirectory } from './members.ts';

const { address, publicKey } = fixedIdentity('echo');
const enode = `enode://${publicKey}@198.51.100.1:30303`;
const hostedValidators = ['alpha', 'bravo', 'charlie', 'delta'].map((name) => ({
  organization: name,
  node: `${name}-validator`,
}));

/** Builds the directory of a network in which remote organization echo has or had a validator. */
function directory(
  echo: { declared?: boolean; enodes?: string[]; member?: boolean; tesseraUrl?: string },
  stored?: MemberDirectory,
  set?: readonly string[],
): MemberDirectory {
  const { declared = false, enodes = [], member = true, tesseraUrl = 'https://tm.echo.example:9000' } = echo;
  const remote = { enodes, cidrs: ['198.51.100.0/24'], tesseraUrls: [tesseraUrl] };
  const spec = {
    validators: [...hostedValidators, ...(declared ? [{ organization: 'echo', address, enode }] : [])],
    organizations: [
      ...hostedValidators.map(({ organization: name }) => ({ name })),
      ...(member ? [{ name: 'echo', hosted: false, remote }] : []),
    ],
  };
  return memberDirectory(observe(consortium(spec), { stored, votes: set && { set } }))!;
}
const entry = (of: MemberDirectory) => allNodes(of).find((node) => node.publicKey === publicKey);
const declared = directory({ declared: true });
const without = hostedValidators.map(({ node }) => fixedIdentity(node).address);

describe('a validator removed from the spec', () => {
  it('keeps its entry until the chain confirms that it left the validator set', () => {
    expect(entry(directory({}, declared))).toMatchObject({ enode, validator: false, leaving: true });
    const still = directory({}, declared, [...without, address]);
    expect(entry(still)).toMatchObject({ leaving: true });
    expect(entry(directory({}, still, without))).toBeUndefined();
  });

  it('becomes an ordinary member once voted out, if it is still listed in remote.enodes', () => {
    expect(entry(directory({ enodes: [enode] }, declared))?.leaving).toBe(true);
    expect(entry(directory({ enodes: [enode] }, declared, without))).toEqual(entry(directory({ enodes: [enode] })));
  });

  it('restores a removed validator when it is redeclared', () => {
    expect(directory({ declared: true }, directory({}, declared))).toEqual(declared);
  });

  it("stays reachable after its organization is removed, without that organization's Tesseras", () => {
    const gone = directory({ member: false }, declared);
    expect(gone.organizations.find(({ name }) => name === 'echo')).toMatchObject({ nodes: [{ enode }], tesseras: [] });
    const { remote } = accessOf(observeNode({ directory: gone }));
    expect(remote).toEqual({ cidrs: ['198.51.100.0/24'], peers: [{ host: '198.51.100.1', port: 30303 }] });
    expect(accessOf(observeNode({ directory: directory({ member: false }, gone, without) })).remote.peers).toEqual([]);
  });
});

it.each([
  ['https://tm.echo.example', 'https://tm.echo.example:443/'],
  ['https://tm.echo.example/', 'https://tm.echo.example:443/'],
  ['https://tm.echo.example:443', 'https://tm.echo.example:443/'],
  ['https://tm.echo.example:9000/', 'https://tm.echo.example:9000/'],
  ['https://[2001:db8::4]', 'https://[2001:db8::4]:443/'],
  ['https://gateway.echo.example/tessera', 'https://gateway.echo.example:443/tessera'],
])('normalizes the remote Tessera URL %s to %s, as Tessera does', (tesseraUrl, url) => {
  const { organizations } = directory({ tesseraUrl });
  expect(organizations.find(({ name }) => name === 'echo')?.tesseras).toMatchObject([{ url }]);
});

it('skips invalid Tessera URLs that predate schema validation and keeps the valid ones', () => {
  const good = 'https://tm.echo.example:9000/';
  const remote = { cidrs: [], enodes: [], tesseraUrls: [good] };
  const of = consortium({
    organizations: [
      ...hostedValidators.map(({ organization: name }) => ({ name })),
      { name: 'echo', hosted: false, remote },
    ],
  });
  of.spec.organizations.at(-1)!.remote!.tesseraUrls.unshift('https://<host>:9000/', 'https://tm.echo.example:90800/');
  const { organizations } = memberDirectory(observe(of))!;
  expect(organizations.find(({ name }) => name === 'echo')?.tesseras).toEqual([{ name: 'tm.echo.example', url: good }]);
});
