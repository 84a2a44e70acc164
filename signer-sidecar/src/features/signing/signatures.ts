import { messageOf } from '@quorum-operator/common/base/error-message.ts';
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import type { SignaturePurpose } from '../../base/intent.ts';
import type { Account } from '../accounts/accounts.ts';
import { type SignedTransaction, signUnsigned, type UnsignedTransaction } from '../accounts/sign.ts';
import type { AuditLog } from '../audit/log.ts';
import type { Freezes } from '../freezes/freezes.ts';

type Sign<Signature> = (hsm: HsmClient) => Promise<Signature>;

interface SignatureParts {
  readonly hsm: HsmClient;
  readonly audit: AuditLog;
  readonly freezes: Freezes;
  readonly onSignature: ((purpose: SignaturePurpose, seconds: number, ok: boolean) => void) | undefined;
}

/** Gives features access to the HSM, and records each signature's duration. */
export class Signatures {
  readonly #parts: SignatureParts;
  lastError: string | undefined;

  constructor(parts: SignatureParts) {
    this.#parts = parts;
  }

  /** Signs for the nonce allocator, which has committed the audit entry. */
  allocated(account: Account, unsigned: UnsignedTransaction): Promise<SignedTransaction> {
    return this.#timed('transaction', (hsm) => signUnsigned(hsm, account, unsigned));
  }

  /**
   * Makes a signature that allocates no nonce, after committing its audit entry. It holds no lock that a freeze could
   * wait for, so a signature that a freeze overtook is discarded.
   */
  async standalone<T>(account: Account, entry: AuditEntry, purpose: SignaturePurpose, sign: Sign<T>): Promise<T> {
    const { freezes, audit } = this.#parts;
    await freezes.check(account);
    await audit.write(entry);
    const signature = await this.#timed(purpose, sign);
    await freezes.check(account);
    return signature;
  }

  async #timed<T>(purpose: SignaturePurpose, sign: Sign<T>): Promise<T> {
    const started = performance.now();
    let ok = false;
    try {
      const result = await sign(this.#parts.hsm);
      ok = true;
      return result;
    } catch (error) {
      this.lastError = messageOf(error);
      throw error;
    } finally {
      this.#parts.onSignature?.(purpose, (performance.now() - started) / 1000, ok);
    }
  }
}
