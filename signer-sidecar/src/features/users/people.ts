/** Names people in warnings and in the descriptions of changes. */
import { inQuotes } from '@quorum-operator/common/base/printable.ts';
import type { AuditActor } from '@quorum-operator/common/formats/audit/entry.ts';
import { personText } from '@quorum-operator/common/formats/person.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { quoted } from '../../base/quoted.ts';
import { withName } from './names.ts';

interface Directory {
  readonly queries: Queries;
  readonly organization: string;
}

export const userText = ({ issuer, subject, name }: AuditActor & { name?: string | undefined }): string =>
  `${personText({ subject: quoted(subject), name: name && inQuotes(name) })} of ${quoted(issuer)}`;

export const namedText = async ({ queries, organization }: Directory, user: AuditActor): Promise<string> =>
  userText(await withName(queries, organization, user));

export const reasonText = (reason: string | null | undefined): string =>
  reason ? ` Reason: ${inQuotes(reason)}.` : '';

/** @param time RFC 3339, in UTC */
export const timeText = (time: string): string => `on ${time.slice(0, 10)} at ${time.slice(11, 16)} UTC`;

/** @param knownBy the user who supplied each stored PIN that is not random, or null if no gateway recorded the user */
export function pinHoldersText(knownBy: readonly (AuditActor | null)[]): string {
  const users = new Set(knownBy.map((user) => (user ? userText(user) : 'the administrator who supplied it')));
  return `${[...users].join(', ')}, and anyone who set it at the HSM or can read a file or Secret that has it`;
}
