import { pino } from 'pino';
import { expect, it } from 'vitest';
import { identities, NOW, observeServing } from '../../../test/quorum-node/testing.ts';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import { PeerConnector } from './peer-connector.ts';

const target = { address: '192.0.2.1', servername: 'a', caBundle: '' };
const log = pino({ level: 'silent' });

/** Returns a function that reconciles after some seconds, with bravo at `host`, and returns the calls to geth. */
function setUp() {
  const calls: string[] = [];
  let now = NOW.getTime();
  const gateways = {
    consensus: async (_: unknown, method: string, [enode]: readonly unknown[] = []) => {
      calls.push(`${method} ${String(enode).replace(/^.*@/, '')}`);
      return true;
    },
  };
  const connector = new PeerConnector(gateways, () => new Date(now));
  const observeWith = (host: string, connected: boolean) => {
    const peers = [identities.charlie, identities.delta, ...(connected ? [identities.bravo] : [])];
    const observation = observeServing({}, { peerIds: peers.map(({ publicKey }) => publicKey) });
    const text = JSON.stringify(observation.directory).replace(
      new RegExp(`(enode://${identities.bravo.publicKey}@)[^:]+`),
      `$1${host}`,
    );
    return {
      ...observation,
      gateway: { ...observation.gateway, at: new Date(now) },
      directory: JSON.parse(text) as MemberDirectory,
    };
  };
  return async (host: string, seconds: number, connected = false) => {
    calls.length = 0;
    now += seconds * 1000;
    await connector.connectMissing('demo/alpha', observeWith(host, connected), target, log);
    return calls.map((call) => call.replace(/:.*$/, ''));
  };
}

it('dials a missing peer without removing it, because it may have connected since the reading', async () => {
  const connect = setUp();
  expect(await connect('10.0.0.1', 0)).toEqual(['admin_addPeer 10.0.0.1']);
  expect(await connect('10.0.0.1', 5), 'rate-limited').toEqual([]);
  expect(await connect('10.0.0.1', 15)).toEqual(['admin_addPeer 10.0.0.1']);
  expect(await connect('10.0.0.1', 15, true)).toEqual([]);
  expect(await connect('10.0.0.1', 600)).toEqual(['admin_addPeer 10.0.0.1']);
});

it('removes a moved peer once, because geth keeps its old address', async () => {
  const connect = setUp();
  await connect('10.0.0.1', 0, true);
  expect(await connect('10.0.0.2', 15, true)).toEqual([]);
  expect(await connect('10.0.0.2', 15)).toEqual(['admin_removePeer 10.0.0.2', 'admin_addPeer 10.0.0.2']);
  expect(await connect('10.0.0.2', 60)).toEqual(['admin_addPeer 10.0.0.2']);
});

it('removes a peer once when it has been missing for a minute, because it may have moved before', async () => {
  const connect = setUp();
  await connect('10.0.0.1', 0);
  expect(await connect('10.0.0.1', 60)).toEqual(['admin_removePeer 10.0.0.1', 'admin_addPeer 10.0.0.1']);
  expect(await connect('10.0.0.1', 60)).toEqual(['admin_addPeer 10.0.0.1']);
});
