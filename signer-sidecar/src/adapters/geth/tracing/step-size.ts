/**
 * Estimates an opcode trace's size from its bare steps. geth copies the stack and the touched storage at every step
 * without a limit, so the node would run out of memory before the gateway saw the response.
 */

export interface Step {
  op: string;
  /** 1 in the outermost call. */
  depth: number;
}

/** Bytes of JSON. */
const BYTES = { step: 100, stackItem: 67, storageSlot: 134 };

/** Upper bound of each opcode's net change in stack height. No opcode adds more than one item. */
const GROWTH: [RegExp, number][] = [
  [/^(CALL|CALLCODE|DELEGATECALL|STATICCALL)$/, -5],
  [/^(JUMPI|MSTORE8?|SSTORE|ADDMOD|MULMOD|LOG\d|CREATE2?|\w+COPY)$/, -2],
  [/^(POP|JUMP|ADD|MUL|SUB|S?DIV|S?MOD|EXP|SIGNEXTEND|S?[LG]T|EQ|AND|X?OR|BYTE|SHL|SHR|SAR|SHA3|KECCAK256)$/, -1],
  [/^(SWAP\d+|JUMPDEST|ISZERO|NOT|[MS]LOAD|CALLDATALOAD|BALANCE|BLOCKHASH|EXTCODE(SIZE|HASH))$/, 0],
];

/** @returns an upper bound in bytes */
export function traceSize(
  steps: Step[],
  { disableStack, disableStorage }: { disableStack: boolean; disableStorage: boolean },
): number {
  const heights: number[] = [];
  let [bytes, slots] = [0, 0];
  for (const { op, depth } of steps) {
    heights.length = depth;
    const height = heights[depth - 1] ?? 0;
    if (op === 'SLOAD' || op === 'SSTORE') slots += 1;
    bytes +=
      BYTES.step + (disableStack ? 0 : height * BYTES.stackItem) + (disableStorage ? 0 : slots * BYTES.storageSlot);
    const growth = GROWTH.find(([ops]) => ops.test(op))?.[1] ?? 1;
    heights[depth - 1] = Math.min(Math.max(height + growth, 0), 1024);
  }
  return bytes;
}
