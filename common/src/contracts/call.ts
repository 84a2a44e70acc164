/** A contract call or creation, as the signer has decoded it from the bytes that it signs. */
import { z } from 'zod';

export const callArgument = z.strictObject({
  name: z.string().meta({ description: 'The name or position, with the path for an element or a nested call.' }),
  type: z.string(),
  value: z.string(),
  text: z.string().optional().meta({ description: "A payee's, account's or role's name, or an amount with its unit." }),
});
export type CallArgument = z.output<typeof callArgument>;

export const callFunds = z
  .strictObject({
    operation: z.enum(['transfer', 'mint', 'burn']),
    token: z
      .string()
      .optional()
      .meta({ description: 'Absent if the signer cannot tell which contract a nested call goes to.' }),
    amount: z.string().meta({ description: 'The total in base units, or the number of items if `items` is set.' }),
    items: z.literal(true).optional().meta({ description: 'Set for an ERC-721 or ERC-1155 token.' }),
    amountText: z
      .string()
      .meta({ description: '`amount` for people. It begins with "at least" if a part of the call is not understood.' }),
    parties: z.string().meta({ description: 'The recipient, and the holder if that is another account, for people.' }),
  })
  .meta({ id: 'CallFunds' });
export type CallFunds = z.output<typeof callFunds>;

export const callView = z
  .strictObject({
    summary: z.string().meta({ description: 'The call in a few words.' }),
    to: z.string().optional().meta({ description: 'The contract. Absent for a creation.' }),
    toName: z
      .string()
      .optional()
      .meta({ description: "The contract's name as a payee, or the symbol that it claims." }),
    function: z.string().optional().meta({ description: 'The signature, if the signer knows it.' }),
    value: z.string().meta({ description: 'The coin that is sent, in wei.' }),
    funds: z.array(callFunds).optional().meta({
      description:
        'The totals that the call and its nested calls move, as far as their functions are known. The coin is only in `value`.',
    }),
    dataBytes: z.int().optional().meta({ description: 'Absent if the request is erased.' }),
    arguments: z.array(callArgument).optional().meta({ description: 'Absent in a list, like the following fields.' }),
    data: z.string().optional().meta({ description: 'The calldata or creation code that is signed.' }),
    codeHash: z
      .string()
      .optional()
      .meta({ description: "Keccak-256 of the creation code, without the constructor's arguments." }),
    hash: z.string().optional().meta({ description: 'Identifies all terms of the call. An approval must repeat it.' }),
    contractAddress: z
      .string()
      .optional()
      .meta({ description: 'The address of a created contract, once the creation is signed.' }),
  })
  .meta({ id: 'Call' });
export type CallView = z.output<typeof callView>;
