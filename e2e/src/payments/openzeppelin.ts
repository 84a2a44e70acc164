/** Compiles contracts of OpenZeppelin with the version and the EVM version that the manual names. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '@quorum-operator/common/test/programs/process.ts';
import { FIXTURES, install } from '../clients/install.ts';

/** Creation code with 0x. Each constructor takes the address of the holder or administrator. */
export type OpenZeppelin = Record<'Euro' | 'Deeds' | 'Bonds' | 'AccessManager', string>;

export async function compileOpenZeppelin(): Promise<OpenZeppelin> {
  const code = { '*': ['evm.bytecode.object'] };
  const manager = '@openzeppelin/contracts/access/manager/AccessManager.sol';
  const input = JSON.stringify({
    language: 'Solidity',
    sources: { own: { content: readFileSync(join(FIXTURES, 'openzeppelin/Contracts.sol'), 'utf8') } },
    settings: { evmVersion: 'istanbul', optimizer: { enabled: true }, outputSelection: { own: code, [manager]: code } },
  });
  const options = { cwd: await install('openzeppelin'), input };
  const args = ['node_modules/solc/solc.js', '--standard-json', '--base-path=.', '--include-path=node_modules'];
  const { stdout } = await run(process.execPath, args, options);
  const { contracts, errors } = JSON.parse(stdout.slice(stdout.indexOf('{')));
  if (contracts?.own === undefined) throw new Error(JSON.stringify(errors));
  const compiled = Object.entries<{ evm: { bytecode: { object: string } } }>({
    ...contracts.own,
    ...contracts[manager],
  });
  return Object.fromEntries(compiled.map(([name, { evm }]) => [name, `0x${evm.bytecode.object}`])) as OpenZeppelin;
}
