/**
 * Detects the solc `evmVersion` that a chain supports, and explains missing-opcode errors. Probing the node's EVM
 * follows forks as they activate and needs no copy of the genesis.
 */
import { codes } from '../../base/errors.ts';
import type { ErrorObject } from '../../base/jsonrpc.ts';
import type { ChainClient, UpstreamResponse } from './chain.ts';
import { UpstreamRpcError } from './node-errors.ts';

/** solc's names, oldest first. Forks that solc treats alike have the name that current compilers still accept. */
const VERSIONS = [
  'homestead',
  'tangerineWhistle',
  'byzantium',
  'petersburg',
  'istanbul',
  'berlin',
  'london',
  'shanghai',
  'cancun',
  'osaka',
] as const;
export type EvmVersion = (typeof VERSIONS)[number];

/** Opcodes by the version that added them. */
const ADDED: Record<number, [name: string, since: EvmVersion]> = {
  27: ['SHL', 'petersburg'],
  28: ['SHR', 'petersburg'],
  29: ['SAR', 'petersburg'],
  30: ['CLZ', 'osaka'],
  61: ['RETURNDATASIZE', 'byzantium'],
  62: ['RETURNDATACOPY', 'byzantium'],
  63: ['EXTCODEHASH', 'petersburg'],
  70: ['CHAINID', 'istanbul'],
  71: ['SELFBALANCE', 'istanbul'],
  72: ['BASEFEE', 'london'],
  73: ['BLOBHASH', 'cancun'],
  74: ['BLOBBASEFEE', 'cancun'],
  92: ['TLOAD', 'cancun'],
  93: ['TSTORE', 'cancun'],
  94: ['MCOPY', 'cancun'],
  95: ['PUSH0', 'shanghai'],
  245: ['CREATE2', 'petersburg'],
  250: ['STATICCALL', 'byzantium'],
  253: ['REVERT', 'byzantium'],
};

/** Creation code that succeeds from that version on. */
const PROBES: [EvmVersion, string][] = [
  ['byzantium', '0x3d00'],
  ['petersburg', '0x600060001b00'],
  ['istanbul', '0x4600'],
  ['london', '0x4800'],
  ['shanghai', '0x5f00'],
  ['cancun', '0x60005c00'],
  ['osaka', '0x60001e00'],
];

/** Berlin and Tangerine Whistle added no opcode, but repriced BALANCE. This returns the gas that one BALANCE and three cheap opcodes use. */
const BALANCE_PROBE = '0x5a61ffff31505a900360005260206000f3';
const BALANCE_GAS = { berlin: 2_600, tangerineWhistle: 400 };

const MEASURED_FOR_MS = 60_000;
const measured = new WeakMap<ChainClient, { at: number; version: Promise<EvmVersion | undefined> }>();

/** Probes the node at most once a minute. Resolves to undefined if the probes fail. */
export function evmVersionOf(chain: ChainClient): Promise<EvmVersion | undefined> {
  const known = measured.get(chain);
  if (known !== undefined && performance.now() - known.at < MEASURED_FOR_MS) return known.version;
  const version = measure(chain).catch(() => {
    measured.delete(chain);
    return undefined;
  });
  measured.set(chain, { at: performance.now(), version });
  return version;
}

async function measure(chain: ChainClient): Promise<EvmVersion> {
  const codes = [BALANCE_PROBE, ...PROBES.map(([, code]) => code)];
  const [balance, ...responses] = await chain.batch(
    codes.map((data) => ({ method: 'eth_call', params: [{ data }, 'latest'] })),
  );
  const gas = 'result' in balance! ? Number(balance.result) : Number.NaN;
  if (!(gas > 0)) throw new Error('the node did not run the probe');
  const passed = PROBES.filter((_, at) => ran(responses[at]!)).map(([version]) => version);
  if (gas >= BALANCE_GAS.berlin) passed.push('berlin');
  if (gas >= BALANCE_GAS.tangerineWhistle) passed.push('tangerineWhistle');
  return VERSIONS.findLast((version) => passed.includes(version)) ?? 'homestead';
}

