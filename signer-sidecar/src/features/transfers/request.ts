import { acceptField } from '@quorum-operator/common/contracts/doubts.ts';
import { reviewedVersionField } from '@quorum-operator/common/contracts/payee-fields.ts';
import { COIN, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { twoReadings } from '@quorum-operator/common/formats/decimal-mark.ts';
import { z } from 'zod';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { transferData } from '../../adapters/geth/erc20.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import { readUnit } from '../../adapters/geth/token-units.ts';
import type { PayloadStore } from '../../adapters/tessera/client.ts';
import { noDecimals, parseAmount } from '../../base/amount.ts';
import { invalidParams, privateNotAvailable } from '../../base/errors.ts';
import { type PrivateArgs, privateArgs, privateFields } from '../../base/private-args.ts';
import { newReference } from '../../base/reference.ts';
import { address } from '../../base/rest-shared.ts';
import type { Account } from '../accounts/accounts.ts';
import { isNamed, namedAccount } from '../accounts/accounts.ts';
import type { ApprovalContext } from '../approvals/context.ts';
import { type AddressOf, checked, recipientText } from '../payees/names.ts';
import { waitSeconds } from '../payments/payment-fields.ts';
import { chainOf, type Transfer } from '../payments/transfer.ts';
import type { Sender } from '../transactions/sender.ts';

export interface TransferContext extends ApprovalContext {
  readonly state: PrivateState | undefined;
  readonly privates: PayloadStore | undefined;
  readonly sender: Sender;
}

export const transferBody = z
  .strictObject({
    amount: z
      .string()
      .min(1)
      .max(160)
      .meta({
        description:
          'Amount as a decimal string, in whole base units (wei). With amountUnits "token", in token units. Digits may be grouped, as in "1,250,000.50". The ambiguous "1,250" is refused.',
        examples: ['1000000'],
      }),
    receiver: recipientText.meta({
      description:
        'Address of the recipient, or the name of a payee. A mixed-case address must have a valid EIP-55 checksum.',
    }),
    token: address
      .optional()
      .meta({ description: "Address of the ERC-20 contract. Defaults to the chain's native coin." }),
    operation: z.enum(['transfer', 'mint']).optional().meta({
      description:
        'With "mint", calls mint(address,uint256) of the token to create the amount. Defaults to "transfer".',
    }),
    account: z.string().min(1).max(64).optional().meta({
      description:
        'Name or address of the paying account. Optional if the signer has only one account. All keys of a rotation count as one account.',
    }),
    amountUnits: z.enum(['base', 'token']).default('base').meta({
      description: 'Unit of amount. With "token", amount may have as many decimal places as the token declares.',
    }),
    amountTyped: z.boolean().optional().meta({
      description: 'Set this if a person typed amount. One with two readings, such as "12.500", is then refused.',
    }),
    privateFor: privateFields.privateFor.meta({
      description:
        'Tessera public keys of the other parties, for a token that was deployed with privateFor. [] means no other parties.',
    }),
    privateFrom: privateFields.privateFrom.meta({
      description: 'Tessera public key of the sender. Defaults to the first key.',
    }),
    privacyFlag: z
      .literal([0, 1, 2, 3])
      .nullish()
      .meta({ description: 'The privacy flag that the token was deployed with.' }),
    mandatoryFor: privateFields.mandatoryFor.meta({ description: 'With privacyFlag 2, the mandatory recipients.' }),
    password: z.string().min(1).max(1024).optional().meta({
      description: 'Password of the user. An alternative to the Quorum-Session and Quorum-Password headers.',
    }),
    reference: newReference.optional().meta({
      description:
        'Identifies the payment, such as an invoice number. The account pays a reference only once, whoever sends it. Case-sensitive, and written to the chain only with sendReference.',
    }),
    sendReference: z.boolean().optional().meta({
      description:
        "Sends the reference with the transaction, so that the recipient's statement shows it. Needs reference and token. Every member can read the reference of a public transaction.",
    }),
    accept: acceptField,
    reviewedVersion: reviewedVersionField,
    keyGenerated: z.boolean().optional().meta({
      description:
        'Set this if your program generated the Idempotency-Key, and would generate another when its user starts it again. Without a reference, the request is then compared with earlier ones, like one without a key.',
    }),
    dryRun: z.boolean().optional().meta({
      description: 'Returns the verdict and the remaining limits, and signs nothing. Needs no session or password.',
    }),
    wait: waitSeconds,
  })
  .meta({ id: 'Transfer' });
export type TransferBody = z.output<typeof transferBody>;

export async function transferOf(
  context: TransferContext,
  body: TransferBody,
  addressOf: AddressOf,
  repeating?: Account,
): Promise<Transfer> {
  const account = accountOf(context, body.account, repeating);
  const recipient = addressOf(body.receiver, 'receiver');
  const token = body.token === undefined ? undefined : checked(body.token, 'token');
  const operation = operationOf(body);
  const sendReference = sendReferenceOf(body);
  const privacy = privacyOf(context, body);
  if (body.amountTyped) refuseTwoReadings(body.amount);
  context.assertUsable();
  const amount = parseAmount(body.amount, await unitOf(context, chainOf(context, privacy), body, token));
  return { account, token, operation, recipient, amount, reference: body.reference, sendReference, privacy };
}

/** A program's "1.250" has a decimal point, but the person who types it may mean thousands. */
function refuseTwoReadings(amount: string): void {
  const both = twoReadings(amount);
  if (both === undefined) return;
  throw invalidParams('amount: is ambiguous, because its separator can mark thousands or decimal places', {
    field: 'amount',
    action: `Write ${both.point} or ${both.comma}.`,
  });
}

function operationOf({ operation, token }: TransferBody): Transfer['operation'] {
  if (operation !== 'mint') return undefined;
  if (token !== undefined) return operation;
  throw invalidParams("token: the chain's native coin cannot be minted", {
    field: 'token',
    action: 'Set token to the address of the token to mint.',
  });
}

export function sendReferenceOf(body: TransferBody): Transfer['sendReference'] {
  if (!body.sendReference) return undefined;
  const missing = (['reference', 'token'] as const).find((field) => body[field] === undefined);
  if (missing === undefined) return true;
  throw invalidParams(`sendReference: needs a ${missing}`, {
    field: 'sendReference',
    action: `Set ${missing}, or remove sendReference.`,
  });
}

export function privacyOf({ privates }: TransferContext, body: TransferBody): PrivateArgs | undefined {
  const privacy = privateArgs(body);
  if (privacy === undefined) return undefined;
  if (body.token === undefined) {
    throw invalidParams("privateFor: the chain's native coin cannot be transferred privately", {
      field: 'privateFor',
      action: 'Set token to the address of a private token, or remove privateFor.',
    });
  }
  if (!privates?.available()) throw privateNotAvailable(privates?.host);
  return privacy;
}

export function accountOf(
  { accounts }: TransferContext,
  nameOrAddress: string | undefined,
  repeating: Account | undefined,
): Account {
  if (repeating !== undefined && (nameOrAddress === undefined || isNamed(repeating, nameOrAddress))) return repeating;
  const named = accounts.known().find((account) => isNamed(account, nameOrAddress));
  if (named !== undefined && accounts.payers(named).length > 0) return named;
  const active = accounts.list();
  const payers = active[0] === undefined ? [] : accounts.payers(active[0]);
  const isOneAccount = nameOrAddress === undefined && payers.length === active.length;
  return namedAccount(isOneAccount ? payers.slice(0, 1) : active, nameOrAddress);
}

export async function unitOf(
  { state, units }: TransferContext,
  chain: ChainClient,
  body: TransferBody,
  token: string | undefined,
): Promise<Unit | undefined> {
  if (body.amountUnits === 'base') return undefined;
  if (token === undefined) return COIN;
  // The public state would report a private token as no token at all.
  if (!body.privateFor) await state?.refusePublicTo(token, transferData(token, 0n));
  // Not from the cache, because these decimals decide what is signed.
  const unit = await readUnit(chain, token);
  if (unit.decimals === undefined) throw noDecimals(token);
  units.remember(token, unit);
  return unit;
}
