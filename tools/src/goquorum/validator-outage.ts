import { setTimeout as sleep } from 'node:timers/promises';
import { hex } from '@quorum-operator/common/base/hex.ts';
import { Load } from './load.ts';
import { LocalNetwork, type LocalNetworkOptions } from './local-network.ts';
import { longestGap } from './roll-out.ts';

interface OutageOptions {
  readonly network: LocalNetworkOptions;
  /** Transactions per second. */
  readonly perSecond: number;
  /** Seconds from the kill to the restart. */
  readonly awaySeconds: number;
  /** Timeout for the validator's next proposal. */
  readonly timeoutSeconds: number;
}

export interface OutageResult {
  /** Blocks that the other validators sealed during the outage. */
  readonly blocks: number;
  /** Longest gap between blocks in seconds, from the kill until the validator proposed again. An ongoing gap counts. */
  readonly gap: number;
  /** Seconds from the restart to the validator's next block, or undefined on timeout. */
  readonly seconds?: number | undefined;
  readonly sent: number;
  readonly lost: number;
}

/**
 * Kills and restarts one validator under constant load. A network should tolerate this, but it halts permanently if
 * each new transaction resets the round timeout.
 */
export async function measureOutage(binary: string, options: OutageOptions): Promise<OutageResult> {
  const network = await LocalNetwork.start(binary, options.network);
  const load = new Load(network, options.perSecond);
  try {
    const [witness] = network.validators;
    const killed = network.validators.at(-1)!;
    const head = () => network.blockNumber(witness!);
    await network.until('block 5', 120, async () => (await head()) >= 5);
    load.start();
    await network.stop(killed, 'SIGKILL');
    const from = await head();
    await sleep(options.awaySeconds * 1000);
    const until = await head();
    await network.run(killed);
    const returned = Date.now();
    const seconds = () => (Date.now() - returned) / 1000;
    let back = false;
    for (let scanned = until; !back && seconds() < options.timeoutSeconds; await sleep(250)) {
      for (const now = await head(); !back && scanned < now; scanned++) {
        const params = [hex(scanned + 1), false];
        const { miner } = await network.call<{ miner: string }>(witness!, 'eth_getBlockByNumber', params);
        back = miner.toLowerCase() === killed.key.address.toLowerCase();
      }
    }
    const took = back ? seconds() : undefined;
    const last = await head();
    const { timestamp } = await network.call<{ timestamp: string }>(witness!, 'eth_getBlockByNumber', [
      'latest',
      false,
    ]);
    const open = back ? 0 : Math.round(Date.now() / 1000 - Number(timestamp));
    const sent = await load.stop();
    const lost = (await load.lost()).length;
    return {
      blocks: until - from,
      gap: Math.max(open, await longestGap(network, witness!, from, last)),
      seconds: took,
      sent,
      lost,
    };
  } finally {
    await load.stop();
    await network.remove();
  }
}
