/** The rule for a transaction whose nonce another one took, whoever signed that (docs/adr/0064). */
import { isExactTokenCall, tokenCall } from '../../adapters/geth/erc20.ts';
import { PLAIN_GAS } from '../gas/prepare.ts';

/** Addresses and data are in lower case. The data of a private call is its payload's digest. */
export interface Call {
  readonly to: string | undefined;
  readonly value: bigint;
  readonly data: string;
  readonly isPrivate: boolean;
}

export interface MinedCall extends Call {
  readonly reverted: boolean;
  readonly gasUsed: number;
}

/** @returns `different` only if `mined` cannot have paid the payee of `original`, in any asset or amount */
export function compareCalls(original: Call, mined: MinedCall): 'same' | 'different' | 'uncertain' {
  const isSame = (['to', 'value', 'data', 'isPrivate'] as const).every((field) => original[field] === mined[field]);
  if (isSame) return 'same';
  if (mined.isPrivate) return 'uncertain';
  if (mined.reverted) return 'different';
  const ranNoCode = mined.gasUsed === PLAIN_GAS;
  if (ranNoCode && mined.value === 0n) return 'different';
  if (original.isPrivate) return 'uncertain';
  const isTokenCall = isExactTokenCall(mined.data) && mined.value === 0n;
  if (!ranNoCode && !isTokenCall) return 'uncertain';
  return payeeOf(original) === payeeOf(mined) ? 'uncertain' : 'different';
}

const payeeOf = ({ to, data }: Call): string | undefined => tokenCall(data)?.recipient ?? to;
