import { expect, it } from 'vitest';
import { gethFlags } from './geth-flags.ts';

it.each([
  [{}, '60000000', '60000000'],
  [{ gasLimit: '10000000' }, '10000000', '10000000'],
  [{ gasLimit: '90000000' }, '60000000', '90000000'],
  [{ gasTarget: '10000000' }, '10000000', '60000000'],
  [{ gasTarget: '700000000' }, '700000000', '700000000'],
  [{ gasTarget: '700000000', gasLimit: '10000000' }, '700000000', '10000000'],
])('with a genesis of 60M gas, %j gives target %s and limit %s', (settings, target, limit) => {
  const flags = gethFlags({ chainId: 7, gasLimit: '60000000', verbosity: 3, settings }).join(' ');
  expect(flags).toContain(`--miner.gastarget ${target} --miner.gaslimit ${limit} `);
});

it('enables the debug API only for tracing, and only over HTTP', () => {
  const options = { chainId: 7, gasLimit: '60000000', verbosity: 3 };
  const [without, withIt] = [gethFlags(options), gethFlags({ ...options, tracing: true })];
  expect(without.join(' ')).not.toContain('debug');
  expect(withIt.filter((flag) => !without.includes(flag))).toEqual(['eth,net,web3,txpool,istanbul,admin,debug']);
});

it('passes the value 0, and the request timeout in milliseconds', () => {
  const settings = { rpcGasCap: 0, requestTimeoutSeconds: 4, minGasPrice: '7', allowedFutureBlockTimeSeconds: 2 };
  const flags = gethFlags({ chainId: 7, networkId: 0, gasLimit: '60000000', verbosity: 3, settings }).join(' ');
  for (const flag of [
    'networkid 0',
    'rpc.gascap 0',
    'istanbul.requesttimeout 4000',
    'miner.gasprice 7',
    'allowedfutureblocktime 2',
  ])
    expect(`${flags} `).toContain(`--${flag} `);
});

it('passes the limits of RPC and Tessera requests', () => {
  const options = { chainId: 7, gasLimit: '60000000', verbosity: 3, tesseraUrl: 'https://tessera:9101' };
  const settings = {
    rpcTxFeeCap: '0',
    callTimeoutSeconds: 0,
    allowUnprotectedTransactions: true,
    tesseraTimeoutSeconds: 60,
  };
  const flags = gethFlags({ ...options, settings }).join(' ');
  for (const flag of ['rpc.txfeecap 0', 'vm.calltimeout 0', 'rpc.allow-unprotected-txs', 'ptm.timeout 60'])
    expect(flags).toContain(`--${flag} `);
});

it('lets geth dial 1,024 peers, unless spec.extraArgs sets another limit', () => {
  const flags = gethFlags({ chainId: 7, gasLimit: '60000000', verbosity: 3, extraArgs: ['--maxpeers=9'] });
  // geth uses the last value of a repeated flag.
  expect(flags.join(' ').match(/--maxpeers.\d+/g)).toEqual(['--maxpeers 3072', '--maxpeers=9']);
});
