/** The gateway that gets the lock signs the heads of all chains in the HSM, then stores and logs the checkpoint. */

import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import {
  byWriter,
  type Checkpoint,
  type CheckpointKeyName,
  checkpointDigest,
  GENESIS,
  type Head,
  type SignedCheckpoint,
  sha256,
} from '@quorum-operator/common/formats/audit/chain.ts';
import type { Logger } from 'pino';
import type { HsmClient, HsmSignature } from '../../adapters/hsm/types.ts';
import type { Queries, Store, Transaction } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import type { Account } from '../accounts/accounts.ts';
import { signatureHex, signDigest } from '../accounts/sign.ts';
import { auditEntry, ownOrigin } from './entry.ts';
import type { AuditLog } from './log.ts';

/** Advisory lock ID. Arbitrary, but shared by all gateways, so that only one creates a checkpoint at a time. */
const LOCK = 7_202_612;
const LANE = 'checkpoints';

export interface CheckpointOptions {
  everyEntries: number;
  /** Number of entries that makes the first checkpoint due. Defaults to 1. */
  firstEntries?: number;
  /** Age of the last checkpoint, in seconds, at which any new entry makes the next one due. */
  everySeconds: number;
  pollMs: number;
}

export const defaultCheckpoints: CheckpointOptions = { everyEntries: 1_000, everySeconds: 60, pollMs: 5_000 };

export interface CheckpointKey {
  /** Returns undefined until the gateway has logged in to the HSM. */
  name(): CheckpointKeyName | undefined;
  sign(digest: Uint8Array): Promise<HsmSignature>;
}

/** Signs with the service token's key, which has its own, always logged-in HSM process and signs nothing else. */
export function serviceCheckpointKey(hsm: HsmClient, keyId: string): CheckpointKey {
  const find = () => hsm.keys().find(({ id }) => id.toLowerCase() === keyId.toLowerCase());
  return {
    name: () => {
      const key = find();
      return key && { use: 'service', address: key.address.toLowerCase(), keyId, publicKey: key.publicKey };
    },
    sign: async (digest) => hsm.sign(find()?.id ?? keyId, digest),
  };
}

/** Signs with an account key. Used when there is no service token. */
export function accountCheckpointKey(hsm: HsmClient, account: Account): CheckpointKey {
  return {
    name: () => {
      const key = hsm.keys().find(({ id }) => id.toLowerCase() === account.keyId.toLowerCase());
      if (key === undefined) return undefined;
      return { use: 'account', address: account.address, keyId: account.keyId, publicKey: key.publicKey };
    },
    sign: (digest) => signDigest(hsm, account, digest),
  };
}

export interface CheckpointerParts {
  store: Store;
  audit: AuditLog;
  key: CheckpointKey;
  organization: string;
  chainId: number;
  log: Logger;
  options: CheckpointOptions;
  /** Receives the Unix time, in seconds, of the latest checkpoint by any gateway. */
  onLast?: (seconds: number) => void;
  onFailure?: () => void;
}

/** `busy`: another gateway holds the lock. `none`: no checkpoint is due. */
type PollResult = { kind: 'none' | 'busy' } | { kind: 'made'; signed: SignedCheckpoint };

interface State {
  last: { number: number; hash: string; entries: number; ageSeconds: number; createdAt: number } | undefined;
  heads: Head[];
  entries: number;
}

export class Checkpointer {
  readonly #parts: CheckpointerParts;
  readonly #repeater = new Repeater();
  #lastFailure: string | undefined;

  constructor(parts: CheckpointerParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#repeater.start(() => this.#pollAndLogFailure(), this.#parts.options.pollMs);
  }

  async stop(): Promise<void> {
    await this.#repeater.stop();
  }

  async #pollAndLogFailure(): Promise<void> {
    const { log, onFailure } = this.#parts;
    try {
      await this.poll();
      this.#lastFailure = undefined;
    } catch (error) {
      onFailure?.();
      const reason = messageOf(error);
      if (reason !== this.#lastFailure) log.warn({ err: error }, 'failed to create an audit checkpoint; retrying');
      this.#lastFailure = reason;
    }
  }

