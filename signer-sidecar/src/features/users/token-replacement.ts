/**
 * The gateway's part in replacing an HSM. The token Job may have had no account PIN, so the first login proves each
 * account key by a signature. Until then no session opens and the token's PIN is not changed.
 *
 * Credentials are not sealed again: gateways that still use the old device must be able to open them.
 */
import { hash } from 'node:crypto';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import type { SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { AuditEntry, CredentialAction, Purpose } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Logger } from 'pino';
import type { AccountHsm } from '../../adapters/hsm/types.ts';
import {
  CredentialError,
  type CredentialOp,
  type CredentialRequest,
  type CredentialResults,
} from '../../adapters/sealing/types.ts';
import type { Store } from '../../adapters/store/store.ts';
import { auditEntry } from '../audit/entry.ts';
import type { AuditLog } from '../audit/log.ts';
import { beginSelfTest } from '../audit/self-test.ts';

/** Keeps the token logged in between the proof and a change of its PIN. */
const HOLD = { id: 'work/replacement', ms: 30_000 } as const;

export interface TokenReplacementParts {
  readonly organization: string;
  readonly signer: SignerConfig;
  readonly store: Store;
  readonly hsm: AccountHsm;
  readonly audit: AuditLog;
  readonly log: Logger;
}

export class TokenReplacement {
  readonly #parts: TokenReplacementParts;
  readonly #id: string;
  #proven = false;
  #refusalRecorded = false;

  constructor(parts: TokenReplacementParts) {
    this.#parts = parts;
    const { replacements, hsm, service } = parts.signer;
    this.#id = hash('sha256', JSON.stringify([replacements, hsm.tokenSerial, service?.hsm.tokenSerial]));
  }

  /** Audits the declared replacement as soon as the database is ready. If that fails, the first login does it. */
  start(): void {
    const { store, log } = this.#parts;
    store
      .whenReady()
      .then(() => this.#isProven())
      .catch((error: unknown) => log.warn({ err: error }, 'the token replacement is not in the audit log yet'));
  }

  /** @throws CredentialError TOKEN_MISMATCH when the token lacks an account key */
  async credential<Op extends CredentialOp>(request: CredentialRequest<Op>): Promise<CredentialResults[Op]> {
    const { hsm } = this.#parts;
    const anyRequest = request as CredentialRequest;
    const holdId = holdOf(anyRequest);
    if (holdId === undefined || (await this.#isProven())) return hsm.credential(request);
    if (anyRequest.op === 'apply-pin' && !anyRequest.changedAtToken) {
      const hold = { id: HOLD.id, until: Date.now() + HOLD.ms };
      await this.credential({
        op: 'open',
        proof: anyRequest.proof,
        credentials: anyRequest.credentials.slice(0, 1),
        hold,
      });
      return hsm.credential(request).finally(() => hsm.release(HOLD.id));
    }
    const result = await hsm.credential(request);
    try {
      await this.#prove();
    } catch (error) {
      hsm.release(holdId);
      throw error;
    }
    return result;
  }

  async #isProven(): Promise<boolean> {
    if (this.#proven) return true;
    await this.#once(
      'token-replace-begin',
      'INSERT INTO token_replacements VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING id',
    );
    const [row] = await this.#parts.store.query<{ proven: boolean }>(
      'SELECT proven FROM token_replacements WHERE organization = $1 AND id = $2',
      [this.#parts.organization, this.#id],
    );
    this.#proven ||= row?.proven === true;
    return this.#proven;
  }

  async #prove(): Promise<void> {
    const { hsm, audit, log } = this.#parts;
    const accounts = this.#accounts();
    const missing = accounts.filter(
      ({ keyId, address }) =>
        !hsm
          .keys()
          .some((key) => key.id === keyId.toLowerCase() && key.address.toLowerCase() === address.toLowerCase()),
    );
    if (missing.length > 0) {
      if (!this.#refusalRecorded) await audit.commit([this.#entry('token-replace', 'refused')], 'credentials');
      this.#refusalRecorded = true;
      const names = missing.map(({ name, address }) => `${name} (${address})`).join(', ');
      throw new CredentialError('TOKEN_MISMATCH', `The replacement token lacks the key of ${names}.`);
    }
    for (const account of accounts) {
      const [digest] = await beginSelfTest(audit, account, 'proof of a replacement token', 1);
      // The HSM process compares the key that it recovers from each signature with the listed one.
      await hsm.sign(account.keyId, digest!);
    }
    const sql =
      'UPDATE token_replacements SET proven = true WHERE organization = $1 AND id = $2 AND NOT proven RETURNING id';
    await this.#once('token-replace', sql);
    this.#proven = true;
    log.info(
      { accounts: accounts.map(({ address }) => address) },
      'verified that the replacement token can sign for all accounts',
    );
  }

  #accounts(): SignerConfig['accounts'] {
    return this.#parts.signer.accounts.filter(({ retired }) => !retired);
  }

  /** Audits `action` in the same transaction only if `sql` changed the row, so only one gateway writes the entry. */
  async #once(action: CredentialAction, sql: string): Promise<void> {
    const { store, audit, organization } = this.#parts;
    const appended = await store.transaction(async (queries) => {
      const changed = await queries.query(sql, [organization, this.#id]);
      return changed.length > 0 ? audit.append(queries, [this.#entry(action, 'allowed')], 'credentials') : undefined;
    });
    if (appended !== undefined) audit.committed(appended);
  }

  #entry(action: CredentialAction, result: 'allowed' | 'refused'): AuditEntry {
    const { signer, audit } = this.#parts;
    const replacement = {
      declared: signer.replacements ?? [],
      serial: signer.hsm.tokenSerial,
      ...(signer.service && { serviceSerial: signer.service.hsm.tokenSerial }),
      accounts: this.#accounts().map(({ address }) => address.toLowerCase()),
    };
    const purpose: Purpose = { kind: 'credential', action, replacement };
    const who = { issuer: 'quorum-operator', subject: `node/${audit.node}` };
    const origin = { who, method: 'token-replacement', verdict: { result, rules: ['spec.token.replacements'] } };
    const token = { address: `token ${signer.hsm.tokenLabel}`, keyId: '' };
    return auditEntry(origin, token, hash('sha256', canonicalJson(purpose), 'buffer'), purpose);
  }
}

/** Returns the ID of the hold that keeps a request logged in, or undefined if the request does not log in. */
function holdOf(request: CredentialRequest): string | undefined {
  switch (request.op) {
    case 'open':
      return request.hold.id;
    case 'create-session':
      return request.session.id;
    case 'bootstrap':
      return 'work/bootstrap';
    case 'apply-pin':
      return 'work/pin';
    default:
      return undefined;
  }
}
