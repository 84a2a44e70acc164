/** Compiles Token.sol into dist/Token.json, which has the fields of a Hardhat artifact that a deployment needs. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import sha3 from 'js-sha3';
import solc from 'solc';

const input = {
  language: 'Solidity',
  sources: { 'Token.sol': { content: readFileSync('Token.sol', 'utf8') } },
  settings: {
    // GoQuorum has no PUSH0 or MCOPY, which later EVM versions use.
    evmVersion: 'istanbul',
    optimizer: { enabled: true, runs: 200 },
    // Without metadata, the code's hash does not depend on comments or line ends.
    metadata: { appendCBOR: false },
    outputSelection: { 'Token.sol': { Token: ['abi', 'evm.bytecode.object'] } },
  },
};
const readImport = (path) => ({ contents: readFileSync(`node_modules/${path}`, 'utf8') });
const { errors = [], contracts } = JSON.parse(solc.compile(JSON.stringify(input), { import: readImport }));

const failures = errors.filter(({ severity }) => severity === 'error');
for (const { formattedMessage } of failures) console.error(formattedMessage);
if (failures.length > 0) process.exit(1);

const { abi, evm } = contracts['Token.sol'].Token;
mkdirSync('dist', { recursive: true });
writeFileSync('dist/Token.json', JSON.stringify({ abi, bytecode: `0x${evm.bytecode.object}` }));
console.log(`Wrote dist/Token.json. The code's hash is 0x${sha3.keccak256(Buffer.from(evm.bytecode.object, 'hex'))}.`);
