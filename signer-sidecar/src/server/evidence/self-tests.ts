import { pbkdf2, randomBytes } from 'node:crypto';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { SelfTest, SelfTests } from '@quorum-operator/common/contracts/evidence.ts';
import type { ChainedLog } from '@quorum-operator/common/formats/logs/chain.ts';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import { ITERATIONS, newSalt } from '../../adapters/sealing/kdf.ts';
import { context, KEY_BYTES, openCredential, sealCredential, wipe } from '../../adapters/sealing/sealing.ts';
import { CredentialError } from '../../adapters/sealing/types.ts';
import { type Queries, StoreUnavailableError } from '../../adapters/store/store.ts';
import { RpcError } from '../../base/errors.ts';
import type { CheckpointKey } from '../../features/audit/checkpoints.ts';
import type { AuditLog } from '../../features/audit/log.ts';
import { beginSelfTest } from '../../features/audit/self-test.ts';
import { Funds } from '../../features/nonces/funds.ts';
import { CANARY } from './canary.ts';

const derived = promisify(pbkdf2);

/** Small tables that hold user input or activity. They are searched in full. */
const TABLES = [
  'organizations',
  'credentials',
  'users',
  'wrapped_keys',
  'invitations',
  'sessions',
  'websocket_tickets',
  'policies',
  'credential_failures',
  'pin_logins',
] as const;

/**
 * In tables that grow with every request, only this many of the newest rows per chain or account are searched, by
 * index. A transaction's raw bytes are skipped, because they are hex.
 */
const NEWEST = 1_000;
const GROWING = [
  `SELECT k::text AS line FROM (SELECT * FROM idempotency_keys ORDER BY created_at DESC LIMIT ${NEWEST}) AS k`,
  `SELECT t.line FROM accounts a CROSS JOIN LATERAL (
     SELECT concat_ws(' ', issuer, subject, node, request_hash, private_args, error) AS line FROM transactions
     WHERE address = a.address AND status IN ('signed', 'sent', 'mined') ORDER BY nonce DESC LIMIT ${NEWEST}) AS t`,
] as const;
/** Selects the newest audit entries of the chains of node $2. */
const AUDIT = `SELECT a.line FROM audit_heads h CROSS JOIN LATERAL (
     SELECT entry AS line FROM audit WHERE writer = h.writer ORDER BY sequence DESC LIMIT ${NEWEST}) AS a
   WHERE h.writer = $2 OR starts_with(h.writer, $2 || '/')`;

/** Limits for searching the gateway's temporary directory, which holds only a few files. */
const MAX_FILES = 100;
const MAX_FILE_BYTES = 1_048_576;

/** Half the order of secp256k1. The chain rejects larger s values (EIP-2). */
const HALF_ORDER = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n;

export interface SelfTestParts {
  readonly organization: string;
  readonly queries: Queries;
  readonly chain: ChainClient;
  /** The service token's key. If absent, the signature test is skipped; account keys are never used. */
  readonly key: CheckpointKey | undefined;
  readonly audit: Pick<AuditLog, 'node' | 'commit'>;
  /** The process's log and writable directory. Absent if the process does not own its log. */
  readonly written?: { readonly log: Pick<ChainedLog, 'leaks'>; readonly folder: string } | undefined;
}

/**
 * Runs the production code paths with dummy values. Takes about 0.5 s in a worker thread.
 * @param all if false, runs only the tests that depend on the database or the node, which cost a few queries
 */
export async function runSelfTests(parts: SelfTestParts, all = true): Promise<SelfTests> {
  if (!all) {
    const [passwords, funds] = await Promise.all([
      runSelfTest(() => testPasswordLeaks(parts)),
      runSelfTest(() => testFundsCheck(parts)),
    ]);
    return { time: new Date().toISOString(), passwords, funds };
  }
  const [{ passwords, userSecrets }, funds, lowS] = await Promise.all([
    testSealing(parts),
    runSelfTest(() => testFundsCheck(parts)),
    parts.key && runSelfTest(() => testLowS(parts.key!, parts)),
  ]);
  return { time: new Date().toISOString(), passwords, userSecrets, funds, ...(lowS === undefined ? {} : { lowS }) };
}

async function runSelfTest(test: () => Promise<SelfTest>): Promise<SelfTest> {
  try {
    return await test();
  } catch (error) {
    const shown = `failed: ${error instanceof Error ? error.message.slice(0, 200) : 'unknown'}`;
    return { ok: false, shown, ...(error instanceof StoreUnavailableError && { needsDatabase: true }) };
  }
}

