/** The report that the script in script.ts leaves as its termination message. */
import { gunzipSync } from 'node:zlib';

/** What a volume was found to hold, as the Job's report says it. */
export interface DataReport {
  /** `read`: data of the declared genesis block; `other`: of another; `used`: a process has it open; `raft`: it has Raft's folders. */
  readonly state: 'read' | 'other' | 'empty' | 'used' | 'unreadable' | 'invalid' | 'raft';
  /** Hash of block 0 of the declared genesis, and of the data. */
  readonly declared?: string | undefined;
  readonly found?: string | undefined;
  /** Settings in the data, JSON. */
  readonly config?: string | undefined;
  /** Set when `config` was too large with its transitions: whether they are those of the declared genesis. */
  readonly transitions?: 'declared' | 'other' | undefined;
  readonly head?: number | undefined;
  /** The data folder switches to permissions by contract. */
  readonly contractPermissions?: boolean | undefined;
  readonly words?: string | undefined;
}

const STATES = new Set(['read', 'other', 'empty', 'used', 'unreadable', 'invalid', 'raft']);

/** Reads the Job's report. @returns undefined when it is none: the container ended before it had one. */
export function parseReport(text: string): DataReport | undefined {
  const fields = new Map(
    text.split('\n').flatMap((line) => {
      const end = line.indexOf('=');
      return end > 0 ? [[line.slice(0, end), line.slice(end + 1).trim()] as const] : [];
    }),
  );
  const state = fields.get('state');
  if (state === undefined || !STATES.has(state)) return undefined;
  const hash = (name: string) => (/^[0-9a-f]{64}$/.test(fields.get(name) ?? '') ? `0x${fields.get(name)}` : undefined);
  const head = fields.get('head');
  return {
    state: state as DataReport['state'],
    declared: hash('declared'),
    found: hash('found'),
    config: fields.get('config') || unpack(fields.get('config.gz')),
    transitions: (['declared', 'other'] as const).find((value) => value === fields.get('transitions')),
    head: head !== undefined && /^[0-9a-f]{16}$/.test(head) ? Number.parseInt(head, 16) : undefined,
    contractPermissions: fields.get('permissions') === 'contract',
    words: fields.get('words') || undefined,
  };
}

function unpack(base64: string | undefined): string | undefined {
  try {
    return base64 && gunzipSync(Buffer.from(base64, 'base64')).toString();
  } catch {
    return undefined;
  }
}
