/** Creates the object that a route acts on, so that a large input reaches the code that uses and stores it. */
import { randomUUID } from 'node:crypto';
import { oddTokenCreation } from '@quorum-operator/signer-sidecar/test/erc20/odd-tokens.ts';
import { ISSUER } from '@quorum-operator/signer-sidecar/test/gateway/gateway-fixture.ts';
import { addressOf } from '@quorum-operator/tools/bench/large-inputs/input.ts';
import type { Treasury } from './treasury.ts';

const REASON = { reason: 'large inputs' };

export interface Targets {
  /** Returns the path for a route of the OpenAPI document. */
  pathOf(route: string): Promise<string>;
  /** Undoes a freeze, which would make later routes refuse their input unread. */
  restore(route: string): Promise<unknown>;
}

/** Declares policies under which `adele` may sign anything, and approve the payments of role `payer`. */
export async function declareTargets(treasury: Treasury, token: string): Promise<Targets> {
  const queued = await treasury.sendFromOutside(null, oddTokenCreation('queued', treasury.account, 10n ** 18n));
  const methods = ['eth_sendTransaction', 'eth_signTransaction', 'eth_sign', 'eth_signTypedData_v4'] as const;
  await treasury.declare(
    [
      { name: 'all', users: [{ subject: 'adele' }], methods: [...methods], contractCreation: true },
      { name: 'approved', roles: ['payer'], tokens: [{ address: token, approval: { roles: ['approver'] } }] },
    ],
    { selfServicePayees: true },
  );
  let count = 0;
  let proposal: string | undefined;
  const payment = (): object => ({ token, receiver: addressOf(++count), amount: '1', reference: randomUUID() });
  const freeze = () => treasury.call('adele', '/v1/accounts/default/freeze', REASON);
  const create: Record<string, (action: string) => Promise<string>> = {
    accounts: async (action) => (action === 'freeze' ? 'default' : freeze().then(() => 'default')),
    approvals: async () => (await treasury.pay('alice', payment())).body.id,
    async changes() {
      // A refused input leaves its proposal waiting, and a user may have only 20 of those.
      if (proposal !== undefined) await treasury.call('adele', `/v1/changes/${proposal}/reject`, REASON);
      const payees = [{ name: `Supplier ${randomUUID()}`, address: addressOf(++count) }];
      const { body } = await treasury.call('alice', '/v1/payee-proposals', { payees });
      proposal = body.proposal?.id;
      if (proposal === undefined) throw new Error(`the proposal was refused: ${JSON.stringify(body)}`);
      return proposal;
    },
    // The token moves nothing, so the payment can be settled.
    transactions: async () =>
      (await treasury.pay('adele', { ...payment(), token: queued, wait: 30 })).body.transactionId,
    users: async () =>
      (await treasury.call('adele', '/v1/users', { issuer: ISSUER, subject: randomUUID() })).body.user.id,
  };
  return {
    async pathOf(route) {
      const [, collection, action] = /^\/v1\/([\w-]+)\/\{\w+\}\/(.+)$/.exec(route) ?? [];
      return collection === undefined ? route : `/v1/${collection}/${await create[collection]!(action!)}/${action}`;
    },
    restore: async (route) =>
      route.startsWith('/v1/accounts/') && treasury.call('adele', '/v1/accounts/default/unfreeze', REASON),
  };
}
