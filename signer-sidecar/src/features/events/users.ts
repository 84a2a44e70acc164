import type { AuditEntry, CredentialAction } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { insertEvents } from './rows.ts';

/** Writes the event for an audit entry that changes a user or the PIN. Logins and refusals have none. */
export async function insertUserEvent(
  queries: Queries,
  { who, purpose, verdict }: AuditEntry,
  address: string,
): Promise<void> {
  if (purpose.kind !== 'credential' || verdict.result === 'refused') return;
  const { action, user = who, role, name, pin } = purpose;
  const person = `User ${JSON.stringify(user.subject)} of ${user.issuer}`;
  const texts: Partial<Record<CredentialAction, string>> = {
    bootstrap: `${person} became the first administrator.`,
    invite: `${person} was invited as ${role}.`,
    enrol: `${person} enrolled as ${role}.`,
    rename: `${person} was named ${JSON.stringify(name)}.`,
    demote: `${person} is no longer an administrator.`,
    disable: `${person} was disabled.`,
    enable: `${person} was enabled.`,
    delete: `${person} was deleted.`,
    password: `${person} changed their password.`,
    pin: `${person} set a ${pin} PIN.`,
  };
  const text = texts[action];
  if (text !== undefined)
    await insertEvents(queries, [{ type: 'user.changed', address, data: { user, by: who, description: [text] } }]);
}
