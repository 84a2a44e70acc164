import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { enodeUrl, nodeIdentity } from '@quorum-operator/common/ethereum/node-key.ts';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { GENESIS, NODES, nodeInfo, type StandInOptions, standInNode } from '../../test/import/stand-in-node.ts';
import { codes, planReport, readManifests } from '../../test/import/testing.ts';

const member = NODES[4]!;
const OTHERS = Array.from({ length: 140 }, (_, index) => {
  const identity = nodeIdentity((index + 1).toString(16).padStart(64, '0'));
  return { ...identity, enode: enodeUrl(identity.publicKey, `203.0.113.${index + 1}`) };
});
const [bridge, offline] = [OTHERS[0]!, OTHERS[1]!];

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'import-plan-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

function file(name: string, content: unknown): string {
  writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
  return join(folder, name);
}

async function plan(answers: StandInOptions['answers'] = {}, ...args: string[]) {
  const out = join(folder, 'out');
  const report = await planReport('--rpc', (await standInNode({ answers })).url, '--out', out, ...args);
  const files = report.files.map((name) => readManifests(out, name));
  const { consortium, node } = files.at(-1) ?? {};
  const enodes = consortium?.organizations.flatMap(({ remote }) => remote?.enodes ?? []);
  return { ...report, blocked: codes(report.blockers), files, consortium, node, enodes };
}

describe('bans', () => {
  const permitted = () => ['--static-nodes', file('permissioned-nodes.json', [member.enode, offline.enode])];

  test('asks for disallowed-nodes.json before it admits a node that is not connected', async () => {
    expect((await plan({}, ...permitted())).blocked).toEqual(['disallowed-nodes']);
    expect((await plan({}, ...permitted(), '--disallowed-nodes', 'none')).enodes).toContain(offline.enode);
  });

  test('reads the file beside permissioned-nodes.json, and lists no banned node as a member', async () => {
    file('disallowed-nodes.json', [`enode://${offline.publicKey.toUpperCase()}@other.example:1`]);
    const { enodes, consortium } = await plan({}, ...permitted());
    expect([enodes, consortium?.disallowedNodes]).toEqual([[member.enode], [`enode://${offline.publicKey}`]]);
  });

  test('does not move a banned validator, and keeps it in the validator set', async () => {
    const ban = ['--disallowed-nodes', file('bans', [NODES[3]!.enode])];
    expect((await plan({}, ...ban)).blocked).toEqual(['node-banned']);
    expect((await plan({}, ...ban, '--stay', NODES[3]!.address)).consortium?.validators).toHaveLength(4);
  });

  test.each(['[]', 'null'])('reads the file %j as no bans', async (text) => {
    expect((await plan({}, ...permitted(), '--disallowed-nodes', file('bans', text))).blocked).toEqual([]);
  });

  test.each(['--disallowed-nodes', '--permission-config'])(
    'refuses another file as %s without quoting it',
    async (option) => {
      for (const content of ['', 's3cret', ['s3cret'], { accounts: 's3cret' }]) {
        const failure = await plan({}, option, file('wrong', content)).catch(String);
        expect(failure).toContain(option);
        expect(failure).not.toContain('s3cret');
      }
    },
  );
});

test.each<[string, StandInOptions['answers'], string | undefined, string[]]>([
  ['a node lists permitted nodes', { quorumPermission_nodeList: [{}] }, undefined, ['permission-config']],
  ['the chain has unknown contracts', { eth_getLogs: [{ address: member.address }] }, undefined, ['permission-config']],
  ['logs are unreadable', { eth_getLogs: undefined }, undefined, ['permission-config']],
  ['logs are unreadable with --permissioned', { eth_getLogs: undefined }, 'geth --permissioned', ['permission-config']],
  ['logs are unreadable without --permissioned', { eth_getLogs: undefined }, 'geth --mine', []],
])('asks for permission-config.json as needed when %s', async (_, answers, command, expected) => {
  const { blocked } = await plan(answers, ...(command ? ['--command-line', file('command', command)] : []));
  expect(blocked).toEqual(expected);
});

describe("a member of somebody else's network", () => {
  const BEHIND_BRIDGE: StandInOptions['answers'] = {
    admin_nodeInfo: nodeInfo(GENESIS.config, member.enode),
    admin_peers: [{ enode: bridge.enode, network: { inbound: false, remoteAddress: '203.0.113.1:30303' } }],
  };

  test('lists its bridge, and neither validators nor the nodes that it only permits', async () => {
    const everyone = file(
      'permissioned-nodes.json',
      [...NODES, ...OTHERS].map(({ enode }) => enode),
    );
    for (const more of [[], ['--static-nodes', everyone]]) {
      const { consortium, node, enodes } = await plan(BEHIND_BRIDGE, '--move', member.address, ...more);
      expect([consortium?.validators, node?.role, enodes]).toEqual([[], 'Member', [bridge.enode]]);
    }
  });

  test('suggests --move when the validators would move by default', async () => {
    const { blockers } = await plan(BEHIND_BRIDGE);
    expect(blockers[0]).toEqual({
      code: 'enode-unknown',
      message: expect.stringContaining(`--move ${member.address}`),
    });
  });

  test('blocks the move when the member could dial nobody', async () => {
    expect((await plan({ ...BEHIND_BRIDGE, admin_peers: [] }, '--move', member.address)).blocked).toEqual(['no-peers']);
    const ban = ['--disallowed-nodes', file('bans', [bridge.enode])];
    expect((await plan(BEHIND_BRIDGE, '--move', member.address, ...ban)).blocked).toEqual(['no-peers']);
  });
});

test.each([64, 65, 140])('lists %i more peers within the limits of the API', async (count) => {
  const peers = OTHERS.slice(0, count).map(({ enode }) => enode);
  const { enodes } = await plan({}, '--static-nodes', file('static-nodes.json', peers), '--cidr', '192.0.2.0/24');
  expect(enodes?.toSorted()).toEqual([...peers, member.enode].sort());
});

test('names contract extension as lost for a node with Tessera', async () => {
  const answers = { eth_getQuorumPayload: new Error('Invalid digest hex') };
  expect(codes((await plan(answers, '--tessera', `${NODES[0]!.address}=none`)).warnings)).toContain(
    'contract-extension',
  );
});
