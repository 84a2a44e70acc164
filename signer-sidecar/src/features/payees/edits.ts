/** Turns requested payees into edits of the organization's own list, under the rules of `spec.payees`. */
import { MAX_NAME_LENGTH, MAX_PAYEES, type Payee, payee as payeeSchema } from '@quorum-operator/common/api/payees.ts';
import { sortedJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { PayeeEdit } from '@quorum-operator/common/contracts/payees.ts';
import type { FileProblem } from '@quorum-operator/common/contracts/payment-file.ts';
import { payeeAddress, payeeBook, payeeKey, payeesProblem } from '@quorum-operator/common/policies/payees.ts';
import { getAddress, isAddress } from 'ethers';
import { mapPaced, paced } from '../../base/paced.ts';
import { isSameAddress, mergePayees, rivalsIn } from './merge.ts';
import { MAX_TEXT_LENGTH } from './names.ts';

export interface PayeeLists {
  readonly spec: readonly Payee[];
  readonly own: readonly Payee[];
}

/** Without an address, it requests a removal. */
export interface RequestedPayee {
  readonly line?: number | undefined;
  readonly name: string;
  readonly address?: string | undefined;
}

export interface PayeePlan {
  /** Sorted by name. */
  readonly edits: PayeeEdit[];
  readonly unchanged: number;
  readonly errors: FileProblem[];
}

const ASK_EDITOR = 'Ask the person who edits the HsmSigner to change spec.payees.';

export const payeeText = ({ name, address }: Payee): string => `${JSON.stringify(name)} (${address})`;

export const addedBy = (edits: readonly PayeeEdit[]): Payee[] =>
  edits.flatMap(({ name, address }) => (address === undefined ? [] : { name, address }));

export function withEdits(own: readonly Payee[], edits: readonly PayeeEdit[]): Payee[] {
  const edited = new Set(edits.map(({ name }) => name));
  return [...own.filter(({ name }) => !edited.has(name)), ...addedBy(edits)];
}

export async function planEdits({ spec, own }: PayeeLists, requested: readonly RequestedPayee[]): Promise<PayeePlan> {
  const [inSpec, inOwn] = [await paced(() => indexOf(spec)), await paced(() => indexOf(own))];
  const errors: FileProblem[] = [];
  const seen = new Map<string, RequestedPayee>();
  const lines = new Map<PayeeEdit, number | undefined>();
  let unchanged = 0;
  await mapPaced(requested, (entry) => {
    const { line, address } = entry;
    // Pasted text and wrapped cells have no-break spaces and line breaks.
    const typed = entry.name.replace(/\s+/g, ' ').trim();
    const [current, declared] = [inOwn.find(typed), inSpec.find(typed)];
    const name = current?.name ?? typed;
    const earlier = seen.get(payeeKey(name));
    const problem =
      (address === undefined ? !current && removalProblem(name, declared) : entryProblem({ name, address })) ||
      (earlier && !isSameAddress(earlier.address, address) && repetition(name, earlier));
    if (problem) errors.push({ line, ...problem });
    if (problem || earlier) return;
    seen.set(payeeKey(name), entry);
    if (isSameAddress((current ?? declared)?.address, address)) unchanged += 1;
    else lines.set({ name, address: address && getAddress(address), formerAddress: current?.address }, line);
  });
  const edits = [...lines.keys()].sort((one, other) => (one.name < other.name ? -1 : 1));
  const after = withEdits(own, edits);
  const edited = new Set(edits.map(({ name }) => name));
  const addedRivals = await paced(() => rivalsIn(addedBy(edits)));
  await mapPaced(lines, ([{ name, address }, line]) => {
    if (address === undefined) return;
    const [declared] = inSpec.rivals({ name, address });
    const known = declared ?? [...inOwn.rivals({ name, address })].find((other) => !edited.has(other.name));
    const [rival] = known ? [known] : addedRivals({ name, address });
    if (rival) errors.push({ line, ...conflict({ name, address }, rival, rival === declared) });
  });
  const mayBeFull = after.length > own.length && after.length + spec.length > MAX_PAYEES;
  if (mayBeFull && Math.max(after.length, mergePayees(spec, after).payees.length) > MAX_PAYEES)
    errors.push({
      reason: 'too_many_payees',
      message: `a signer can have ${MAX_PAYEES.toLocaleString('en')} payees`,
      action: 'Propose fewer payees, or remove some that you no longer pay.',
    });
  return { edits, unchanged, errors };
}

/** Returns the reason why edits that were planned for earlier lists would now fail, or would do something else. */
export async function obstacleTo(lists: PayeeLists, planned: readonly PayeeEdit[]): Promise<string | undefined> {
  const { edits, errors } = await planEdits(lists, planned);
  const shown = new Set(planned.map(sortedJson));
  const other = edits.find((edit) => !shown.has(sortedJson(edit)));
  return errors[0]?.message ?? (other && `${JSON.stringify(other.name)} is no longer as it was shown`);
}

interface PayeeIndex {
  /** Finds a payee by a name as a payer would type it. */
  find(name: string): Payee | undefined;
  readonly rivals: ReturnType<typeof rivalsIn>;
}

/** Every waiting proposal is planned against the same lists. */
const indexes = new WeakMap<readonly Payee[], PayeeIndex>();

function indexOf(list: readonly Payee[]): PayeeIndex {
  if (!indexes.has(list)) {
    const book = payeeBook(list);
    const byAddress = new Map(list.map((payee) => [payee.address.toLowerCase(), payee]));
    indexes.set(list, { find: (name) => byAddress.get(payeeAddress(book, name) ?? ''), rivals: rivalsIn(list) });
  }
  return indexes.get(list)!;
}

function entryProblem({ name, address }: Payee): FileProblem | undefined {
  if (!payeeSchema.shape.address.safeParse(address).success || !isAddress(address)) {
    const fault = /^0x[0-9a-f]{40}$/i.test(address) ? 'has a wrong EIP-55 checksum' : 'must be 0x and 40 hex digits';
    const action = 'Copy the address again from a source that you trust.';
    return { column: 'address', reason: 'invalid_address', message: `the address ${fault}`, action };
  }
  const issue = payeeSchema.shape.name.safeParse(name).error?.issues[0];
  const rule = issue && (issue.code === 'custom' ? issue.message : `must have 1 to ${MAX_NAME_LENGTH} characters`);
  // Names are compared in this form, in which one ligature can be 18 characters.
  const expansion = name.normalize('NFKD').length > MAX_TEXT_LENGTH && 'has too many ligatures or accents';
  const fault = name.isWellFormed() ? (rule ?? expansion) : 'has an incomplete character';
  const message = fault ? `the name ${fault}` : payeesProblem([{ name, address }]);
  return message ? { column: 'name', reason: 'invalid_name', message, action: 'Type the name again.' } : undefined;
}

function removalProblem(name: string, declared: Payee | undefined): FileProblem {
  const quoted = JSON.stringify(name.slice(0, 100));
  return declared
    ? { column: 'name', reason: 'declared_payee', message: `${quoted} is in spec.payees`, action: ASK_EDITOR }
    : { column: 'name', reason: 'unknown_payee', message: `${quoted} is not a payee`, action: 'Check the spelling.' };
}

const repetition = (name: string, { line }: RequestedPayee): FileProblem => ({
  column: 'name',
  reason: 'repeated_payee',
  message: `${JSON.stringify(name)} is listed twice, with different edits${line ? `; see also line ${line}` : ''}`,
  action: 'Keep only the right entry.',
});

function conflict(payee: Payee, rival: Payee, isDeclared: boolean): FileProblem {
  const hasSameAddress = isSameAddress(payee.address, rival.address);
  const ofAddress = isDeclared ? ASK_EDITOR : 'To rename a payee, remove the old name in the same proposal.';
  const ofName = `For another payee, choose a name that differs more. For a new address, ${isDeclared ? 'have spec.payees changed' : "use the payee's exact name"}.`;
  return {
    column: hasSameAddress ? 'address' : 'name',
    reason: isDeclared ? 'declared_payee' : 'conflicting_payee',
    message: `${JSON.stringify(payee.name)} has ${hasSameAddress ? 'the address of' : 'a name like that of'} ${payeeText(rival)}${isDeclared ? ' in spec.payees' : ''}`,
    action: hasSameAddress ? ofAddress : ofName,
  };
}
