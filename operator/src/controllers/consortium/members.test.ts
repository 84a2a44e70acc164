import { describe, expect, it } from 'vitest';
import { consortium, fixedIdentity, observe } from '../../../test/consortium/testing.ts';
import { observe as observeNode } from '../../../test/quorum-node/testing.ts';
import { allNodes, type MemberDirectory } from '../../domain/directory/directory.ts';
import { accessOf } from '../quorum-node/plan.ts';
import { memberDirectory } from './members.ts';

const { address, publicKey } = fixedIdentity('echo');
const enode = `enode://${publicKey}@198.51.100.1:30303`;
const here = ['alpha', 'bravo', 'charlie', 'delta'].map((name) => ({ organization: name, node: `${name}-validator` }));

/** The directory while echo runs a validator elsewhere, or did. */
function directory(
  echo: { declared?: boolean; enodes?: string[]; member?: boolean; tesseraUrl?: string },
  stored?: MemberDirectory,
  set?: readonly string[],
): MemberDirectory {
  const { declared = false, enodes = [], member = true, tesseraUrl = 'https://tm.echo.example:9000' } = echo;
  const remote = { enodes, cidrs: ['198.51.100.0/24'], tesseraUrls: [tesseraUrl] };
  const spec = {
    validators: [...here, ...(declared ? [{ organization: 'echo', address, enode }] : [])],
    organizations: [
      ...here.map(({ organization: name }) => ({ name })),
      ...(member ? [{ name: 'echo', hosted: false, remote }] : []),
    ],
  };
  return memberDirectory(observe(consortium(spec), { stored, votes: set && { set } }))!;
}
const entry = (of: MemberDirectory) => allNodes(of).find((node) => node.publicKey === publicKey);
const declared = directory({ declared: true });
const without = here.map(({ node }) => fixedIdentity(node).address);

describe('a validator that is declared no longer', () => {
  it('keeps its entry while it has a seat, or nobody knows, and loses it then', () => {
    expect(entry(directory({}, declared))).toMatchObject({ enode, validator: false, leaving: true });
    const still = directory({}, declared, [...without, address]);
    expect(entry(still)).toMatchObject({ leaving: true });
    expect(entry(directory({}, still, without))).toBeUndefined();
  });

  it('that stays a member is an ordinary one once it is out', () => {
    expect(entry(directory({ enodes: [enode] }, declared))?.leaving).toBe(true);
    expect(entry(directory({ enodes: [enode] }, declared, without))).toEqual(entry(directory({ enodes: [enode] })));
  });

  it('is a validator as before when it is declared again', () => {
    expect(directory({ declared: true }, directory({}, declared))).toEqual(declared);
  });

  it('can be reached although its organization is gone, which brings nothing else along', () => {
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
])('a transaction manager elsewhere that is declared as %s is %s, as Tessera writes it', (tesseraUrl, url) => {
  const { organizations } = directory({ tesseraUrl });
  expect(organizations.find(({ name }) => name === 'echo')?.tesseras).toMatchObject([{ url }]);
});

it('one that is no URL, stored before the schema refused it, stops no other', () => {
  const good = 'https://tm.echo.example:9000/';
  const remote = { cidrs: [], enodes: [], tesseraUrls: [good] };
  const of = consortium({
    organizations: [...here.map(({ organization: name }) => ({ name })), { name: 'echo', hosted: false, remote }],
  });
  of.spec.organizations.at(-1)!.remote!.tesseraUrls.unshift('https://<host>:9000/', 'https://tm.echo.example:90800/');
  const { organizations } = memberDirectory(observe(of))!;
  expect(organizations.find(({ name }) => name === 'echo')?.tesseras).toEqual([{ name: 'tm.echo.example', url: good }]);
});
