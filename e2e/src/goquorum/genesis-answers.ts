import { hex } from '@quorum-operator/common/base/hex.ts';
import type { JsonObject } from '@quorum-operator/common/ethereum/json-members.ts';
import type { DataReport } from '@quorum-operator/operator/domain/chain-data/report.ts';
import { vi } from 'vitest';
import { VALIDATOR_KEY } from './generated-genesis.ts';
import { PlainNode } from './plain-node.ts';

/** The block up to which a node must seal. Generated files change the algorithm before it. */
export const SEALED_BLOCK = 3;

interface Failure {
  readonly outcome: 'init-fails' | 'exits' | 'needs-tessera' | 'never-seals';
}

export interface Sealing {
  readonly outcome: 'seals';
  /** Header formats of block 1 and of `SEALED_BLOCK`. */
  readonly algorithms: readonly ('QBFT' | 'IBFT')[];
  /** Validators at block 0. */
  readonly validators: readonly string[];
  readonly epochLength: number;
  readonly gasLimit: string;
  /** The configuration in the database, as the adoption script reports it. */
  readonly stored: JsonObject;
  /** The keys in which the configuration of `admin_nodeInfo` differs from `stored`. */
  readonly reported: JsonObject;
  /** The rest of the adoption script's report. */
  readonly adoption: Pick<DataReport, 'state'>;
  /** Whether a second `geth init` with the same file succeeds on the data. */
  readonly initializesAgain: boolean;
}

export type GenesisOutcome = Failure | Sealing;

/** Errors after which a node runs but never seals. A call to a validator contract before RPC is up is retried. */
const STUCK = /(BFT: invalid|Failed to prepare header|Block sealing failed)(?!.*eth_call does not exist).*\n/;

export async function runGenesis(binary: string, genesis: string): Promise<GenesisOutcome> {
  const node = await PlainNode.create(binary, VALIDATOR_KEY);
  try {
    if (!(await node.init(genesis))) return { outcome: 'init-fails' };
    await runUntilSettled(node)
      .catch(async () => {
        // A single validator can lose its proposal in the switch from IBFT to QBFT, and then needs a restart.
        await node.stop('SIGKILL');
        await runUntilSettled(node);
      })
      .catch((cause) => {
        throw new Error(`GoQuorum neither sealed nor failed with ${genesis}\n${node.log.slice(-3000)}`, { cause });
      });
    if (STUCK.test(node.log)) return { outcome: 'never-seals' };
    if (node.running) return await describeSealing(node, genesis);
    return { outcome: /privacy enhancements enabled while/.test(node.log) ? 'needs-tessera' : 'exits' };
  } finally {
    await node.remove();
  }
}

async function runUntilSettled(node: PlainNode): Promise<void> {
  node.start(['--networkid', '10', '--istanbul.blockperiod', '1', '--maxpeers', '0']);
  const settled = async () => !node.running || STUCK.test(node.log) || (await node.head()) >= SEALED_BLOCK;
  await vi.waitUntil(settled, { timeout: 60_000, interval: 200 });
}

async function describeSealing(node: PlainNode, genesis: string): Promise<Sealing> {
  const [zero, ...sealed] = await Promise.all(
    [0, 1, SEALED_BLOCK].map((number) =>
      node.call<{ extraData: string; gasLimit: string }>('eth_getBlockByNumber', hex(number), false),
    ),
  );
  const snapshot = await node.call<{ epoch: number; validators: string[] }>('istanbul_getSnapshot', '0x0');
  const { protocols } = await node.call<{ protocols: { eth: { config: JsonObject } } }>('admin_nodeInfo');
  await node.stop();
  const { state, config = '{}' } = await node.inspect();
  const stored = JSON.parse(config) as JsonObject;
  const reported = Object.keys({ ...stored, ...protocols.eth.config })
    .map((key) => [key, protocols.eth.config[key] ?? null] as const)
    .filter(([key, value]) => JSON.stringify(value) !== JSON.stringify(stored[key] ?? null));
  return {
    outcome: 'seals',
    // QBFT extraData is one long RLP list. IBFT extraData starts with the client's vanity bytes.
    algorithms: sealed.map(({ extraData }) => (/^0xf[89]/.test(extraData) ? 'QBFT' : 'IBFT')),
    validators: snapshot.validators.toSorted(),
    epochLength: snapshot.epoch,
    gasLimit: String(BigInt(zero!.gasLimit)),
    stored,
    reported: Object.fromEntries(reported),
    adoption: { state },
    initializesAgain: await node.init(genesis),
  };
}