/** Seals a dummy PIN under the canary password, checks that neither is in plaintext, and tries a wrong password. */
async function testSealing(parts: SelfTestParts): Promise<{ passwords: SelfTest; userSecrets: SelfTest }> {
  const { organization } = parts;
  const password = CANARY;
  const pin = randomBytes(8).toString('hex');
  const salt = newSalt();
  const bound = context.credential(organization, 1, 1);
  // Derive in the thread pool, off the event loop, as the HSM process does in its own thread.
  const derive = (text: string) => derived(text, Buffer.from(salt, 'base64'), ITERATIONS, KEY_BYTES, 'sha256');
  const key = await derive(password);
  const credential = {
    pin: Buffer.from(pin),
    tokenLabel: 'canary',
    tokenSerial: 'canary',
    archiveKey: randomBytes(32),
  };
  const sealed = sealCredential(key, bound, credential);
  const passwords = await runSelfTest(async () => {
    const stored = Buffer.concat([Buffer.from(sealed), Buffer.from(sealed, 'base64'), Buffer.from(salt)]);
    const inSealed = [password, pin].some((secret) => stored.includes(secret));
    if (inSealed) return { ok: false, shown: 'an encrypted test credential contains its password or PIN in plaintext' };
    const { ok, shown: detail } = await testPasswordLeaks(parts);
    return { ok, shown: `an encrypted test credential contains neither password nor PIN in plaintext; ${detail}` };
  });
  const userSecrets = await runSelfTest(async () => {
    const opened = openCredential(key, bound, sealed).pin.toString() === pin;
    const wrong = await derive(`${password}.`);
    const refused = throwsTampered(() => openCredential(wrong, bound, sealed));
    wipe(wrong);
    return {
      ok: opened && refused,
      shown: `PBKDF2 with ${ITERATIONS} iterations: the correct password ${opened ? 'decrypts' : 'does not decrypt'} a test credential, and a wrong password is ${refused ? 'rejected without contacting the HSM' : 'accepted'}`,
    };
  });
  wipe(key, credential.pin, credential.archiveKey);
  return { passwords, userSecrets };
}

async function testPasswordLeaks({ queries, audit, written }: SelfTestParts): Promise<SelfTest> {
  const rows = await rowsWith(queries, CANARY, audit.node);
  const lines = written?.log.leaks ?? 0;
  const files = written === undefined ? 0 : await filesWith(written.folder, CANARY);
  const detail = `occurrences of the test password: ${rows} in database rows, ${lines} in log lines, ${files} in files`;
  return { ok: rows + lines + files === 0, shown: detail };
}

/** The root file system is read-only, so the gateway can write only to `folder`. */
async function filesWith(folder: string, text: string): Promise<number> {
  const entries = await readdir(folder, { withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).slice(0, MAX_FILES);
  const found = await Promise.all(
    files.map(async ({ name }) => {
      const path = join(folder, name);
      try {
        return (await stat(path)).size <= MAX_FILE_BYTES && (await readFile(path)).includes(text);
      } catch {
        // The file was deleted, or belongs to another user.
        return false;
      }
    }),
  );
  return found.filter(Boolean).length;
}

/** Searches only the audit chains of `node`. Other gateways search their own. */
async function rowsWith(queries: Queries, text: string, node: string): Promise<number> {
  const count = async (lines: string, ...more: string[]) => {
    const [row] = await queries.query<{ count: string }>(
      `SELECT count(*)::text AS count FROM (${lines}) AS every WHERE position($1 in line) > 0`,
      [text, ...more],
    );
    return Number(row?.count ?? 0);
  };
  let found = await count(AUDIT, node);
  const small = TABLES.map((name) => `SELECT one::text AS line FROM ${name} AS one`);
  for (const lines of [...small, ...GROWING]) found += await count(lines);
  return found;
}

function throwsTampered(open: () => unknown): boolean {
  try {
    open();
    return false;
  } catch (error) {
    return error instanceof CredentialError;
  }
}

async function testFundsCheck({ queries, chain }: SelfTestParts): Promise<SelfTest> {
  const address = `0x${randomBytes(20).toString('hex')}`;
  try {
    await new Funds(queries, address).check(chain, { native: 1n });
    return { ok: false, shown: `a transfer of 1 wei from the empty account ${address} passed the funds check` };
  } catch (error) {
    if (error instanceof StoreUnavailableError) throw error;
    const isFundsError = error instanceof RpcError && /fund/i.test(error.message);
    return {
      ok: isFundsError,
      shown: `a transfer of 1 wei from the empty account ${address} was rejected: ${error instanceof Error ? error.message.slice(0, 120) : 'unknown error'}`,
    };
  }
}

async function testLowS(key: CheckpointKey, { audit }: SelfTestParts): Promise<SelfTest> {
  let low = 0;
  const count = 8;
  const account = key.name();
  if (account === undefined) throw new Error('the service token is not logged in');
  for (const digest of await beginSelfTest(audit, account, 'schedule of self-tests', count)) {
    // `sign` has already verified that the signature recovers to the key.
    const { s } = await key.sign(digest);
    if (BigInt(s) <= HALF_ORDER) low += 1;
  }
  return {
    ok: low === count,
    shown: `${low} of ${count} signatures by the service key have a low s value and recover to that key`,
  };
}
