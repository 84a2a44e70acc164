type Json = Record<string, unknown>;

/** Keys of go-ethereum's `config` that Besu knows by the same name. */
const FORKS = [
  ...['homesteadBlock', 'eip150Block', 'eip155Block', 'eip158Block', 'byzantiumBlock', 'constantinopleBlock'],
  ...['petersburgBlock', 'istanbulBlock', 'muirGlacierBlock', 'berlinBlock'],
];

/**
 * The genesis of a QBFT network in the form that Besu takes: same chain id, forks, validators and accounts, for a network that begins anew. Besu does not read blocks
 * of GoQuorum: a chain goes on there with the state, not with the history.
 * @throws Error when the genesis is not one of QBFT
 */
export function besuGenesis(text: string): Json {
  const genesis = JSON.parse(text) as Json & { config: Json };
  const qbft = genesis.config.qbft as Json | undefined;
  if (!qbft) throw new Error('only a QBFT genesis can be converted, because Besu does not support GoQuorum’s IBFT');
  const transitions = (genesis.config.transitions as Json[] | undefined) ?? [];
  const periods = transitions.filter(({ blockperiodseconds }) => blockperiodseconds !== undefined);
  const [size] = (genesis.config.maxCodeSizeConfig as { size: number }[] | undefined) ?? [];
  const config: Json = {
    chainId: genesis.config.chainId,
    ...Object.fromEntries(
      FORKS.flatMap((fork) => (genesis.config[fork] === undefined ? [] : [[fork, genesis.config[fork]]])),
    ),
    // No gas price is what Quorum networks have; Besu asks for one unless it is told.
    zeroBaseFee: true,
    ...(size ? { contractSizeLimit: size.size * 1024 } : {}),
    qbft: {
      epochlength: qbft.epochlength,
      blockperiodseconds: qbft.blockperiodseconds,
      requesttimeoutseconds: qbft.requesttimeoutseconds,
    },
    ...(periods.length > 0
      ? { transitions: { qbft: periods.map(({ block, blockperiodseconds }) => ({ block, blockperiodseconds })) } }
      : {}),
  };
  const { nonce, timestamp, extraData, gasLimit, difficulty, mixHash, coinbase, alloc } = genesis;
  return { config, nonce, timestamp, extraData, gasLimit, difficulty, mixHash, coinbase, alloc };
}
