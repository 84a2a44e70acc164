/** Gives the routes of payee proposals their access to the quorum. */
import { MAX_LISTED_EDITS, type PayeeProposal } from '@quorum-operator/common/contracts/payees.ts';
import { z } from 'zod';
import type { Queries } from '../../adapters/store/store.ts';
import type { Caller } from '../../base/caller.ts';
import { changeClosed, changeRefused, mayNotPropose, noSuchRecord, policiesNotLoaded } from '../../base/errors.ts';
import { isSameUser } from '../../base/identity.ts';
import type { Origin } from '../audit/entry.ts';
import { knownAddresses } from '../configuration/describe.ts';
import type { ProposalVotes } from '../payees/proposal-routes.ts';
import { editsOf } from '../payees/rows.ts';
import type { PolicyAuthorizer } from '../policies/authorizer.ts';
import { mayUseAccount } from '../policies/check.ts';
import { closeChange } from './changes.ts';
import { editableLists, openProposal } from './payee-proposals.ts';
import { payeeSources } from './records.ts';
import type { ChangeServices } from './routes.ts';
import { type Change, changeById, payeeProposals } from './rows.ts';
import { inQuorumTransaction, readState } from './state.ts';
import { briefView } from './views.ts';
import { replacedBy, waitingPayments } from './waiting-payments.ts';

interface ProposalContext extends ChangeServices, Pick<ProposalVotes, 'authenticate'> {
  readonly policies: PolicyAuthorizer | undefined;
}

async function proposalView(queries: Queries, change: Change): Promise<PayeeProposal> {
  const edits = await editsOf(queries, change.id);
  const { summary } = change.outline;
  return { ...briefView(change), summary, edits: edits.slice(0, MAX_LISTED_EDITS), count: edits.length };
}

const originOf = ({ identity }: Caller, method: string, rules: readonly string[]): Origin => ({
  who: identity,
  method,
  verdict: { result: 'allowed', rules: [...rules] },
});

function withdraw(context: ProposalContext, caller: Caller, method: string, id: string): Promise<Change> {
  const origin = originOf(caller, method, caller.rules);
  return inQuorumTransaction(context, origin, async (transaction) => {
    const isId = z.uuid().safeParse(id).success;
    const change = isId ? await changeById(transaction.queries, context.organization, id) : undefined;
    if (change?.kind !== 'payees') throw noSuchRecord('this proposal', 'Use an id from GET /v1/payee-proposals.');
    if (!isSameUser(change.requester, caller.identity))
      throw changeRefused('only its proposer can withdraw a proposal', 'Ask an administrator to reject it.');
    if (change.state === 'withdrawn') return change;
    if (change.state !== 'pending') throw changeClosed(change.state);
    return closeChange(transaction, change, 'withdrawn');
  });
}

export function proposalVotes(context: ProposalContext): ProposalVotes {
  const { store, organization, accounts, policies, authenticate } = context;
  return {
    authenticate,
    assertMayPropose(caller) {
      const snapshot = policies?.engine.snapshot();
      if (policies !== undefined && snapshot === undefined) throw policiesNotLoaded();
      if (snapshot && !accounts.list().some((account) => mayUseAccount(snapshot, caller, account)))
        throw mayNotPropose();
    },
    async editableLists() {
      const lists = await editableLists({ ...context, ...(await readState(store, context)), queries: store });
      return { ...lists, known: await knownAddresses(payeeSources(context, store), lists.configuration) };
    },
    waitingPayments: (caller, edits) => waitingPayments(context, replacedBy(edits), caller),
    async open(caller, method, rules, edits) {
      const origin = originOf(caller, method, rules);
      const change = await inQuorumTransaction(context, origin, (transaction) => openProposal(transaction, edits));
      await context.refresh();
      return proposalView(store, change);
    },
    withdraw: async (caller, method, id) => proposalView(store, await withdraw(context, caller, method, id)),
    async list({ identity }) {
      const proposals: PayeeProposal[] = [];
      for (const each of await payeeProposals(store, organization, identity))
        proposals.push(await proposalView(store, each));
      return proposals;
    },
  };
}
