import { readFile } from 'node:fs/promises';
import { stringify } from 'yaml';

export interface AuditEntry {
  time: string;
  verb: string;
  user: string;
  userAgent: string;
  /** Resource with any subresource, such as `pods` or `quorumnodes/status`. The API group is in `group`. */
  resource: string;
  group: string;
  namespace?: string;
  name?: string;
  code: number;
}

export const WRITE_VERBS: readonly string[] = ['create', 'update', 'patch', 'delete', 'deletecollection'];

/**
 * Selects whose get, list and watch requests are logged. `service-accounts` covers those outside kube-system, which
 * keeps a long log small.
 */
export type AuditedReads = 'all' | 'service-accounts' | 'none';

/** Builds an audit policy that logs each finished request once. Bodies are omitted, so no secret reaches the log. */
export function auditPolicy({ reads }: { reads: AuditedReads }): string {
  const writes = { level: 'Metadata', verbs: [...WRITE_VERBS] };
  const rules = {
    all: [{ level: 'Metadata' }],
    'service-accounts': [
      writes,
      { level: 'None', userGroups: ['system:serviceaccounts:kube-system'] },
      { level: 'Metadata', userGroups: ['system:serviceaccounts'] },
    ],
    none: [writes],
  };
  return stringify({
    apiVersion: 'audit.k8s.io/v1',
    kind: 'Policy',
    omitStages: ['RequestReceived', 'ResponseStarted'],
    rules: [
      { level: 'None', users: ['system:apiserver'] },
      { level: 'None', nonResourceURLs: ['/*'] },
      ...rules[reads],
    ],
  });
}

/** Each entry is written before the response is sent. */
export function auditArguments(policyFile: string, logFile: string): string[] {
  return [`--audit-policy-file=${policyFile}`, `--audit-log-path=${logFile}`, '--audit-log-maxsize=2000'];
}

/** Reads an audit log, oldest entry first. A last line that is still being written is skipped. */
export async function readAuditLog(file: string): Promise<AuditEntry[]> {
  return parseAuditLog(await readFile(file, 'utf8'));
}

export function parseAuditLog(text: string): AuditEntry[] {
  const lines = text.split('\n');
  lines.pop();
  return lines.map((line) => {
    const event = JSON.parse(line);
    const { resource = '', subresource, apiGroup = '', namespace, name } = event.objectRef ?? {};
    return {
      time: event.stageTimestamp,
      verb: event.verb,
      user: event.user?.username ?? '',
      userAgent: event.userAgent ?? '',
      resource: subresource ? `${resource}/${subresource}` : resource,
      group: apiGroup,
      ...(namespace && { namespace }),
      ...(name && { name }),
      code: event.responseStatus?.code ?? 0,
    };
  });
}

/** Includes failed writes. */
export function writes(entries: readonly AuditEntry[]): AuditEntry[] {
  return entries.filter((entry) => WRITE_VERBS.includes(entry.verb));
}
