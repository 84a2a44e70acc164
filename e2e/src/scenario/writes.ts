import { type AuditEntry, readAuditLog, WRITE_VERBS } from '@quorum-operator/common/test/api-server/audit.ts';

export async function writesSince(auditLog: string, username: string, since: Date): Promise<AuditEntry[]> {
  const entries = await readAuditLog(auditLog);
  return entries.filter(
    ({ verb, user, time }) => WRITE_VERBS.includes(verb) && user === username && new Date(time) >= since,
  );
}
