/**
 * Watches policies.json. kubelet swaps the whole directory through its `..data` symlink, so the directory is watched
 * and not the file. While the file cannot be loaded, nothing is signed, and reads use the previous policies.
 */

import { existsSync, type FSWatcher, readFileSync, realpathSync, statSync, watch } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { PolicyFileStatus } from '@quorum-operator/common/contracts/status.ts';
import { compilePolicies } from '@quorum-operator/common/policies/compile.ts';
import {
  ACCOUNTS_FILE,
  MIN_GAS_PRICE_FILE,
  PAYEES_FILE,
  parseAccounts,
  parsePayees,
  parsePolicies,
  parseStatementTokens,
  STATEMENT_TOKENS_FILE,
} from '@quorum-operator/common/policies/document.ts';
import type { Logger } from 'pino';
import { Repeater } from '../../base/repeater.ts';
import type { LoadedPolicies } from './engine.ts';

export class PolicyFile {
  readonly #file: string;
  readonly #log: Logger;
  readonly #watcher: FSWatcher | undefined;
  readonly #repeater = new Repeater();
  #settle: NodeJS.Timeout | undefined;
  #text: string | undefined;
  #snapshot: LoadedPolicies | undefined;
  #loadedAt: string | undefined;
  #error: string | undefined;
  #failures = 0;
  /** Unix time, in milliseconds, at which the current policies reached the pod. */
  arrivedAt = 0;
  /** Called after each load that changes the snapshot. */
  onLoad: (() => void) | undefined;

  /** A missing or invalid file is reported by `status`. */
  constructor(file: string, log: Logger, pollMs = 5_000) {
    this.#file = file;
    this.#log = log;
    this.check();
    this.#watcher = this.#watch();
    // Poll too: a directory that does not exist yet cannot be watched, and a watch can miss a change.
    this.#repeater.startInterval(() => this.check(), pollMs);
  }

  #watch(): FSWatcher | undefined {
    try {
      const watcher = watch(dirname(this.#file), { persistent: false }, () => {
        clearTimeout(this.#settle);
        this.#settle = setTimeout(() => this.check(), 100).unref();
      });
      return watcher.on('error', () => watcher.close());
    } catch (error) {
      this.#log.warn({ err: error, file: this.#file }, 'cannot watch the policy directory; polling instead');
      return undefined;
    }
  }

  /** Returns the current policies, or undefined if no valid file was ever loaded. */
  snapshot(): LoadedPolicies | undefined {
    return this.#snapshot;
  }

  /** Whether the snapshot is that of the file as it was last read. */
  isCurrent(): boolean {
    return this.#error === undefined;
  }

  status(): PolicyFileStatus {
    const hash = this.#snapshot?.hash;
    return {
      count: this.#snapshot?.policies.length ?? 0,
      ...(hash === undefined ? {} : { hash }),
      ...(this.#loadedAt === undefined ? {} : { loadedAt: this.#loadedAt }),
      ...(this.#error === undefined ? {} : { error: this.#error }),
    };
  }

  /** Returns the number of failed loads. Repeats of the same error count once. */
  failures(): number {
    return this.#failures;
  }

  check(): void {
    try {
      const { policies, accounts, price, tokens, payees } = read(this.#file);
      const text = JSON.stringify([policies, accounts, price, tokens, payees]);
      if (text === this.#text) {
        this.#error = undefined;
        return;
      }
      const parsed = parsePolicies(policies);
      const next = compilePolicies(parsed.policies, {
        ...parsed.settings,
        ...(payees !== undefined && { payees: parsePayees(payees) }),
      });
      this.arrivedAt = this.#snapshot ? Date.now() : statSync(this.#file).ctimeMs;
      this.#snapshot = {
        ...next,
        accounts: parseAccounts(accounts),
        ...(price !== undefined && { minGasPrice: BigInt(price) }),
        ...(tokens !== undefined && { statementTokens: parseStatementTokens(tokens) }),
      };
      this.#text = text;
      this.#loadedAt = new Date().toISOString();
      this.#error = undefined;
      this.onLoad?.();
      this.#log.info({ hash: next.hash, policies: next.policies.length }, 'policies loaded');
    } catch (error) {
      const { message } = error as Error;
      if (this.#error === message) return;
      this.#error = message;
      this.#failures += 1;
      this.#log.error({ reason: message }, 'failed to load policies; signing is disabled');
    }
  }

  close(): void {
    void this.#repeater.stop();
    clearTimeout(this.#settle);
    this.#watcher?.close();
  }
}

/** Reads all files from the same version of the mount. */
function read(
  file: string,
): Record<'policies' | 'accounts', string> & Record<'price' | 'tokens' | 'payees', string | undefined> {
  try {
    const resolved = realpathSync(file);
    const beside = (name: string): string => join(dirname(resolved), name);
    // Required files last: if the kubelet deletes this version meanwhile, the optional ones must not seem absent.
    const [price, tokens, payees] = [MIN_GAS_PRICE_FILE, STATEMENT_TOKENS_FILE, PAYEES_FILE]
      .map(beside)
      .map((path) => (existsSync(path) ? readFileSync(path, 'utf8') : undefined));
    const accounts = readFileSync(beside(ACCOUNTS_FILE), 'utf8');
    return { policies: readFileSync(resolved, 'utf8'), accounts, price, tokens, payees };
  } catch (error) {
    const { code = 'unreadable', path = file } = error as NodeJS.ErrnoException;
    const failed = basename(path) === ACCOUNTS_FILE ? join(dirname(file), ACCOUNTS_FILE) : file;
    throw new Error(
      `cannot read ${failed}: ${code}. The file is mounted from ConfigMap <signer>-policies, which the operator creates`,
    );
  }
}
