/** Reads the creation code from the JSON file that Foundry or Hardhat writes for a contract. */
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { decodeTrimmed } from '@quorum-operator/common/formats/secret-file.ts';
import { Interface, type InterfaceAbi } from 'ethers';
import { fileError } from '../base/secrets.ts';

/** Foundry's artifacts can contain the source's syntax tree. */
const MAX_BYTES = 32 * 2 ** 20;

export interface Creation {
  readonly code: string;
  /** The constructor, with its types. */
  readonly signature: string;
}

export async function readArtifact(path: string): Promise<Creation> {
  const file = await buffer(createReadStream(path, { end: MAX_BYTES })).catch(fileError('--create', path));
  const wrong = (problem: string): Error => new Error(`--create ${path} ${problem}`);
  if (file.length > MAX_BYTES)
    throw wrong(`is larger than ${MAX_BYTES / 2 ** 20} MiB. Name the artifact of one contract`);
  const { abi, bytecode } = Object(parseJson(decodeTrimmed(file)));
  const given: unknown = bytecode?.object ?? bytecode;
  if (typeof given !== 'string' || !Array.isArray(abi))
    throw wrong('is not JSON with abi and bytecode. Name a file such as out/Token.sol/Token.json');
  const digits = given.replace(/^0x/, '');
  if (digits === '') throw wrong('has no code. An interface or an abstract contract cannot be deployed');
  if (digits.includes('__'))
    throw wrong('needs a library that is not linked. Deploy the library, and compile with its address');
  if (!/^([0-9a-f]{2})+$/i.test(digits)) throw wrong('has bytecode that is not hex. Compile the contract again');
  const declared = abi.filter((each) => each?.type === 'constructor') as InterfaceAbi;
  const types = new Interface(declared).deploy.inputs.map((type) => type.format());
  return { code: `0x${digits}`, signature: `constructor(${types.join()})` };
}
