import type { PayeeList, PayeeProposal, PayeeProposalList } from '@quorum-operator/common/contracts/payees.ts';
import { command, type Runnable, type ValuesOf } from '../base/command-line.ts';
import { printableJson } from '../base/printable.ts';
import { explainMissingRoute } from '../gateway/client.ts';
import { signerGatewayOptions, withGateway } from '../gateway/options.ts';
import { proofOptions } from '../gateway/proof.ts';
import { readPaymentFile } from './file.ts';
import { callProposals, type ProposalRequest, propose } from './payee-proposal.ts';
import { renderConflicts, renderProposal } from './payee-text.ts';
import { type Listing, listOutputOption, renderList } from './rows.ts';

const payeeListing: Listing<PayeeList['payees'][number]> = {
  name: 'payees',
  columns: { address: ({ address }) => address, name: ({ name }) => name },
  text: { source: ({ source }) => source },
  brief: ['address', 'name'],
  occasional: ['source'],
};

const options = {
  '-f, --file <FILE>': 'For propose: CSV file with the columns name, address and optionally action (remove)',
  '-y, --yes': 'Do not ask before proposing a file or a changed address',
  '--dry-run': 'Only show the edits and warnings',
  '--fail-on-warning': 'Propose nothing if there is a warning',
  ...listOutputOption,
  ...proofOptions,
  ...signerGatewayOptions,
} as const;

type Values = ValuesOf<typeof options>;

const USAGE = [
  '[list|proposals] [options]',
  'propose NAME ADDRESS|--file FILE [options]',
  'remove NAME [options]',
  'withdraw ID [options]',
];

export const payees: Runnable = command({
  name: 'payees',
  usage: USAGE,
  description: `List the names that you can give as a recipient. With spec.selfServicePayees, propose edits for administrators to confirm. See docs/policies.md.

Permissions: access to the gateway (docs/gateway-access.md). The JWT needs the scope rpc://eth_sendTransaction or, for lists, signer:payments:read.`,
  examples: { 'List the payees': '-n demo-alpha --token-file token.jwt' },
  arguments: '[action] [name] [address]',
  actions: {
    list: 'List the payees. propose --file accepts the CSV output.',
    propose: 'Propose new payees or addresses.',
    'remove NAME': 'Propose a removal.',
    proposals: 'List waiting proposals, and your decided ones.',
    'withdraw ID': 'Withdraw your proposal.',
  },
  options,
  once: ['file'],
  async run(values, [action = 'list', ...rest]) {
    const { output } = values;
    const request = await requestOf(action, rest, values.file);
    const misplaced = (['file', 'dry-run'] as const).find((name) => values[name]);
    if (request === undefined && misplaced) throw usageError(`--${misplaced} does not fit these arguments`);
    if (action === 'list' && rest.length === 0) await list(values);
    else if (output === 'csv') throw new Error('-o csv is only for payees list');
    else if (request) await withGateway(values, (gateway) => propose(gateway, request, { ...values, output }));
    else if (action === 'proposals' && rest.length === 0) await listProposals(values);
    else if (action === 'withdraw' && rest.length === 1) await withdraw(values, rest[0]!);
    else throw usageError('unexpected arguments. Put a name with spaces in quotation marks');
    return 0;
  },
});

const usageError = (problem: string): Error =>
  new Error(`${problem}. Usage: kubectl quorum payees ${USAGE.join(', or ').replaceAll(' [options]', '')}`);

/** Returns undefined unless the arguments are a complete proposal. */
async function requestOf(
  action: string,
  [name, address]: readonly string[],
  file: string | undefined,
): Promise<ProposalRequest | undefined> {
  if (name === undefined)
    return action === 'propose' && file !== undefined ? { file: await readPaymentFile(file) } : undefined;
  if (file !== undefined) return undefined;
  if (address === undefined) return action === 'remove' ? { remove: [name] } : undefined;
  return action === 'propose' ? { payees: [{ name, address }] } : undefined;
}

async function list(values: Values): Promise<void> {
  const { output } = values;
  const found = await withGateway(values, (gateway) =>
    gateway.call<PayeeList>('GET', '/v1/payees').catch(explainMissingRoute('payees')),
  );
  process.stdout.write(output === 'json' ? printableJson(found) : renderList(payeeListing, found.payees, output));
  process.stderr.write(renderConflicts(found));
}

async function listProposals(values: Values): Promise<void> {
  const found = await withGateway(values, (gateway) => callProposals<PayeeProposalList>(gateway, 'GET'));
  const text = found.proposals.map(renderProposal).join('\n') || 'No proposals found.\n';
  process.stdout.write(values.output === 'json' ? printableJson(found) : text);
}

async function withdraw(values: Values, id: string): Promise<void> {
  if (!/^[0-9a-f-]{36}$/i.test(id))
    throw new Error('expected the ID of a proposal. List them with kubectl quorum payees proposals');
  const proposal = await withGateway(values, (gateway) =>
    callProposals<PayeeProposal>(gateway, 'POST', `/${id}/withdraw`),
  );
  process.stdout.write(values.output === 'json' ? printableJson(proposal) : renderProposal(proposal));
}
