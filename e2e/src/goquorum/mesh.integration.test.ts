/** Twenty GoQuorum processes with the operator's flags, which is more than geth dials by default. */
import { LocalNetwork, type LocalNode } from '@quorum-operator/tools/goquorum/local-network.ts';
import { expect, onTestFinished, test } from 'vitest';

const { GOQUORUM_BIN } = process.env;
const NODES = 20;
/** A third of geth's default `--maxpeers`. */
const DEFAULT_DIALS = 16;

interface Peer {
  readonly enode: string;
  readonly network: { readonly inbound: boolean };
}

test.skipIf(!GOQUORUM_BIN)(
  'reopens a connection between two nodes that have each dialed more than 16 peers (GOQUORUM_BIN)',
  { timeout: 900_000 },
  async () => {
    const network = await LocalNetwork.start(GOQUORUM_BIN!, { validators: 4, members: NODES - 4 });
    onTestFinished(() => network.remove(), 120_000);
    const [validator, member] = [network.nodes[0]!, network.nodes.at(-1)!];
    const peersOf = (node: LocalNode): Promise<Peer[]> => network.call(node, 'admin_peers');
    const untilMeshed = (description: string): Promise<void> =>
      network.until(description, 150, async () =>
        (await Promise.all(network.nodes.map(peersOf))).every(({ length }) => length === NODES - 1),
      );
    await untilMeshed('the first mesh');

    // A restarted node dials all of its peers before they dial it again.
    for (const node of [validator, member]) {
      await network.stop(node, 'SIGTERM');
      await network.run(node);
      await untilMeshed('the mesh after a restart');
    }
    for (const node of [validator, member])
      expect((await peersOf(node)).filter((peer) => !peer.network.inbound).length).toBeGreaterThan(DEFAULT_DIALS);

    // The gateway reconnects with these two calls (ADR 0077).
    const isValidator = ({ enode }: Peer): boolean => enode.includes(validator.key.publicKey);
    const { enode } = (await peersOf(member)).find(isValidator)!;
    await network.call(member, 'admin_removePeer', [enode]);
    await network.call(member, 'admin_addPeer', [enode]);
    await untilMeshed('the mesh after a reconnection');

    const head = await network.blockNumber(validator);
    await network.until('a new block at every node', 120, async () =>
      (await Promise.all(network.nodes.map((node) => network.blockNumber(node)))).every((number) => number > head),
    );
  },
);
