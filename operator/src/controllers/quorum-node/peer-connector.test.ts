import { pino } from 'pino';
import { expect, it } from 'vitest';
import { identities, NOW, observeServing } from '../../../test/quorum-node/testing.ts';
import type { MemberDirectory } from '../../domain/directory/directory.ts';
import { PeerConnector } from './peer-connector.ts';

const target = { address: '192.0.2.1', servername: 'a', caBundle: '' };
const log = pino({ level: 'silent' });

it('dials a missing peer, and first removes a moved peer because geth keeps its old address', async () => {
  const calls: string[] = [];
  let now = NOW.getTime();
  const gateways = {
    consensus: async (_: unknown, method: string, [enode]: readonly unknown[] = []) => {
      calls.push(`${method} ${String(enode).replace(/^.*@/, '')}`);
      return true;
    },
  };
  const connector = new PeerConnector(gateways, () => new Date(now));
  const observeWith = (host: string) => {
    const observation = observeServing({}, { peerIds: [identities.charlie.publicKey, identities.delta.publicKey] });
    const text = JSON.stringify(observation.directory).replace(
      new RegExp(`(enode://${identities.bravo.publicKey}@)[^:]+`),
      `$1${host}`,
    );
    return { ...observation, directory: JSON.parse(text) as MemberDirectory };
  };
  const connect = async (host: string, seconds: number) => {
    calls.length = 0;
    now += seconds * 1000;
    await connector.connectMissing('demo/alpha', observeWith(host), target, log);
    return calls.map((call) => call.replace(/:.*$/, ''));
  };
  expect(await connect('10.0.0.1', 0)).toEqual(['admin_removePeer 10.0.0.1', 'admin_addPeer 10.0.0.1']);
  expect(await connect('10.0.0.1', 5), 'rate-limited').toEqual([]);
  expect(await connect('10.0.0.1', 15)).toEqual(['admin_addPeer 10.0.0.1']);
  expect(await connect('10.0.0.2', 15)).toEqual(['admin_removePeer 10.0.0.2', 'admin_addPeer 10.0.0.2']);
});
