import type { Caller } from '../../../base/caller.ts';
import { invalidParams } from '../../../base/errors.ts';
import { signRaw, unsignedTransaction } from '../../accounts/sign.ts';
import { auditEntry, transactionPurpose, withRules } from '../../audit/entry.ts';
import { authorize, type SignerContext } from './context.ts';
import { costOf } from './prepare.ts';
import { intentOf, requested } from './request.ts';
import { prepareInTurn } from './simulate.ts';

/**
 * eth_signTransaction. Allocates no nonce, and returns the raw transaction as hex with 0x. A private transaction has
 * its payload stored in Tessera, and must be sent with eth_sendRawPrivateTransaction.
 */
export async function signTransactionOnly(context: SignerContext, params: unknown, caller: Caller): Promise<string> {
  const { request, account } = requested(context, params);
  const { nonce } = request;
  if (nonce === undefined) {
    throw invalidParams('nonce: is required for eth_signTransaction', {
      field: 'nonce',
      action: 'Set the nonce, or use eth_sendTransaction, which assigns it.',
    });
  }
  const intent = intentOf('eth_signTransaction', request);
  const origin = await authorize(context, caller, account, intent);
  const reauthorize = () => authorize(context, caller, account, intent);
  const { body: estimated, withHeadroomAt } = await prepareInTurn(context, request, caller, { reauthorize });
  const larger = withHeadroomAt(nonce);
  // The whole gas limit is charged to the daily limit without a refund, so headroom is added only where gas is free.
  const body = larger !== undefined && costOf(larger) === costOf(estimated) ? larger : estimated;
  const unsigned = unsignedTransaction(body, nonce);
  // Anyone with the signed bytes can send them, so their cost counts against the daily limit like a send.
  const priced = { ...intent, cost: costOf(body) };
  const rules = (await context.policies?.spend(caller, account, priced)) ?? [];
  const purpose = transactionPurpose(body, nonce);
  await context.audit.write(auditEntry(withRules(origin, rules), account, unsigned.digest, purpose));
  return context.timed('sign-transaction', () => signRaw(context.hsm, account, unsigned));
}
