/** Access to the recorded files of each release. See README.md. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ChangeList, ChangeView } from '@quorum-operator/common/contracts/changes.ts';
import type { EventPage } from '@quorum-operator/common/contracts/events.ts';
import type { Statement } from '@quorum-operator/common/contracts/statement.ts';
import { type RunResult, run } from '@quorum-operator/common/test/programs/process.ts';
import { releasesOf } from '@quorum-operator/tools/test-run/tiers.ts';
import { afterAll, beforeAll } from 'vitest';

const CLI = fileURLToPath(new URL('../../cli/src/main.ts', import.meta.url));
const SIDECAR = fileURLToPath(new URL('../../signer-sidecar/src/main.ts', import.meta.url));

export interface Release {
  /** Name of the release's directory. */
  readonly name: string;
  /** Newest migration of the signer database. */
  readonly migration: number;
  readonly backup: string;
  /** Rows per table in the backup's signer database. */
  readonly backupRows: Readonly<Record<string, number>>;
  readonly auditEntries: number;
  readonly logLines: number;
  /** Last block that the block filter delivered. The other filters are further behind. */
  readonly filteredBlock?: number;
  /** UTC day of the recorded ledger reports. */
  readonly ledgerDay?: string;
  /** Next nonce of the first key, if other keys have signed too. */
  readonly nextNonce?: number;
}

export const RELEASES: readonly Release[] = [
  {
    name: '0.1.0',
    migration: 16,
    backup: 'nightly-20261226030000',
    backupRows: { users: 2, sessions: 2, transactions: 3 },
    auditEntries: 13,
    logLines: 32,
  },
  {
    name: '0.2.0',
    migration: 21,
    backup: 'nightly-20261226230000',
    backupRows: { users: 2, sessions: 2, transactions: 4, credential_failures: 2, token_replacements: 1, filters: 4 },
    auditEntries: 21,
    logLines: 63,
    filteredBlock: 22,
  },
  {
    name: '0.3.0',
    migration: 23,
    backup: 'nightly-20261229180000',
    backupRows: { users: 4, sessions: 4, transactions: 6, payments: 2, approvals: 4, approval_votes: 3, freezes: 1 },
    auditEntries: 40,
    logLines: 97,
    filteredBlock: 20,
    ledgerDay: '2026-12-29',
  },
  {
    name: '0.4.0',
    migration: 28,
    backup: 'nightly-20261231020000',
    backupRows: { transactions: 11, payments: 7, payment_outcomes: 2, signed_transfers: 1, deleted_users: 1 },
    auditEntries: 61,
    logLines: 96,
    filteredBlock: 52,
    ledgerDay: '2026-12-31',
    nextNonce: 10,
  },
  {
    name: '0.5.0',
    migration: 34,
    backup: 'nightly-20270101140000',
    backupRows: { transactions: 19, invitations: 1, approval_rows: 12, events: 132, statement_entries: 35 },
    auditEntries: 107,
    logLines: 175,
    filteredBlock: 115,
    ledgerDay: '2027-01-01',
    nextNonce: 19,
  },
  {
    name: '0.6.0',
    migration: 39,
    backup: 'nightly-20270104090000',
    backupRows: {
      transactions: 20,
      approval_warnings: 2,
      approval_runs: 3,
      debit_authorizations: 2,
      user_names: 6,
      administrator_quorums: 1,
      changes: 7,
    },
    auditEntries: 134,
    logLines: 128,
    filteredBlock: 63,
    ledgerDay: '2027-01-04',
    nextNonce: 20,
  },
  {
    name: '0.7.0',
    migration: 42,
    backup: 'nightly-20270105130000',
    backupRows: {
      transactions: 25,
      approvals: 28,
      approval_runs: 3,
      approval_calls: 7,
      approved_calls: 2,
      rejected_payments: 7,
      later_freezes: 1,
      own_payees: 1,
      changes: 11,
    },
    auditEntries: 182,
    logLines: 40,
    filteredBlock: 161,
    ledgerDay: '2027-01-05',
    nextNonce: 22,
  },
];

/** The only release whose interfaces and schemas are recorded. */
export const PREVIOUS_RELEASE: Release = RELEASES.at(-1)!;

/** The releases that the slow tests cover in this run. */
export const RELEASES_OF_TIER: readonly Release[] = releasesOf(RELEASES, process.env.QUORUM_TEST_TIER);

export function recorded({ name }: Release, file: string): string {
  return fileURLToPath(new URL(`./${name}/${file}`, import.meta.url));
}

export interface Stored {
  path(name: string): string;
  json<T>(name: string): T;
}

/** Unpacks stored.tar.gz into a temporary directory for the tests of one suite. */
export function useStored(release: Release): Stored {
  let directory: string;
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'quorum-release-'));
    execFileSync('tar', ['-xzf', recorded(release, 'stored.tar.gz'), '-C', directory]);
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));
  const path = (name: string): string => join(directory, name);
  return { path, json: (name) => JSON.parse(readFileSync(path(name), 'utf8')) };
}

