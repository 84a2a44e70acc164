/**
 * Anchors audit checkpoints: periodically sends a transaction with the latest checkpoint's hash, which even the
 * database's owner cannot remove. The account signs only while a user's session is open, so an anchor waits for one.
 */
import { type Anchor, anchorData } from '@quorum-operator/common/formats/audit/anchor-data.ts';
import { sha256 } from '@quorum-operator/common/formats/audit/chain.ts';
import type { Logger } from 'pino';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import type { Store } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import type { Account } from '../accounts/accounts.ts';
import { unsignedTransaction } from '../accounts/sign.ts';
import { auditEntry, ownOrigin, transactionPurpose } from '../audit/entry.ts';
import { prepareFor, type SimulationContext } from '../gas/simulate.ts';
import type { Signatures } from '../signing/signatures.ts';
import type { TransactionRequest } from '../transactions/fields.ts';
import type { StoredTransaction } from '../transactions/rows.ts';
import type { Sender } from '../transactions/sender.ts';

/** Gas of a zero-value transfer plus 72 bytes of data at up to 40 each (EIP-7623; less where that is not in force). */
const GAS = 21_000n + 40n * 72n;

export interface AnchorContext extends SimulationContext {
  readonly node: string;
  readonly store: Store;
  readonly log: Logger;
  readonly hsm: HsmClient;
  readonly signatures: Signatures;
  readonly sender: Sender;
  readonly assertMaySign?: (() => void) | undefined;
}

export interface AnchorOptions {
  /** The account that signs and pays for anchors. */
  account: Account;
  /** Interval between anchors. An anchor is sent only if there is a new checkpoint. */
  everySeconds: number;
  pollMs: number;
}

export class Anchorer {
  readonly #context: AnchorContext;
  readonly #options: AnchorOptions;
  readonly #repeater = new Repeater();

  constructor(context: AnchorContext, options: AnchorOptions) {
    this.#context = context;
    this.#options = options;
  }

  start(): void {
    const failed = (err: unknown): void =>
      this.#context.log.warn({ err }, 'failed to anchor an audit checkpoint; retrying');
    this.#repeater.start(() => this.anchorIfDue().catch(failed), this.#options.pollMs);
  }

  async stop(): Promise<void> {
    await this.#repeater.stop();
  }

  async anchorIfDue(): Promise<(Anchor & { transaction: string }) | undefined> {
    const { hsm, store, log } = this.#context;
    if (!hsm.ready()) return undefined;
    this.#context.assertMaySign?.();
    const anchor = await claim(store, this.#options);
    if (anchor === undefined) return undefined;
    const stored = await this.#send(anchor).catch(async (error: unknown) => {
      // Release the claim, so that the next poll retries instead of waiting a whole interval.
      const sql = 'DELETE FROM audit_anchors WHERE number = $1 AND transaction_hash IS NULL';
      await store.query(sql, [anchor.number]).catch(() => undefined);
      throw error;
    });
    await store.query('UPDATE audit_anchors SET transaction_hash = $2 WHERE number = $1', [anchor.number, stored.hash]);
    log.info({ checkpoint: anchor.number, hash: anchor.hash, transaction: stored.hash }, 'audit checkpoint anchored');
    return { ...anchor, transaction: stored.hash };
  }

  async #send(anchor: Anchor): Promise<StoredTransaction> {
    const { account } = this.#options;
    const { node, sender, allocator } = this.#context;
    const data = anchorData(anchor);
    const request: TransactionRequest = { from: account.address, to: account.address, value: 0n, data, gas: GAS };
    const { body } = await prepareFor(this.#context, request);
    const origin = ownOrigin(node, 'anchor', 'schedule of anchors');
    const stored = await allocator.allocate(account.address, {
      ...origin.who,
      requestHash: sha256(data),
      prepare: (nonce) => {
        const unsigned = unsignedTransaction(body, nonce);
        return {
          entry: auditEntry(origin, account, unsigned.digest, transactionPurpose(body, nonce)),
          sign: () => this.#context.signatures.allocated(account, unsigned),
        };
      },
    });
    // If the node does not accept it now, the repair loop resends it like any other transaction.
    await sender.send(account.address, stored, true);
    return stored;
  }
}

/** Claims the latest checkpoint if an anchor is due. Only one of several concurrent gateways gets it. */
async function claim(store: Store, { account, everySeconds }: AnchorOptions): Promise<Anchor | undefined> {
  const [row] = await store.query<{ number: string | number; hash: string }>(
    `INSERT INTO audit_anchors (number, address)
     SELECT c.number, $1 FROM (SELECT number FROM audit_checkpoints ORDER BY number DESC LIMIT 1) c
     WHERE NOT EXISTS (SELECT 1 FROM audit_anchors a
       WHERE a.number >= c.number OR a.created_at > now() - make_interval(secs => $2))
     ON CONFLICT DO NOTHING
     RETURNING number, (SELECT hash FROM audit_checkpoints k WHERE k.number = audit_anchors.number) AS hash`,
    [account.address, everySeconds],
  );
  return row === undefined ? undefined : { number: Number(row.number), hash: row.hash };
}