  async poll(): Promise<PollResult> {
    const { store, log, onLast } = this.#parts;
    const state = await readState(store);
    if (state.last !== undefined) onLast?.(state.last.createdAt);
    if (!this.#due(state)) return { kind: 'none' };
    const result = await store.transaction(async (queries): Promise<PollResult> => {
      const [row] = await queries.query<{ got: boolean }>('SELECT pg_try_advisory_xact_lock($1) AS got', [LOCK]);
      if (row?.got !== true) return { kind: 'busy' };
      const now = await readState(queries);
      if (!this.#due(now)) return { kind: 'none' };
      return { kind: 'made', signed: await this.#create(queries, now) };
    });
    if (result.kind === 'made') {
      // Logs are stored outside the database, so this line reveals a later truncation of the audit tables.
      log.info(result.signed, 'audit checkpoint');
      onLast?.(Date.now() / 1000);
    }
    return result;
  }

  #due({ last, entries }: State): boolean {
    const { everyEntries, everySeconds, firstEntries = 1 } = this.#parts.options;
    if (last === undefined) return entries >= firstEntries;
    const fresh = entries - last.entries;
    return fresh >= everyEntries || (fresh > 0 && last.ageSeconds >= everySeconds);
  }

  async #create(queries: Transaction, state: State): Promise<SignedCheckpoint> {
    const { audit, key, organization, chainId } = this.#parts;
    const signedBy = key.name();
    if (signedBy === undefined)
      throw new Error('the checkpoint key is not known until the gateway has logged in to the HSM');
    const checkpoint: Checkpoint = {
      format: 1,
      number: (state.last?.number ?? 0) + 1,
      previous: state.last?.hash ?? GENESIS,
      time: new Date().toISOString(),
      organization,
      chainId,
      heads: state.heads,
      entries: state.entries,
      node: audit.node,
      signedBy,
    };
    const digest = Buffer.from(checkpointDigest(checkpoint).slice(2), 'hex');
    const purpose = { kind: 'checkpoint' as const, number: checkpoint.number };
    // The checkpoint's signature also needs an audit entry first. The next checkpoint covers that entry.
    const origin = ownOrigin(audit.node, 'checkpoint', 'schedule of checkpoints');
    await audit.commit([auditEntry(origin, signedBy, digest, purpose)], LANE, queries.apart);
    const signature = signatureHex(await key.sign(digest));
    const text = canonicalJson(checkpoint);
    const signed = { checkpoint, hash: sha256(text), signature };
    await queries.query('INSERT INTO audit_checkpoints (number, hash, checkpoint, signature) VALUES ($1, $2, $3, $4)', [
      checkpoint.number,
      signed.hash,
      text,
      signed.signature,
    ]);
    return signed;
  }
}

/** Reads the last checkpoint and a snapshot of the heads. `entries` excludes the checkpoint chains. */
async function readState(queries: Queries): Promise<State> {
  const [last] = await queries.query<Record<string, string | number>>(
    `SELECT number, hash, checkpoint, extract(epoch FROM now() - created_at) AS age,
       extract(epoch FROM created_at) AS made FROM audit_checkpoints ORDER BY number DESC LIMIT 1`,
    [],
    'checkpoint-last',
  );
  const rows = await queries.query<{ writer: string; sequence: string | number; hash: string }>(
    'SELECT writer, sequence, hash FROM audit_heads WHERE sequence > 0',
    [],
    'checkpoint-heads',
  );
  const heads = rows.map(({ writer, sequence, hash }) => ({ writer, sequence: Number(sequence), hash })).sort(byWriter);
  return {
    last:
      last === undefined
        ? undefined
        : {
            number: Number(last.number),
            hash: String(last.hash),
            entries: (JSON.parse(String(last.checkpoint)) as Checkpoint).entries,
            ageSeconds: Number(last.age),
            createdAt: Number(last.made),
          },
    heads,
    entries: heads.reduce((sum, { writer, sequence }) => sum + (writer.endsWith(`/${LANE}`) ? 0 : sequence), 0),
  };
}
