import { z } from 'zod';
import { integer, listAtomic, type Rule, text } from './common.ts';

export const validatorSelection = listAtomic(
  z
    .array(
      z.object({
        block: integer(0, Number.MAX_SAFE_INTEGER).describe('The entry applies to the blocks after this one.'),
        contract: text(42).optional().describe('Contract that selects the validators. If absent, votes select them.'),
      }),
    )
    .max(64),
)
  .optional()
  .describe('How validators are selected. Absent if votes select them at every block.');

export const validatorSet = listAtomic(z.array(text(42)).max(1024))
  .optional()
  .describe("Addresses in the chain's validator set. Absent until a node has reported the set.");

export type ValidatorSelection = NonNullable<z.output<typeof validatorSelection>>;

interface SpecWithValidators {
  readonly genesis: { readonly import?: unknown };
  readonly validators: readonly unknown[];
}

/** Rules for a Consortium without `validators`, whose nodes are members of a network that others run. */
export const undeclaredValidatorsRules: Rule<SpecWithValidators>[] = [
  {
    rule: 'has(self.genesis.__import__) || self.validators.size() > 0',
    message: 'validators must list the validators of a new network: only an imported network may omit them',
    check: ({ genesis, validators }) => genesis.import !== undefined || validators.length > 0,
  },
  {
    rule: 'self.validators.size() > 0 || oldSelf.validators.all(v, !has(v.node))',
    message:
      'validators cannot be omitted while it lists a hosted validator: remove the hosted validators first, and wait until they have left the validator set',
  },
];

/** Whether the Consortium declares the validator set. If not, any set that the chain has is accepted. */
export const declaresValidators = ({ validators }: Pick<SpecWithValidators, 'validators'>): boolean =>
  validators.length > 0;

/** Returns the contract that selects the validators of the block after `head`, or undefined if votes select them. */
export function selectingContract(selection: ValidatorSelection | undefined, head: number): string | undefined {
  return selection?.findLast(({ block }) => block <= head)?.contract;
}
