import { z } from 'zod';
import { roleId } from '../../adapters/geth/decode-call.ts';
import { invalidParams, privateNotAvailable } from '../../base/errors.ts';
import { privateArgs } from '../../base/private-args.ts';
import { type Account, namedAccount } from '../accounts/accounts.ts';
import { type AddressOf, recipientText } from '../payees/names.ts';
import type { Call, CallRequest } from '../payments/transfer.ts';
import { MAX_PUBLIC_DATA_BYTES } from '../transactions/fields.ts';
import { type TransferContext, transferBody } from '../transfers/request.ts';
import { encodeArguments, parseSignature } from './encode.ts';

const MAX_SIGNATURE_LENGTH = 1_000;

export const callBody = z
  .strictObject({
    to: recipientText
      .optional()
      .meta({ description: "The contract's address, or a payee's name. Absent for a creation." }),
    signature: z.string().min(1).max(MAX_SIGNATURE_LENGTH).optional().meta({
      description:
        'The function, such as grantRole(bytes32,address). For a creation, the types as in constructor(string,uint8).',
    }),
    arguments: z.array(z.unknown()).max(256).default([]).meta({
      description:
        'One value for each type. Integers are text such as "1000" or "1e18". An address can be a payee\'s name, and a role its name, such as MINTER_ROLE. Arrays and tuples are JSON arrays, or text such as [1,2] and (1,true).',
    }),
    code: z
      .string()
      .max(2 + 2 * MAX_PUBLIC_DATA_BYTES)
      .regex(/^0x([0-9a-fA-F]{2})+$/, 'must be 0x and an even number of hex digits')
      .optional()
      .meta({ description: "The creation code, without the constructor's arguments." }),
    value: z
      .string()
      .regex(/^(0|[1-9]\d{0,76})$/, 'must be an amount of wei as a decimal string')
      .default('0')
      .meta({ description: 'The coin to send, in wei.' }),
    account: transferBody.shape.account.meta({
      description: 'Name or address of the calling account. Optional if the signer has only one key.',
    }),
    ...transferBody.pick({
      privateFor: true,
      privateFrom: true,
      privacyFlag: true,
      mandatoryFor: true,
      accept: true,
      reviewedVersion: true,
      keyGenerated: true,
      wait: true,
    }).shape,
    dryRun: z
      .boolean()
      .optional()
      .meta({ description: 'Returns the verdict, and signs nothing. Needs no session or password.' }),
  })
  .meta({ id: 'CallRequest' });
export type CallBody = z.output<typeof callBody>;

const wrong = (field: string, problem: string, action: string): Error =>
  invalidParams(`${field}: ${problem}`, { field, action });

function callOf({ to, code, signature, arguments: given }: CallBody, addressOf: AddressOf): Call {
  if ((to === undefined) === (code === undefined) || (to !== undefined && signature === undefined))
    throw wrong(
      'to',
      'needs a signature, and excludes code',
      'Set to and signature for a call, or code for a creation.',
    );
  const fragment = parseSignature(
    code === undefined ? signature! : (signature ?? 'constructor()').replace(/^\s*constructor/, 'create'),
    'signature',
  );
  const roles = new Set<string>();
  const values = encodeArguments(fragment, given, {
    address: (text) => addressOf(text, 'arguments'),
    role(name) {
      roles.add(name);
      return roleId(name);
    },
  });
  const roleNames = roles.size > 0 ? [...roles] : undefined;
  const data = (code?.toLowerCase() ?? fragment.selector) + values;
  if (data.length > 2 + 2 * MAX_PUBLIC_DATA_BYTES)
    throw wrong('arguments', `make the data longer than ${MAX_PUBLIC_DATA_BYTES} bytes`, 'Split the call.');
  if (code === undefined) return { to: addressOf(to!, 'to'), data, roleNames };
  const types = fragment.inputs.map((type) => type.format());
  return { data, creation: { codeBytes: code.length / 2 - 1, types }, roleNames };
}

export function callRequestOf(
  context: TransferContext,
  body: CallBody,
  addressOf: AddressOf,
  repeating?: Account,
): CallRequest {
  const { accounts, privates } = context;
  // A contract knows each key by its own address, so a rotation's keys do not count as one account here.
  const account = namedAccount(repeating ? [repeating] : accounts.list(), body.account);
  const call = callOf(body, addressOf);
  const amount = BigInt(body.value);
  const privacy = privateArgs(body);
  if (privacy && amount > 0n)
    throw wrong('value', 'a private transaction cannot send the coin', 'Remove value or privateFor.');
  if (privacy && !privates?.available()) throw privateNotAvailable(privates?.host);
  context.assertUsable();
  return { account, call, amount, privacy };
}
