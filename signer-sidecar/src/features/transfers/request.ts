import { COIN, type Unit } from '@quorum-operator/common/ethereum/amounts.ts';
import { getAddress } from 'ethers';
import { z } from 'zod';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { tokenCallData, transferData } from '../../adapters/geth/erc20.ts';
import { readUnit } from '../../adapters/geth/token-units.ts';
import { invalidParams, privateNotAvailable } from '../../base/errors.ts';
import type { TransactionIntent } from '../../base/intent.ts';
import { type PrivateArgs, privateArgs, privateFields } from '../../base/private-args.ts';
import type { Account } from '../accounts/accounts.ts';
import { noDecimals, parseAmount } from '../payments/amount.ts';
import type { SignerContext } from '../sending/context.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import { intentOf } from '../transactions/request.ts';

const DEFAULT_WAIT_SECONDS = 10;
const MAX_WAIT_SECONDS = 60;

export const address = z.string().regex(/^0x[0-9a-fA-F]{40}$/, 'must be an address: 0x and 40 hex digits');

export const waitSeconds = z.int().min(0).max(MAX_WAIT_SECONDS).default(DEFAULT_WAIT_SECONDS).meta({
  description: 'Seconds to wait for the receipt. If none arrives in time, the response is 202 with an id to poll.',
});

/** Normalized, so that two copies of one invoice number are equal. */
export const reference = z
  .string()
  .trim()
  .normalize('NFC')
  .min(1)
  .max(140)
  .refine((text) => !/[\p{C}\p{Zl}\p{Zp}]/u.test(text), 'must not contain control or invisible characters');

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
    receiver: address.meta({
      description: 'Address of the recipient. A mixed-case address must have a valid EIP-55 checksum.',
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
    reference: reference.optional().meta({
      description:
        'Identifies the payment, such as an invoice number. The account pays a reference only once, whoever sends it. Case-sensitive, and not written to the chain.',
    }),
    dryRun: z.boolean().optional().meta({
      description: 'Returns the verdict and the remaining limits, and signs nothing. Needs no session or password.',
    }),
    wait: waitSeconds,
  })
  .meta({ id: 'Transfer' });
export type TransferBody = z.output<typeof transferBody>;

/** A validated transfer. Addresses are in lower case. */
export interface Transfer {
  readonly account: Account;
  /** Absent for the native coin. */
  readonly token: string | undefined;
  /** Absent for a transfer of existing funds. */
  readonly operation?: 'mint' | undefined;
  readonly recipient: string;
  /** In base units. */
  readonly amount: bigint;
  readonly reference: string | undefined;
  readonly privacy: PrivateArgs | undefined;
}

/** @param repeating the account of the transaction or approval request that the request may repeat */
export async function transferOf(
  context: SignerContext,
  body: TransferBody,
  repeating: Account | undefined,
): Promise<Transfer> {
  const account = accountOf(context, body.account, repeating);
  const recipient = checked(body.receiver, 'receiver');
  const token = body.token === undefined ? undefined : checked(body.token, 'token');
  const operation = operationOf(body);
  const privacy = privacyOf(context, body);
  context.assertUsable();
  const amount = parseAmount(body.amount, await unitOf(context, chainOf(context, privacy), body, token));
  return { account, token, operation, recipient, amount, reference: body.reference, privacy };
}

export function requestOf(transfer: Transfer): TransactionRequest {
  const { account, token, recipient, amount, privacy } = transfer;
  return token === undefined
    ? { from: account.address, to: recipient, value: amount, data: '0x' }
    : { from: account.address, to: token, value: 0n, data: tokenCallData(transfer), private: privacy };
}

export function transferIntent(transfer: Transfer): TransactionIntent {
  return { ...intentOf('eth_sendTransaction', requestOf(transfer)), isTransfer: true, reference: transfer.reference };
}

/** Returns the nodes that have the token's state. */
export function chainOf({ chain, state }: SignerContext, privacy: PrivateArgs | undefined): ChainClient {
  return privacy === undefined ? chain : (state ?? chain);
}

function operationOf({ operation, token }: TransferBody): Transfer['operation'] {
  if (operation !== 'mint') return undefined;
  if (token !== undefined) return operation;
  throw invalidParams("token: the chain's native coin cannot be minted", {
    field: 'token',
    action: 'Set token to the address of the token to mint.',
  });
}

function privacyOf({ privates }: SignerContext, body: TransferBody): PrivateArgs | undefined {
  const privacy = privateArgs(body);
  if (privacy === undefined) return undefined;
  if (body.token === undefined) {
    throw invalidParams("privateFor: the chain's native coin cannot be transferred privately", {
      field: 'privateFor',
      action: 'Set token to the address of a private token, or remove privateFor.',
    });
  }
  if (!privates?.available()) throw privateNotAvailable();
  return privacy;
}

function accountOf(
  { accounts }: SignerContext,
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

function isNamed(account: Account, nameOrAddress: string | undefined): boolean {
  return account.name === nameOrAddress || account.address === nameOrAddress?.toLowerCase();
}

/** @throws RpcError that lists the accounts */
export function namedAccount(list: readonly Account[], nameOrAddress: string | undefined): Account {
  if (nameOrAddress === undefined && list.length === 1) return list[0]!;
  const found = list.find((account) => isNamed(account, nameOrAddress));
  if (found !== undefined) return found;
  const names = list.map(({ name }) => name).join(', ');
  throw invalidParams(`account: ${nameOrAddress === undefined ? 'is required' : 'is not an account of this signer'}`, {
    field: 'account',
    accounts: list.map(({ name, address: own }) => ({ name, address: own })),
    action: `Use one of ${names} (GET /v1/accounts lists them).`,
  });
}

/** Returns the address in lower case. A mixed-case address must have a valid checksum. */
function checked(text: string, field: string): string {
  try {
    return getAddress(text).toLowerCase();
  } catch {
    throw invalidParams(`${field}: invalid EIP-55 address checksum`, { field, action: 'Check the address for typos.' });
  }
}

async function unitOf(
  { state, units }: SignerContext,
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
