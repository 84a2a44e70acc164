/** Unseals Tessera keys for their owners: `POST /v1/tessera-keys/open` on the ops port. */

import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { Purpose, Verdict } from '@quorum-operator/common/formats/audit/entry.ts';
import {
  openKey,
  type SealedKey,
  SealedKeyError,
  sealedKeySchema,
} from '@quorum-operator/common/formats/sealed-key.ts';
import type { Logger } from 'pino';
import { Counter, type Registry } from 'prom-client';
import { HsmError } from '../../adapters/hsm/errors.ts';
import type { ServiceHsm } from '../../adapters/hsm/types.ts';
import type { CertificateIdentity } from '../../base/certificates.ts';
import {
  invalidRequest,
  keyNotOpened,
  keyOpeningRefused,
  keyOpeningUnavailable,
  openingLimited,
  RpcError,
} from '../../base/errors.ts';
import { RateLimiter } from '../../base/limits.ts';
import { auditEntry } from '../audit/entry.ts';
import type { AuditLog } from '../audit/log.ts';

export const OPEN_PATH = '/v1/tessera-keys/open';
/** A TesseraNode has at most 32 keys. The burst covers two starts, followed by one key per five seconds. */
const RATE = { perSecond: 0.2, burst: 64, maxKeys: 1_000 };

export interface KeyOpeningParts {
  readonly organization: string;
  /** Label of the service token, for the audit log. */
  readonly tokenLabel: string;
  readonly hsm: Pick<ServiceHsm, 'unwrap'>;
  readonly audit: Pick<AuditLog, 'write'>;
  readonly registry: Registry;
  readonly log: Logger;
  readonly limiter?: RateLimiter;
}

export class KeyOpening {
  readonly #parts: KeyOpeningParts;
  readonly #limiter: RateLimiter;
  readonly #opened: Counter;

  constructor(parts: KeyOpeningParts) {
    this.#parts = parts;
    this.#limiter = parts.limiter ?? new RateLimiter(RATE);
    this.#opened = new Counter({
      name: 'quorum_signer_tessera_keys_total',
      help: 'Requests to unseal a Tessera key, by result.',
      labelNames: ['result'],
      registers: [parts.registry],
    });
  }

  /**
   * Unseals a key for the Tessera that it was sealed for. The audit entry is committed before the token is called.
   * @param caller the identity of a verified client certificate
   * @returns the private key, 32 bytes in base64
   * @throws RpcError with status 400, 403, 422 or 429, or a retryable 503
   */
  async open(caller: CertificateIdentity, body: string): Promise<{ privateKey: string }> {
    try {
      const opened = await this.#open(caller, body);
      this.#opened.inc({ result: 'ok' });
      return opened;
    } catch (error) {
      const status = error instanceof RpcError ? error.httpStatus : 500;
      this.#opened.inc({ result: status >= 500 ? 'unavailable' : status === 429 ? 'limited' : 'refused' });
      const why = error instanceof RpcError ? error.message : String(error);
      this.#parts.log.warn({ caller: `${caller.role}/${caller.name}`, why }, 'did not unseal a Tessera key');
      throw error;
    }
  }

  async #open(caller: CertificateIdentity, body: string): Promise<{ privateKey: string }> {
    if (caller.role !== 'tessera') throw keyOpeningRefused(`role ${caller.role} is not allowed to unseal keys`);
    const wait = this.#limiter.take(caller.name);
    if (wait > 0) throw openingLimited(wait);
    const sealed = parse(body);
    const refusal = this.#refusal(caller, sealed);
    if (refusal !== undefined) {
      await this.#record(caller, sealed, { result: 'refused', rules: [refusal] });
      throw keyOpeningRefused(refusal);
    }
    await this.#record(caller, sealed, {
      result: 'allowed',
      rules: ['certificate of the TesseraNode it was sealed for'],
    });
    const aesKey = await this.#unwrap(sealed);
    try {
      const privateKey = openKey(sealed, aesKey);
      const response = { privateKey: privateKey.toString('base64') };
      privateKey.fill(0);
      const { name, publicKey } = sealed;
      this.#parts.log.info({ tesseraNode: caller.name, name, publicKey }, 'unsealed a Tessera key');
      return response;
    } catch (error) {
      // Use the same error for another token's key and a modified one, because the difference would leak information
      // about the key.
      throw error instanceof SealedKeyError ? keyNotOpened(error) : error;
    } finally {
      aesKey.fill(0);
    }
  }

  #refusal({ organization, name }: CertificateIdentity, sealed: SealedKey): string | undefined {
    if (organization !== this.#parts.organization || sealed.organization !== organization) {
      return 'the key belongs to another organization';
    }
    return sealed.tesseraNode === name ? undefined : 'the key belongs to another TesseraNode';
  }

  async #unwrap(sealed: SealedKey): Promise<Buffer> {
    try {
      return await this.#parts.hsm.unwrap(Buffer.from(sealed.wrappedKey, 'base64'));
    } catch (error) {
      if (error instanceof HsmError && error.code === 'BAD_REQUEST') throw keyNotOpened(error);
      throw keyOpeningUnavailable(error instanceof HsmError ? error.code : 'HSM_FAILURE', error);
    }
  }

  async #record(caller: CertificateIdentity, sealed: SealedKey, verdict: Verdict): Promise<void> {
    const { tesseraNode, name, publicKey } = sealed;
    const purpose: Purpose = { kind: 'tessera-key', tesseraNode, name, publicKey };
    const who = { issuer: 'quorum-operator', subject: `tessera/${caller.name}` };
    const account = { address: `token ${this.#parts.tokenLabel}`, keyId: '' };
    await this.#parts.audit.write(
      auditEntry({ who, method: 'tessera-keys/open', verdict }, account, new Uint8Array(32), purpose),
    );
  }
}

/** @throws RpcError 400 that names the invalid fields but not their values */
function parse(body: string): SealedKey {
  const input = parseJson(body);
  if (input === undefined) throw invalidRequest('the body is not JSON');
  const parsed = sealedKeySchema.safeParse(input);
  if (parsed.success) return parsed.data;
  const fields = parsed.error.issues.map((issue) => issue.path.join('.') || issue.code);
  throw invalidRequest(`the body is not a valid sealed key: ${[...new Set(fields)].slice(0, 12).join(', ')}`);
}
