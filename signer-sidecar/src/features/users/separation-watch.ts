/** Tests whether the service login can sign for an account. It needs the service PIN only, and never stops signing. */

import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { SeparationObservation } from '@quorum-operator/common/contracts/status.ts';
import type { Logger } from 'pino';
import type { ServiceHsm } from '../../adapters/hsm/types.ts';
import type { Account } from '../accounts/accounts.ts';
import type { AuditLog } from '../audit/log.ts';
import { beginSelfTest } from '../audit/self-test.ts';

/** Check interval. An HSM administrator can share a key at any time. */
const CHECK_MS = 600_000;
const NOT_READY_MS = 500;
const RETRY_MS = 30_000;

export interface SeparationParts {
  readonly service: Pick<ServiceHsm, 'ready' | 'keyAccess'>;
  /** Includes retired accounts, which may still own assets. */
  readonly accounts: readonly Account[];
  readonly audit: Pick<AuditLog, 'node' | 'commit'>;
  readonly log: Logger;
}

export class SeparationWatch {
  readonly #parts: SeparationParts;
  #latest: SeparationObservation = { state: 'unchecked', problem: 'the service token is not logged in' };
  #timer: NodeJS.Timeout | undefined;
  #stopped = false;

  constructor(parts: SeparationParts) {
    this.#parts = parts;
  }

  latest(): SeparationObservation {
    return this.#latest;
  }

  start(): void {
    void this.#poll();
  }

  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
  }

  async #poll(): Promise<void> {
    const pause = this.#parts.service.ready() ? await this.#check() : NOT_READY_MS;
    if (!this.#stopped) this.#timer = setTimeout(() => void this.#poll(), pause).unref();
  }

  /** @returns milliseconds until the next check */
  async #check(): Promise<number> {
    const { accounts, log } = this.#parts;
    try {
      const exposed: string[] = [];
      for (const account of accounts) if (await this.#signsFor(account)) exposed.push(account.name);
      if (exposed.length > 0) log.warn({ accounts: exposed }, 'the service PIN can sign for accounts');
      this.#latest = exposed.length === 0 ? { state: 'separate' } : { state: 'shared', accounts: exposed };
      return CHECK_MS;
    } catch (error) {
      if (!this.#stopped) log.warn({ err: error }, 'failed to test whether the service PIN can sign for accounts');
      // A failure must not hide a finding.
      if (this.#latest.state !== 'shared') this.#latest = { state: 'unchecked', problem: messageOf(error) };
      return RETRY_MS;
    }
  }

  async #signsFor(account: Account): Promise<boolean> {
    const { service, audit } = this.#parts;
    const key = { id: account.keyId, address: account.address };
    if ((await service.keyAccess(key)) === 'absent') return false;
    const [digest] = await beginSelfTest(audit, account, 'separation of the service login', 1);
    return (await service.keyAccess(key, digest)) === 'signs';
  }
}
