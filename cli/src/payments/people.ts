/** The columns for the requester and the approvers of a payment. */
import { personText } from '@quorum-operator/common/formats/person.ts';
import type { User } from '../gateway/responses.ts';

type Columns = Record<
  string,
  (record: { readonly user: User; readonly approvers?: readonly User[] }) => string | undefined
>;

export const nameColumns: Columns = {
  user_name: ({ user }) => user.name,
  // A name can contain a comma.
  approver_names: ({ approvers }) => approvers?.map(({ name, subject }) => name ?? subject).join(' | '),
};

export const peopleText: Columns = {
  user: ({ user }) => personText(user),
  approvers: ({ approvers }) => approvers?.map(personText).join(', '),
};
