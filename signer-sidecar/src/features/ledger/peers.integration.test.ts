import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { metricOf, silent } from '../../../test/ledger/ledger-fixture.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { EmbeddedStore } from '../../adapters/store/embedded.ts';
import { Members } from './members.ts';
import { PeerWatcher } from './peers.ts';
import { LedgerStore } from './store.ts';

const folder = mkdtempSync(join(tmpdir(), 'ledger-peers-'));
const key = (name: string) => Buffer.from(name.padEnd(64, '.')).toString('hex');
const enode = (name: string) => `enode://${key(name)}@10.0.0.1:30303`;
let store: EmbeddedStore;
let members: Members;

beforeAll(async () => {
  store = new EmbeddedStore('memory://', silent);
  await store.whenReady();
  const directory = ['alpha-member', 'bravo-member', 'charlie-member'].map((node, index) => ({
    id: key(node),
    address: `0x${String(index).repeat(40)}`,
    node,
    organization: node.split('-')[0],
    role: 'Member',
    validator: false,
  }));
  writeFileSync(join(folder, 'members.json'), JSON.stringify({ members: directory }));
  members = new Members(join(folder, 'members.json'), silent);
});

beforeEach(async () => {
  await store.query('DELETE FROM ledger_events');
});

afterAll(async () => {
  members.close();
  await store.close();
  rmSync(folder, { recursive: true });
});

/** Undefined peers simulate a node that does not respond. */
function watch(start: string[] | undefined, ready = true) {
  const state = { peers: start, ready, now: Date.parse('2026-01-01T00:00:00Z') };
  const lines: Record<string, unknown>[] = [];
  const registry = new Registry();
  const tables = new LedgerStore(store);
  tables.ready = () => state.ready;
  const chain = {
    call: async (method: string) => {
      if (state.peers === undefined) throw new Error('the node does not answer');
      if (method === 'admin_nodeInfo') return { enode: enode('alpha-member') };
      return state.peers.map((name) => ({
        enode: enode(name),
        name: 'Geth/v1',
        network: { remoteAddress: '10.0.0.1:30303', inbound: true },
      }));
    },
  } as unknown as ChainClient;
  const watcher = new PeerWatcher({
    chain,
    members,
    registry,
    log: silent,
    store: tables,
    context: { consortium: 'demo', organization: 'alpha', node: 'alpha-member', memberOf: () => undefined },
    output: { write: async (texts) => void lines.push(...texts.map((text) => JSON.parse(text))) },
    now: () => (state.now += 1_000),
  });
  const takeEvents = () => lines.splice(0).map(({ event, member }) => [event, member]);
  return { state, watcher, lines, told: takeEvents, metric: (name: string, of = {}) => metricOf(registry, name, of) };
}
const rows = () =>
  store.query<{ event: string; member: string | null }>('SELECT event, member FROM ledger_events ORDER BY time, id');

test('reports each connect and disconnect once, with key, address and member, and counts unknown peers', async () => {
  const { state, watcher, lines, told: takeEvents, metric } = watch(['bravo-member']);
  await watcher.poll();
  expect(lines[0]).toMatchObject({
    event: 'peer_connected',
    subject: key('bravo-member'),
    member: 'bravo-member',
    organizationOf: 'bravo',
    address: '10.0.0.1:30303',
    direction: 'inbound',
  });
  takeEvents();
  await watcher.poll();
  expect(takeEvents().filter(([event]) => event !== 'peer_present')).toEqual([]);
  state.peers = ['stranger'];
  await watcher.poll();
  expect(takeEvents()).toEqual([
    ['peer_connected', undefined],
    ['peer_lost', 'bravo-member'],
  ]);
  expect(await metric('quorum_node_unknown_peers')).toBe(1);
  expect(await metric('quorum_node_peers')).toBe(1);
  expect(await metric('quorum_node_peer_connected', { peer: 'bravo-member', peer_organization: 'bravo' })).toBe(0);
  expect(await metric('quorum_node_peer_connected', { peer: 'alpha-member' })).toBeUndefined(); // The node itself.
  expect((await rows()).map(({ event }) => event)).toEqual(['peer_connected', 'peer_connected', 'peer_lost']);
});

test('reports no lost peers while the node does not respond', async () => {
  const { state, watcher, told: takeEvents, metric } = watch(['bravo-member', 'charlie-member']);
  await watcher.poll();
  takeEvents();
  state.peers = undefined;
  await expect(watcher.poll()).rejects.toThrow('does not answer');
  expect(takeEvents()).toEqual([]);
  expect(await metric('quorum_node_peers')).toBe(2);
  state.now += 30_000;
  expect(await metric('quorum_node_peers')).toBeUndefined(); // Stale values are not exported.
  expect(await metric('quorum_node_peer_connected', { peer: 'bravo-member' })).toBeUndefined();
  state.peers = ['bravo-member'];
  await watcher.poll();
  expect(takeEvents()).toEqual([['peer_lost', 'charlie-member']]);
  expect(await metric('quorum_node_peers')).toBe(1);
});

test('reports only the peers that changed during a restart', async () => {
  await watch(['bravo-member', 'charlie-member']).watcher.poll();
  const { watcher, told: takeEvents } = watch(['charlie-member']);
  await watcher.poll();
  expect(takeEvents().filter(([event]) => event !== 'peer_present')).toEqual([['peer_lost', 'bravo-member']]);
});

test('buffers events during a database outage and stores them once', async () => {
  const { state, watcher } = watch(['bravo-member'], false);
  await watcher.poll();
  for (let flap = 0; flap < 3; flap += 1) {
    state.peers = [];
    await watcher.poll();
    state.peers = ['bravo-member'];
    await watcher.poll();
  }
  expect(await rows()).toEqual([]);
  state.ready = true;
  await watcher.poll();
  await watcher.poll();
  const events = (await rows()).map(({ event }) => event);
  expect(events.filter((event) => event === 'peer_connected')).toHaveLength(4);
  expect(events.filter((event) => event === 'peer_lost')).toHaveLength(3);
});

test('repeats connected peers daily, so that retention does not drop them', async () => {
  const { state, watcher, told: takeEvents } = watch(['bravo-member']);
  await watcher.poll();
  takeEvents();
  state.now += 86_400_000;
  await watcher.poll();
  expect(takeEvents()).toEqual([['peer_present', 'bravo-member']]);
});
