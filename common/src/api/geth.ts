import { z } from 'zod';
import { integer, rules, text } from './common.ts';

const gas = text(19).regex(/^[1-9][0-9]{3,18}$/);

export const networkId = rules(integer(0, Number.MAX_SAFE_INTEGER), {
  rule: 'self != 1',
  message: 'networkId must not be 1: GoQuorum does not start with the ID of the Ethereum main network',
  check: (self) => self !== 1,
})
  .optional()
  .describe(
    'Network ID (--networkid). Peers with different IDs reject each other. Defaults to chainId. It must equal status.networkId, if that is set.',
  );

export const geth = z
  .strictObject({
    blockPeriodSeconds: integer(1, 3600)
      .optional()
      .describe(
        'Minimum time between blocks (--istanbul.blockperiod). Applies only where an imported genesis sets none. Must match the other nodes. Defaults to 5.',
      ),
    requestTimeoutSeconds: integer(1, 3600)
      .optional()
      .describe(
        'Timeout of the first consensus round, in seconds (--istanbul.requesttimeout, which takes milliseconds). Applies only where an imported genesis sets none. Defaults to 10.',
      ),
    gasTarget: gas
      .optional()
      .describe(
        'Lower bound that validators move the block gas limit to (--miner.gastarget), as a decimal string. Defaults to the lower of gasLimit and the gas limit of the genesis.',
      ),
    gasLimit: gas
      .optional()
      .describe(
        'Upper bound that validators move the block gas limit to (--miner.gaslimit), as a decimal string. Defaults to the higher of gasTarget and the gas limit of the genesis.',
      ),
    minGasPrice: text(30)
      .regex(/^(0|[1-9][0-9]*)$/)
      .optional()
      .describe(
        'Minimum gas price in wei (--miner.gasprice), as a decimal string. Applies only where the genesis enables gas prices. Signers offer at least this price. Defaults to 0.',
      ),
    rpcGasCap: integer(0, Number.MAX_SAFE_INTEGER)
      .optional()
      .describe('Gas limit of eth_call and eth_estimateGas (--rpc.gascap). 0 means no limit. Defaults to 25000000.'),
    rpcTxFeeCap: text(30)
      .regex(/^(0|[1-9][0-9]*)(\.[0-9]+)?$/)
      .optional()
      .describe(
        'Highest fee of a transaction that is submitted over RPC, in ether (--rpc.txfeecap), as a decimal string. 0 means no limit. Defaults to 1.',
      ),
    callTimeoutSeconds: integer(0, 3600)
      .optional()
      .describe(
        'Time limit of eth_call (--vm.calltimeout). 0 means no limit. The gateway waits at most 30 seconds. Defaults to 5.',
      ),
    allowUnprotectedTransactions: z
      .boolean()
      .optional()
      .describe(
        'Accepts raw transactions that are signed without a chain ID (--rpc.allow-unprotected-txs). They can be replayed on other chains. Defaults to false.',
      ),
    tesseraTimeoutSeconds: integer(15, 3600)
      .optional()
      .describe(
        'Time limit of a request to Tessera (--ptm.timeout). geth exits if a payload takes longer. Defaults to 15.',
      ),
    revertReasons: z
      .boolean()
      .optional()
      .describe('Stores the revert reason in the receipt of a failed transaction (--revertreason). Defaults to false.'),
    allowedFutureBlockTimeSeconds: integer(0, 86_400)
      .optional()
      .describe(
        'How far the timestamp of a block may be ahead of the local clock (--allowedfutureblocktime). GoQuorum applies it only to a genesis with an istanbul section. Defaults to 0.',
      ),
  })
  .optional()
  .describe('Settings that GoQuorum takes as flags, for all nodes in this cluster. A change starts a rollout.');

export type GethSettings = NonNullable<z.output<typeof geth>>;
