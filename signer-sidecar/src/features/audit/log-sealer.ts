/** Periodically signs the head of the process's log. The signed checkpoint is written as a line of the same log. */

import {
  type ChainedLog,
  type LogCheckpoint,
  logCheckpointDigest,
} from '@quorum-operator/common/formats/logs/chain.ts';
import type { Logger } from 'pino';
import type { Store } from '../../adapters/store/store.ts';
import { Repeater } from '../../base/repeater.ts';
import { signatureHex } from '../accounts/sign.ts';
import type { CheckpointKey } from './checkpoints.ts';
import { auditEntry, ownOrigin } from './entry.ts';
import type { AuditLog } from './log.ts';

export interface SealerOptions {
  everyLines: number;
  everySeconds: number;
  pollMs: number;
}

export const defaultSealer: SealerOptions = { everyLines: 10_000, everySeconds: 300, pollMs: 10_000 };

export interface SealerParts {
  chained: ChainedLog;
  key: CheckpointKey;
  /** Like every signature, a log checkpoint needs an audit entry first. */
  audit: AuditLog;
  store: Store;
  log: Logger;
  options?: SealerOptions;
}

export class LogSealer {
  readonly #parts: SealerParts;
  readonly #options: SealerOptions;
  #sealed = 0;
  #sealedAt = performance.now();
  readonly #repeater = new Repeater();

  constructor(parts: SealerParts) {
    this.#parts = parts;
    this.#options = parts.options ?? defaultSealer;
  }

  start(): void {
    const failed = (err: unknown): void =>
      this.#parts.log.debug({ err }, 'failed to create a log checkpoint; retrying');
    this.#repeater.start(() => this.sealIfDue().catch(failed), this.#options.pollMs);
  }

  /** Stops the timer and seals the last lines, if the HSM still responds. */
  async stop(): Promise<void> {
    await this.#repeater.stop();
    await this.seal().catch(() => undefined);
  }

  async sealIfDue(): Promise<void> {
    const { everyLines, everySeconds } = this.#options;
    const fresh = this.#parts.chained.head().sequence - this.#sealed;
    const old = performance.now() - this.#sealedAt > everySeconds * 1000;
    if (fresh >= everyLines || (fresh > 1 && old)) await this.seal();
  }

  async seal(): Promise<LogCheckpoint | undefined> {
    const { chained, key, audit, store, log } = this.#parts;
    const name = key.name();
    if (name === undefined || !store.ready()) return undefined;
    const { publicKey } = name;
    const checkpoint: LogCheckpoint = { format: 1, ...chained.head(), time: new Date().toISOString(), publicKey };
    const digest = Buffer.from(logCheckpointDigest(checkpoint).slice(2), 'hex');
    const origin = ownOrigin(audit.node, 'checkpoint', 'schedule of log checkpoints');
    const purpose = { kind: 'checkpoint' as const, number: checkpoint.sequence };
    const appended = await store.transaction((queries) =>
      audit.append(queries, [auditEntry(origin, name, digest, purpose)], 'checkpoints'),
    );
    audit.committed(appended);
    const signature = signatureHex(await key.sign(digest));
    log.info({ logCheckpoint: checkpoint, signature }, 'log checkpoint');
    this.#sealed = chained.head().sequence;
    this.#sealedAt = performance.now();
    return checkpoint;
  }
}
