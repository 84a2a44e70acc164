/** Finds the validators of QBFT blocks that a contract selected. The headers of those blocks list none. */
import { type FullBlock, MalformedBlockError } from '../../adapters/geth/block-reader.ts';
import { type ChainClient, callContracts } from '../../adapters/geth/chain.ts';
import { isStatePruned } from '../../adapters/geth/node-errors.ts';
import { readSealing } from './header.ts';
import type { Members } from './members.ts';

/** Selector of `getValidators()`. */
const GET_VALIDATORS = '0xb7ab4db5';
const WORD = 64;

export class ContractValidators {
  readonly #chain: ChainClient;
  readonly #members: Pick<Members, 'contractAfter'>;

  constructor(chain: ChainClient, members: Pick<Members, 'contractAfter'>) {
    this.#chain = chain;
    this.#members = members;
  }

  /**
   * Adds the selected validators to consecutive blocks. The list is empty if the node no longer has the state.
   * @throws RpcError if the node does not respond; MalformedBlockError if the contract returns no list
   */
  async apply(blocks: FullBlock[]): Promise<FullBlock[]> {
    const first = Number(blocks[0]?.block.number);
    const sets = await this.#read(Array.from({ length: blocks.length + 1 }, (_, index) => first - 2 + index));
    return blocks.map((full) => {
      const number = Number(full.block.number);
      const [validators, earlier = []] = [sets.get(number - 1), sets.get(number - 2)];
      if (!validators) return full;
      // geth's first lookup after a change returns the previous set, so that set may still seal one block.
      const lags = number > 1 && earlier.join() !== validators.join() && readSealing(full.block, validators).fault;
      return { ...full, validators: lags ? earlier : validators };
    });
  }

  /** Calls the contract itself, because `istanbul_getValidators` answers for old blocks from an outdated snapshot. */
  async #read(numbers: readonly number[]): Promise<Map<number, string[]>> {
    const wanted = numbers.flatMap((number) => {
      const to = this.#members.contractAfter(number);
      return to === undefined ? [] : { number, to };
    });
    const responses = await callContracts(
      this.#chain,
      wanted.map(({ number, to }) => [{ to, data: GET_VALIDATORS }, number]),
    );
    return new Map(wanted.map(({ number, to }, index) => [number, validatorsIn(responses[index]!, to, number)]));
  }
}

/** Decodes an ABI-encoded `address[]`. */
function validatorsIn(response: string | Error, contract: string, block: number): string[] {
  if (isStatePruned(response)) return [];
  const data = typeof response === 'string' ? response.slice(2) : '';
  const word = (at: number) => data.slice(at, at + WORD);
  const start = 2 * Number.parseInt(word(0), 16);
  const length = Number.parseInt(word(start), 16);
  if (!/^[0-9a-f]+$/.test(data) || !(length > 0 && start + (length + 1) * WORD <= data.length)) {
    const cause = response instanceof Error ? `: ${response.message}` : '';
    throw new MalformedBlockError(`contract ${contract} returned no validators at block ${block}${cause}`);
  }
  return Array.from({ length }, (_, index) => `0x${word(start + (index + 1) * WORD).slice(-40)}`).sort();
}