/** @throws Error for a failure unrelated to the opcode, such as a timeout */
function ran(response: UpstreamResponse): boolean {
  if ('result' in response) return true;
  if (isMissingOpcode(response.error.message)) return false;
  throw new Error(response.error.message);
}

export function isBefore(version: EvmVersion, other: EvmVersion): boolean {
  return VERSIONS.indexOf(version) < VERSIONS.indexOf(other);
}

/** Matches geth's and anvil's messages. 0xfe is invalid in every version: Solidity before 0.8 uses it for `assert`. */
export function isMissingOpcode(message: string): boolean {
  return /^(invalid opcode(?!: (opcode 0xfe|INVALID))|EVM error:? (NotActivated|OpcodeNotFound))/.test(message);
}

/** Appends the chain's EVM version to the message too, because most tools print only the message. */
export async function withEvmVersion(
  chain: ChainClient,
  method: string,
  error: ErrorObject,
): Promise<UpstreamRpcError> {
  const evmVersion = await evmVersionOf(chain);
  const target =
    evmVersion === undefined ? 'evmVersion "istanbul" or the last fork in its genesis' : `evmVersion "${evmVersion}"`;
  const [name] = ADDED[Number(/opcode (0x[0-9a-f]+) not defined/.exec(error.message)?.[1])] ?? [];
  const missingOpcodeNote = name === undefined ? '' : `this chain has no ${name}; `;
  const explained = new UpstreamRpcError(method, {
    code: error.code,
    message: `${error.message} (${missingOpcodeNote}compile for this chain with ${target})`,
  });
  explained.data.action = `Compile the contract with ${target} and deploy it again. The setting is --evm-version in solc, evm_version in foundry.toml and solidity.settings.evmVersion in Hardhat.`;
  if (evmVersion !== undefined) explained.data.evmVersion = evmVersion;
  return explained;
}

export async function rethrowWithEvmVersion(chain: ChainClient, thrown: unknown): Promise<never> {
  if (!(thrown instanceof UpstreamRpcError) || !isMissingOpcode(thrown.message)) throw thrown;
  throw await withEvmVersion(chain, String(thrown.data.method), thrown.upstream);
}

const [PUSH1, PUSH32, JUMPDEST] = [0x60, 0x7f, 0x5b];
/** STOP, JUMP, RETURN, REVERT, INVALID and SELFDESTRUCT: execution never continues at the next byte. */
const ENDS = new Set([0x00, 0x56, 0xf3, 0xfd, 0xfe, 0xff]);

/**
 * Finds the first constructor opcode that `version` lacks, without running the code. The scan stops at the first
 * unreachable byte, which is where compilers put the runtime code and the arguments.
 * @param creation hex with 0x
 */
export function missingOpcodeIn(creation: string, version: EvmVersion): number | undefined {
  const code = Buffer.from(creation.slice(2), 'hex');
  for (let at = 0; at < code.length; at += 1) {
    const opcode = code[at]!;
    const since = ADDED[opcode]?.[1];
    if (since !== undefined && isBefore(version, since)) return opcode;
    if (opcode >= PUSH1 && opcode <= PUSH32) at += opcode - PUSH1 + 1;
    else if (ENDS.has(opcode) && code[at + 1] !== JUMPDEST) return undefined;
  }
  return undefined;
}

/** Throws the error that an estimate would give for a constructor that was compiled for a later EVM. */
export async function refuseMissingOpcode(chain: ChainClient, creation: string): Promise<void> {
  const version = await evmVersionOf(chain);
  const opcode = version && missingOpcodeIn(creation, version);
  if (opcode === undefined) return;
  const message = `invalid opcode: opcode 0x${opcode.toString(16)} not defined`;
  throw await withEvmVersion(chain, 'eth_estimateGas', { code: codes.server, message });
}
