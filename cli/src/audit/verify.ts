import { createReadStream } from 'node:fs';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { type Anchor, findAnchors } from '@quorum-operator/common/formats/audit/anchor-data.ts';
import type { SignedCheckpoint } from '@quorum-operator/common/formats/audit/chain.ts';
import {
  type AuditReport,
  type Fault,
  isSignedCheckpoint,
  verifyAudit,
} from '@quorum-operator/common/formats/audit/verify.ts';
import { splitLines, textFilesIn } from '@quorum-operator/common/formats/logs/read-lines.ts';
import { printable } from '../base/printable.ts';
import { count } from '../base/table.ts';

export interface VerifyArguments {
  /** Path of the export, or `-` for standard input. */
  file: string;
  publicKeys: readonly string[];
  checkpoint?: string | undefined;
  since?: string | undefined;
  /** File with JSON-RPC responses: transactions, or blocks with their transactions. */
  anchors?: string | undefined;
  anchorAccounts?: readonly string[];
}

/**
 * Verifies an audit export offline, holding one line in memory at a time.
 * @throws Error when a file is unreadable or has no checkpoint, or a public key is malformed
 */
export async function verifyAuditFile(args: VerifyArguments): Promise<AuditReport> {
  const { file, publicKeys, checkpoint, since } = args;
  if (publicKeys.length === 0) {
    throw new Error(
      'audit verify needs --public-key or --signer. Pass the status.service.publicKey that you recorded from the HsmSigner while you trusted it',
    );
  }
  const options = {
    publicKey: publicKeys,
    lastCheckpoint: checkpoint === undefined ? undefined : await readCheckpoint(checkpoint),
    since: since === undefined ? undefined : await readCheckpoint(since),
    anchors: await readAnchors(args),
  };
  return verifyAudit(readLines(file), options);
}

/** Reads eth_getBlockByNumber (with transactions) or eth_getTransactionByHash responses, as JSON or JSON lines. */
async function readAnchors({ anchors: file, anchorAccounts = [] }: VerifyArguments): Promise<Anchor[] | undefined> {
  if (file === undefined) return undefined;
  if (anchorAccounts.length === 0)
    throw new Error('--anchors needs --anchor-account, the address of the account that sends the anchor transactions');
  const accounts = new Set(anchorAccounts.map((address) => address.toLowerCase()));
  let text = '';
  for await (const line of readLines(file)) text += `${line}\n`;
  let responses: unknown[];
  try {
    responses = [JSON.parse(text)];
  } catch {
    const lines = text.split('\n').filter((line) => line.trim() !== '');
    try {
      responses = lines.map((line) => JSON.parse(line) as unknown);
    } catch (cause) {
      throw new Error(`${file} is damaged: it is neither JSON nor JSON lines`, { cause });
    }
  }
  const found = findAnchors(responses, accounts);
  if (found.length === 0) throw new Error(`${file} contains no anchor transaction from ${[...accounts].join(', ')}`);
  return found;
}

/** Ignores what an editor or a shell adds when it saves a file: its encoding, carriage returns and final empty lines. */
export async function* readLines(file: string): AsyncGenerator<string> {
  // Open the file lazily: before iteration starts, the stream has no error listener.
  for await (const { body } of textFilesIn(file, file === '-' ? process.stdin : createReadStream(file))) {
    let empty = 0;
    for await (const bytes of splitLines(body)) {
      const line = bytes.toString().trim();
      if (line === '') {
        empty += 1;
        continue;
      }
      for (; empty > 0; empty -= 1) yield '';
      yield line;
    }
  }
}

/** Returns the last checkpoint in an export or a log. Extra fields of a log line are dropped. */
export async function readCheckpoint(file: string): Promise<SignedCheckpoint> {
  let last: SignedCheckpoint | undefined;
  for await (const line of readLines(file)) last = checkpointOf(line) ?? last;
  if (last !== undefined) return last;
  throw new Error(`${file} contains no checkpoint. Pass an export, or a gateway log with an "audit checkpoint" line`);
}

export function checkpointOf(line: string): SignedCheckpoint | undefined {
  if (!line.includes('"checkpoint"')) return undefined;
  const { checkpoint, hash, signature } = (parseJson(line) ?? {}) as Record<string, unknown>;
  const signed = { checkpoint, hash, signature };
  return isSignedCheckpoint(signed) ? signed : undefined;
}

export function renderAudit(report: AuditReport): string {
  const { entries, checkpoints, last, anchors, uncovered, heads, faults, faultsTotal } = report;
  const lines = [
    `${count(entries, 'entry', 'entries')} from ${count(heads.length, 'writer')}, ${count(checkpoints, 'checkpoint')}`,
  ];
  if (last !== undefined) lines.push(`Last checkpoint: ${last.number} at ${last.time}, hash ${last.hash}`);
  if (anchors > 0) lines.push(`Checkpoints anchored on the chain: ${anchors}`);
  for (const { writer, sequence, found } of report.gaps ?? [])
    lines.push(`The database lost entries of writer ${writer}: ${sequence} committed, ${found} remaining.`);
  if (uncovered > 0)
    lines.push(
      `Entries after the last checkpoint: ${uncovered}. Only a later checkpoint can prove that none were removed.`,
    );
  if (faultsTotal === 0) lines.push('No problems found.');
  else {
    lines.push(`Problems (${faultsTotal}):`, ...faults.map((fault) => `  ${renderFault(fault)}`));
    if (faultsTotal > faults.length) lines.push(`  and ${faultsTotal - faults.length} more`);
  }
  return `${lines.map(printable).join('\n')}\n`;
}

function renderFault({ line, writer, sequence, checkpoint, what }: Fault): string {
  const where = [
    ...(line === undefined ? [] : [`line ${line}`]),
    ...(checkpoint === undefined ? [] : [`checkpoint ${checkpoint}`]),
    ...(writer === undefined ? [] : [`writer ${writer}`]),
    ...(sequence === undefined ? [] : [`entry ${sequence}`]),
  ];
  return where.length === 0 ? what : `${where.join(', ')}: ${what}`;
}
