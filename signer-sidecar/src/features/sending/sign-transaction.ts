import { randomUUID } from 'node:crypto';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import type { Caller } from '../../base/caller.ts';
import { invalidParams, throwDatabaseError } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { signUnsigned, unsignedTransaction } from '../accounts/sign.ts';
import { auditEntry, transactionPurpose, withRules } from '../audit/entry.ts';
import { costOf } from '../gas/prepare.ts';
import { lockedChange, unlockedAccount } from '../nonces/locked.ts';
import { acceptanceRules, reasonsOf } from '../payments/acceptance.ts';
import { approved, type Granted, unlessUnapproved } from '../policies/authorizer.ts';
import { intentOf } from '../transactions/request.ts';
import { insertSignedHashes } from '../transactions/rows.ts';
import { insertSignedTransfer } from '../transactions/signed-transfer-rows.ts';
import { chargeFirst } from './admission.ts';
import type { SendContext } from './context.ts';
import { prepareInTurn, requested } from './preparation.ts';

/**
 * eth_signTransaction. Allocates no nonce, and returns the raw transaction as hex with 0x. A private transaction has
 * its payload stored in Tessera, and must be sent with eth_sendRawPrivateTransaction.
 */
export async function signTransactionOnly(context: SendContext, params: unknown, sender: Caller): Promise<string> {
  const { request, account } = requested(context, params);
  const caller = { ...sender, accept: request.accept };
  const { nonce } = request;
  if (nonce === undefined) {
    throw invalidParams('nonce: is required for eth_signTransaction', {
      field: 'nonce',
      action: 'Set the nonce, or use eth_sendTransaction, which assigns it.',
    });
  }
  const intent = intentOf('eth_signTransaction', request);
  return context.authorization.auditingRefusals(caller, account, intent, async () => {
    const origin = approved(await context.authorization.authorize(caller, account, intent));
    const prepared = approved(await prepareInTurn(context, { request, account, caller, intent }));
    const { body: estimated, withHeadroomAt, forEmptyPayee, privateSend, examination } = prepared;
    await context.allocator.compareRecently(account.address).catch(throwDatabaseError);
    const unlocked = unlockedAccount(context, account);
    await context.policies?.confirmed.check(unlocked, caller, intent).catch(throwDatabaseError);
    const doubts = await examination.settle(unlocked);
    const larger = withHeadroomAt(nonce);
    // The whole gas limit is charged to the daily limit without a refund, so headroom is added only where gas is free.
    const free = larger !== undefined && costOf(larger) === costOf(estimated) ? larger : undefined;
    const { body, granted } = await chargeFirst([free, forEmptyPayee, estimated], async (each) => ({
      body: each,
      granted: await spend(context, caller, account, { ...intent, cost: costOf(each) }),
    }));
    const unsigned = unsignedTransaction(body, nonce);
    const { payment, unit, payee } = context.authorization.recorded(caller, account, intent);
    const purpose = transactionPurpose(body, nonce, { payment, call: context.authorization.recordedCall(intent) });
    const rules = [...(granted ? [granted.rule] : []), ...acceptanceRules(reasonsOf(doubts))];
    const allowed = withRules(origin, rules, granted?.policyVersion);
    const entry = auditEntry(allowed, account, unsigned.digest, purpose);
    const sign = (hsm: HsmClient) => signUnsigned(hsm, account, unsigned);
    const { raw, hash } = await context.signatures.standalone(account, entry, 'sign-transaction', sign);
    if (payment === undefined)
      return insertSignedHashes(context.store, { address: account.address, nonce }, [hash]).then(
        () => raw,
        throwDatabaseError,
      );
    const { issuer, subject } = caller.identity;
    const signer = { address: account.address, node: context.audit.node, issuer, subject };
    const transfer = { id: randomUUID(), nonce, hash, privateSend, payment, policyVersion: granted?.policyVersion };
    // The bytes leave the gateway only once the payment is recorded.
    await insertSignedTransfer(context.store, { ...signer, ...transfer, unit, payee }).catch(throwDatabaseError);
    return raw;
  });
}

/** Anyone with the signed bytes can send them, so they count against the daily limits like a send, without a refund. */
async function spend(
  context: SendContext,
  caller: Caller,
  account: Account,
  intent: Intent,
): Promise<Granted | undefined> {
  const { policies, freezes } = context;
  if (policies === undefined) return undefined;
  const best = approved(unlessUnapproved(await policies.screen(caller, account, intent)));
  if (best.budgets.length === 0) return best;
  return lockedChange(context, account, async (locked) => {
    const id = randomUUID();
    await freezes.check(account, locked.queries);
    const granted = approved(await policies.charge(locked, id, caller, account, intent));
    await locked.save(new Map([[id, 0]]));
    return granted;
  });
}
