/**
 * Repairs the validator snapshot of a GoQuorum 24.4.1 that restarted after a contract added a validator.
 *
 * geth stores the set only at checkpoints. After a restart it replays the later headers against that set without asking
 * the contract, finds an unknown proposer, and rejects every further block as "unauthorized". It asks the contract only
 * for a snapshot that is already in its cache (`snapshot` in consensus/istanbul/backend/engine.go). Requesting each
 * snapshot twice, in order, therefore rebuilds the right one.
 */
import { hex } from '@quorum-operator/common/base/hex.ts';
import { lastCheckpoint } from '@quorum-operator/common/ethereum/quorum.ts';
import type { Logger } from 'pino';
import { type ChainClient, getBlockNumber } from './chain.ts';

const CHECK_EVERY_MS = 3_000;
const BLOCKS_AT_ONCE = 50;

export type Repair = 'not-needed' | 'repaired' | 'failed';

/** @throws RpcError if geth does not respond */
export async function repairSnapshot(chain: ChainClient): Promise<Repair> {
  if (!(await rejectsOwnChain(chain))) return 'not-needed';
  const head = await getBlockNumber(chain);
  for (let from = lastCheckpoint(head); from <= head; from += BLOCKS_AT_ONCE) {
    const calls = Array.from({ length: Math.min(BLOCKS_AT_ONCE, head - from + 1) }, (_, index) => ({
      method: 'istanbul_getValidators',
      params: [hex(from + index)],
    }));
    await chain.batch(calls.flatMap((call) => [call, call]));
  }
  return (await rejectsOwnChain(chain)) ? 'failed' : 'repaired';
}

async function rejectsOwnChain(chain: ChainClient): Promise<boolean> {
  const [response] = await chain.batch([{ method: 'istanbul_getValidators', params: ['latest'] }]);
  return response !== undefined && 'error' in response && response.error.message === 'unauthorized';
}

/** Checks geth until the returned function is called. geth's container can restart without the gateway. */
export function startSnapshotRepair(chain: ChainClient, log: Logger): () => void {
  let last: Repair | 'running' = 'not-needed';
  const timer = setInterval(async () => {
    if (last === 'running') return;
    const before = last;
    last = 'running';
    last = await repairSnapshot(chain).catch(() => before);
    if (last === before) return;
    if (last === 'repaired') log.info("rebuilt geth's validator snapshot from the validator contract");
    if (last === 'failed')
      log.error(
        "geth rejects its own blocks as unauthorized, and lacks the state to rebuild its validator snapshot; set gcMode: Archive and delete the node's volume to sync again. That loses the chain unless another node has it, and any embedded database on the volume",
      );
  }, CHECK_EVERY_MS).unref();
  return () => clearInterval(timer);
}
