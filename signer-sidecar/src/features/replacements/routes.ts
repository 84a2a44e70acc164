import { z } from 'zod';
import { noSuchTransaction, throwDatabaseError } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import { type RestRequest, type RestResponse, type RestRoute, route } from '../../base/rest-route.ts';
import { isAdministrator } from '../../base/rest-shared.ts';
import { namedAccount } from '../accounts/accounts.ts';
import { transactionById } from '../payments/history-rows.ts';
import { cancelHeldRoute } from './held-route.ts';
import { type ReplacementContext, replaceTransaction } from './replace.ts';
import { type ReplaceableRow, rowAtNonce, rowById } from './rows.ts';

const replaceBody = z
  .strictObject({
    cancel: z.boolean().optional().meta({
      description: 'Sends an empty transaction with the same nonce instead, or closes a held transaction at once.',
    }),
    gasPrice: z
      .string()
      .regex(/^[0-9]{1,30}$/, 'must be a whole number of wei')
      .optional()
      .meta({ description: "Wei per gas. Defaults to the network's price, and at least a tenth more than before." }),
  })
  .prefault({});

const replacement = z
  .strictObject({
    id: z.uuid(),
    account: z.string(),
    nonce: z.int(),
    hash: z
      .string()
      .meta({ description: 'The hash of the replacement, or of the held transaction that was cancelled.' }),
    gasPrice: z.string(),
    cancel: z.boolean(),
    held: z
      .literal(true)
      .optional()
      .meta({ description: 'Set if the signer held the transaction, so that nothing was sent.' }),
    next: z
      .int()
      .optional()
      .meta({ description: "The nonce of the account's next transaction that offers too little." }),
  })
  .meta({ id: 'Replacement' });

export function replacementRoutes(context: ReplacementContext): RestRoute[] {
  return [
    route({
      method: 'POST',
      path: '/v1/transactions/{id}/replace',
      quorum: 'notNeeded',
      scope: 'rpc://eth_sendTransaction',
      summary: 'Reprices or cancels an unmined transaction, as its sender or an administrator.',
      note: "Also requires the user's session or password.",
      credentials: ['session', 'password'],
      params: z.object({ id: z.string().meta({ description: "The transaction's id or hash, or <account>:<nonce>." }) }),
      body: replaceBody,
      responses: {
        202: {
          description:
            'The replacement was sent, unless the transaction was held. The earlier transaction can still be mined instead.',
          body: replacement,
        },
      },
      handle: (request) => replace(context, request).catch(throwDatabaseError),
    }),
    cancelHeldRoute(context),
  ];
}

async function replace(
  context: ReplacementContext,
  { params, caller, body }: RestRequest<z.output<typeof replaceBody>>,
): Promise<RestResponse> {
  const row = await findRow(context, params.id!);
  if (row === undefined || !(isAdministrator(caller) || isSameUser(row, caller.identity)))
    throw noSuchTransaction(
      'Only its sender or an administrator can replace a transaction that the gateway sent. Check the id and your token.',
    );
  const sent = await replaceTransaction(context, row, caller, {
    cancel: body.cancel === true,
    gasPrice: body.gasPrice === undefined ? undefined : BigInt(body.gasPrice),
    isAdministrator: isAdministrator(caller),
  });
  const { id, address: account, nonce } = row;
  return { status: 202, body: { id, account, nonce, ...sent, gasPrice: String(sent.gasPrice) } };
}

async function findRow({ store, accounts }: ReplacementContext, name: string): Promise<ReplaceableRow | undefined> {
  const [, account, nonce] = /^(.+):([0-9]{1,15})$/.exec(name) ?? [];
  if (account !== undefined) return rowAtNonce(store, namedAccount(accounts.known(), account).address, Number(nonce));
  const found = await transactionById(store, name);
  return found && rowById(store, found.id);
}