export interface Facts {
  readonly user: string;
  readonly password: string;
  readonly session: string;
  /** Hashes of the public transactions, in the order of their nonces. */
  readonly transactions: readonly string[];
  readonly tesseraPrivateKey: string;
  readonly logExportPublicKey: string;
}

/** Contents of test-only-facts.json for a release at migration 0021 or later. */
export interface LaterFacts extends Facts {
  /** Hash of a reverted private transaction, whose nonce follows the public ones. */
  readonly privateTransaction: string;
  readonly wrongPassword: { readonly user: string; readonly password: string };
  readonly filters: Readonly<Record<'blocks' | 'pending' | 'logs' | 'privateLogs', string>>;
  /** The contract that both log filters watch. */
  readonly logAddress: string;
}

/** Contents of test-only-facts.json for a release at migration 0023 or later. */
export interface PaymentFacts extends LaterFacts {
  /** bob pays. adele and carol approve. From migration 0039, boris is an administrator beside adele. */
  readonly sessions: Readonly<Record<'adele' | 'bob' | 'boris' | 'carol', string>>;
  readonly token: string;
  /** The account that created the token with nonce 0. */
  readonly tokenDeployer: string;
  readonly policyVersion: string;
  /** From migration 0028: hash of a transaction that a node accepted, and that was not mined. */
  readonly sentTransaction?: string;
}

/** Contents of test-only-facts.json for a release at migration 0034 or later. */
export interface FeedFacts extends PaymentFacts {
  /** The code of erin's open invitation. */
  readonly invitation: string;
  /** By the prefix of a file's references: its approval request, and the body with which bob continues its run. */
  readonly files: Readonly<Record<string, { readonly id: string; readonly request: object }>>;
  /** A cursor from before the database was restored. */
  readonly lostCursor: string;
  /** Calldata of the payment `sent-reference`. */
  readonly referenceCalldata: string;
}

/** Contents of test-only-facts.json for a release at migration 0039 or later. */
export interface QuorumFacts extends FeedFacts {
  /** The version that waits for the quorum. `policyVersion` is the confirmed one. */
  readonly proposedPolicyVersion: string;
  /** A debit that no administrator has acknowledged. */
  readonly unreviewedDebit: { readonly token: string; readonly hash: string };
}

/** Contents of test-only-facts.json for a release at migration 0042 or later. */
export interface CallFacts extends QuorumFacts {
  /** The ids of the calls' approval requests. `created` and `creation` create a contract, and the latter waits. */
  readonly calls: Readonly<
    Record<'signed' | 'pending' | 'rejected' | 'withdrawn' | 'created' | 'creation' | 'allowance', string>
  >;
  /** The id of the waiting request for a file that pays the coin. */
  readonly coinFile: string;
}

export interface ApprovalAnswer {
  readonly id: string;
  readonly state: string;
  readonly reference?: string;
  readonly expiresAt: string;
  readonly nextStep?: string;
  readonly warnings?: { reason: string }[];
  readonly file?: { rows?: object[] };
}

/** Contents of answers.json: what the release's gateway answered about the recorded rows. */
export interface Answers {
  readonly payments: Record<string, unknown>[];
  readonly approvals: ApprovalAnswer[];
  /** Report rows for the day of the recording. */
  readonly ledger: Readonly<Record<string, object[]>>;
}

/** Contents of answers.json for a release at migration 0034 or later. */
export interface FeedAnswers extends Answers {
  /** The approval requests of payment files, with their rows. */
  readonly fileRequests: ApprovalAnswer[];
  readonly payees: object[];
  /** The stored version of the policies and payees. */
  readonly policies: { readonly version: string };
  readonly users: object[];
  readonly accounts: object;
  /** The transactions of `reserve` that the restored database lacks. */
  readonly missing: { readonly count: number };
  readonly statements: { readonly query: string; readonly json: Statement; readonly csv: string }[];
  readonly feed: EventPage;
}

/** Contents of answers.json for a release at migration 0039 or later. */
export interface QuorumAnswers extends FeedAnswers {
  readonly quorum: ChangeList;
  readonly decidedChanges: ChangeView[];
}

/** Contents of answers.json for a release at migration 0042 or later. */
export interface CallAnswers extends QuorumAnswers {
  readonly calls: ApprovalAnswer[];
  readonly callEvents: EventPage['events'];
  /** bob's proposals of payees. */
  readonly proposals: { readonly state: string; readonly expiresAt?: string; readonly nextStep?: string }[];
}

/** Runs `kubectl quorum` and returns its stdout. Throws CommandError unless it exits with 0. */
export async function cli(...args: string[]): Promise<string> {
  return (await run(process.execPath, [CLI, ...args])).stdout;
}

export function sidecar(...args: string[]): Promise<RunResult> {
  return run(process.execPath, [SIDECAR, ...args], { allowFailure: true });
}
