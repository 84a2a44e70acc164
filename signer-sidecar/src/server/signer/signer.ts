import type { GatewayConfig, SignerConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { SignerState } from '@quorum-operator/common/contracts/status.ts';
import type { AuditEntry } from '@quorum-operator/common/formats/audit/entry.ts';
import type { Logger } from 'pino';
import type { ChainClient } from '../../adapters/geth/chain.ts';
import type { PrivateState } from '../../adapters/geth/forward/private-state.ts';
import type { PrivateSender } from '../../adapters/geth/send-raw.ts';
import { TokenUnits } from '../../adapters/geth/token-units.ts';
import type { HsmClient } from '../../adapters/hsm/types.ts';
import { OUTDATED } from '../../adapters/store/fence.ts';
import { type Store, StoreUnavailableError } from '../../adapters/store/store.ts';
import type { PayloadStore } from '../../adapters/tessera/client.ts';
import type { Caller } from '../../base/caller.ts';
import { databaseUnavailable, gatewayOutdated, hsmUnavailable, internalError, RpcError } from '../../base/errors.ts';
import type { SignaturePurpose } from '../../base/intent.ts';
import type { LocalMethod } from '../../base/methods.ts';
import { type Account, Accounts, bindAccounts } from '../../features/accounts/accounts.ts';
import { type AnchorContext, Anchorer } from '../../features/anchors/anchors.ts';
import {
  accountCheckpointKey,
  Checkpointer,
  type CheckpointKey,
  type CheckpointOptions,
  defaultCheckpoints,
} from '../../features/audit/checkpoints.ts';
import { wrongAccountEntry } from '../../features/audit/entry.ts';
import { AuditLog } from '../../features/audit/log.ts';
import { RefusalLog } from '../../features/audit/refusals.ts';
import type { ComparisonContext } from '../../features/database/compare.ts';
import { NonceComparison } from '../../features/database/nonce-comparison.ts';
import { doubtsFor } from '../../features/doubts/doubts.ts';
import type { PartyEvidence } from '../../features/doubts/party-evidence.ts';
import { Freezes } from '../../features/freezes/freezes.ts';
import { ChainFactsCache } from '../../features/gas/chain-facts.ts';
import { GasBounds } from '../../features/gas/gas-bounds.ts';
import { signMessage, signTypedData } from '../../features/messages/sign-message.ts';
import { FailoverRecovery } from '../../features/nonces/failover.ts';
import { NonceAllocator } from '../../features/nonces/nonces.ts';
import { ApprovedRuns, type FileContext } from '../../features/payment-files/approved-runs.ts';
import { openPayments } from '../../features/payments/payments.ts';
import { PolicyAuthorizer } from '../../features/policies/authorizer.ts';
import { ConfirmedRules, type RulesSource } from '../../features/policies/confirmed-rules.ts';
import type { PolicyEngine } from '../../features/policies/engine.ts';
import { PolicyHistory } from '../../features/policies/history.ts';
import type { RepairOptions } from '../../features/repair/context.ts';
import { defaultRepair, Repair, type RepairReport } from '../../features/repair/repair.ts';
import { signedTransferSweep } from '../../features/repair/signed-transfers.ts';
import type { SendContext } from '../../features/sending/context.ts';
import { sendTransaction, sendTransfer } from '../../features/sending/send.ts';
import { signTransactionOnly } from '../../features/sending/sign-transaction.ts';
import { Authorization, type Authorizer } from '../../features/signing/authorization.ts';
import { Signatures } from '../../features/signing/signatures.ts';
import { RecentStops } from '../../features/stops/recent-stops.ts';
import { OutcomeSweep } from '../../features/transactions/private-outcomes.ts';
import { SendWindows } from '../../features/transactions/send-window.ts';
import { Sender } from '../../features/transactions/sender.ts';

const BIND_RETRY_MS = 2_000;
/** As in the alert QuorumNonceGap. */
const STUCK_SECONDS = 180;
const ANCHOR_POLL_MS = 15_000;

export interface AuditEvents {
  entries?(entries: AuditEntry[]): void;
  /** Reports the time of the latest checkpoint, in seconds since 1970. */
  checkpoint?(seconds: number): void;
  failure?(kind: 'entry' | 'checkpoint'): void;
}

export interface SignerParts {
  config: SignerConfig;
  chainConfig: GatewayConfig['chain'];
  /** Name of the node. */
  node: string;
  /** See AuditLogOptions. */
  replicaOf?: string | undefined;
  isValidator?: boolean;
  organization: string;
  hsm: HsmClient;
  store: Store;
  /** The same database for the audit log, which is written even while `store` waits for the chain. Default: `store`. */
  auditStore?: Store | undefined;
  /** Whether the fence refuses this gateway's writes. */
  isOutdated?: () => boolean;
  chain: ChainClient;
  /** Access to Tessera. Without it, private transactions are refused. */
  privates?: (PayloadStore & PrivateSender) | undefined;
  state?: PrivateState | undefined;
  /** Without it, the parties of a private transaction are not checked. */
  partyEvidence?: PartyEvidence | undefined;
  log: Logger;
  /** Without policies, every user may sign anything. */
  policies?: PolicyEngine | undefined;
  /** Throws if `policies` are not the current ones. */
  assertPolicies?: () => void;
  /** See `Enforcement`. */
  assertMaySign?: (account?: Account) => void;
  rulesSource?: RulesSource;
  onRefusal?: (rule: string) => void;
  /** See `FailoverParts`. */
  onRestored?: () => Promise<unknown>;
  /** Checked in this order before anything is signed, after the policies. */
  authorizers?: readonly Authorizer[];
  repair?: RepairOptions;
  checkpoints?: CheckpointOptions;
  anchorPollMs?: number;
  /** The key that signs audit checkpoints. Default: the first account's key. */
  checkpointKey?: CheckpointKey;
  onAudit?: AuditEvents;
  onSignature?: (purpose: SignaturePurpose, seconds: number, ok: boolean) => void;
  onReport?: (account: Account, report: RepairReport) => void;
  /** Called when the chain has nonces of an account that the records do not explain. */
  onForeign?: (address: string, count: number) => void;
}

/** The long-lived objects of a signer. Each feature declares the ones that it takes. */
export type SignerServices = SendContext & FileContext & AnchorContext & ComparisonContext;

export class Signer {
  readonly accounts: Accounts;
  /** Exposed for the REST handlers. */
  readonly context: SignerServices;
  readonly stops: RecentStops;
  /** Absent for the embedded database, which has no failover. */
  readonly recovery: FailoverRecovery | undefined;
  readonly #parts: SignerParts;
  readonly #repair: Repair;
  readonly #audit: AuditLog;
  readonly #checkpoints: Checkpointer;
  readonly #anchors: Anchorer | undefined;
  /** Set if the database binds these accounts to another chain. */
  #refusal: Error | undefined;
  /** The repair loop's latest report, by address. */
  readonly #reports = new Map<string, RepairReport>();
  #bound = false;
  readonly #stopping = new AbortController();

  constructor(parts: SignerParts) {
    this.#parts = parts;
    const { config, store, chain, node, replicaOf, organization, log, onAudit } = parts;
    this.accounts = new Accounts(config.accounts);
    this.#audit = new AuditLog({
      store: parts.auditStore ?? store,
      node,
      replicaOf,
      organization,
      onEntries: (entries) => onAudit?.entries?.(entries),
      onFailure: () => onAudit?.failure?.('entry'),
      onGap: (gap) => log.error(gap, 'the database lost audit entries that this gateway had committed'),
    });
    const bind = (): Promise<void> => bindAccounts(store, this.accounts, parts.chainConfig);
    this.stops = new RecentStops(store);
    this.recovery =
      store.kind === 'postgres'
        ? new FailoverRecovery({
            store,
            chain,
            audit: this.#audit,
            log,
            stops: this.stops,
            bindAccounts: bind,
            onRestored: parts.onRestored,
          })
        : undefined;
    this.#checkpoints = this.#checkpointer();
    this.context = this.#newContext();
    this.#anchors = this.#anchorer();
    const onReport = (account: Account, report: RepairReport): void => {
      this.#reports.set(account.address, report);
      parts.onReport?.(account, report);
    };
    const outcomes = parts.state && new OutcomeSweep(store, parts.state);
    const { repair = defaultRepair } = parts;
    this.#repair = new Repair(this.context, onReport, repair, {
      'checking private outcomes': async (address) => outcomes?.turn(address),
      'checking signed transfers': signedTransferSweep(this.context),
    });
  }

  #newContext(): SignerServices {
    const { chainConfig, node, organization, hsm, store, chain, state, privates, log } = this.#parts;
    const { authorizers = [], policies: engine, isValidator, onRefusal, onSignature, onForeign } = this.#parts;
    const audit = this.#audit;
    const refusals = new RefusalLog(audit, log);
    const freezes = new Freezes(store, this.#parts.assertMaySign, this.recovery);
    const comparison = new NonceComparison({ store, chain, audit, accounts: this.accounts, freezes, log, onForeign });
    const windows = new SendWindows(chain);
    const units = new TokenUnits(state ?? chain);
    const policies =
      engine &&
      new PolicyAuthorizer(
        engine,
        new PolicyHistory(store, organization, engine),
        units,
        new ConfirmedRules(store, engine, this.#parts.rulesSource),
      );
    const context = {
      ...{ chainConfig, node, organization, hsm, store, chain, state, privates, log },
      ...{ accounts: this.accounts, audit, refusals, freezes, units, policies },
      facts: new ChainFactsCache(chain, () => ({ declared: engine?.snapshot()?.minGasPrice, isValidator })),
      gasBounds: new GasBounds(chain),
      partyEvidence: this.#parts.partyEvidence,
      allocator: new NonceAllocator(store, chain, audit, log, comparison, this.recovery, windows),
      sender: new Sender({ chain, privates, store, log, windows, freezes }),
      authorization: new Authorization({ store, state, units, policies, authorizers, freezes, refusals, onRefusal }),
      signatures: new Signatures({ hsm, audit, freezes, onSignature }),
      assertMaySign: this.#parts.assertMaySign,
      assertUsable: () => this.#assertUsable(),
    };
    const payments = openPayments(context, {
      ...doubtsFor(context),
      send: (...request) => sendTransfer(context, ...request),
    });
    const paying = { ...context, payments };
    return { ...paying, approvedRuns: new ApprovedRuns(paying) };
  }

  /** Returns immediately. Once the database is ready, binds the accounts and starts the background loops. */
  start(): void {
    this.context.policies?.history.start();
    void this.#bind();
  }

  async #bind(): Promise<void> {
    const { store, chainConfig, log } = this.#parts;
    while (!this.#stopping.signal.aborted) {
      try {
        await store.whenReady();
        await bindAccounts(store, this.accounts, chainConfig);
        await this.recovery?.start();
        if (this.#stopping.signal.aborted) return;
        this.#bound = true;
        this.#refusal = undefined;
        this.#repair.start();
        this.#checkpoints.start();
        this.#anchors?.start();
        return;
      } catch (error) {
        if (this.#stopping.signal.aborted) return;
        if (!(error instanceof StoreUnavailableError)) this.#refusal = error as Error;
        log.error({ err: error }, 'the accounts cannot be used yet');
        await new Promise((resolve) => setTimeout(resolve, BIND_RETRY_MS).unref());
      }
    }
  }

  #anchorer(): Anchorer | undefined {
    const { config, anchorPollMs } = this.#parts;
    if (config.anchor === undefined) return undefined;
    const { account: name, everySeconds } = config.anchor;
    const account = this.accounts.list().find((each) => name === undefined || each.name === name);
    if (account === undefined) return undefined;
    return new Anchorer(this.context, { account, everySeconds, pollMs: anchorPollMs ?? ANCHOR_POLL_MS });
  }

  #checkpointer(): Checkpointer {
    const { hsm, store, chainConfig, organization, log, onAudit, checkpointKey } = this.#parts;
    return new Checkpointer({
      store,
      audit: this.#audit,
      key: checkpointKey ?? accountCheckpointKey(hsm, this.accounts.all()[0]!),
      organization,
      chainId: chainConfig.chainId,
      log,
      options: this.#parts.checkpoints ?? defaultCheckpoints,
      onLast: (seconds) => onAudit?.checkpoint?.(seconds),
      onFailure: () => onAudit?.failure?.('checkpoint'),
    });
  }

  async handle(method: LocalMethod, params: unknown, caller: Caller): Promise<unknown> {
    try {
      const serve = (each: Caller): Promise<unknown> => this.#handle(method, params, each);
      return await (this.context.policies?.confirmed.serve(caller, serve) ?? serve(caller));
    } catch (error) {
      const { reason, account }: { reason?: unknown; account?: unknown } = error instanceof RpcError ? error.data : {};
      if (reason === 'unknown_account' || reason === 'retired_account') {
        const entry = wrongAccountEntry(caller.identity, caller.rules, method, String(account), reason);
        await this.context.refusals.write(entry);
      }
      throw error;
    }
  }

  async #handle(method: LocalMethod, params: unknown, caller: Caller): Promise<unknown> {
    switch (method) {
      case 'eth_accounts':
        return this.accounts.list().map(({ address }) => address);
      case 'eth_sendTransaction':
        return (await sendTransaction(this.context, params, caller)).hash;
      case 'eth_signTransaction':
        return signTransactionOnly(this.context, params, caller);
      case 'eth_sign':
      case 'personal_sign':
        return signMessage(this.context, method, params, caller);
      case 'eth_signTypedData_v4':
        return signTypedData(this.context, params, caller);
    }
  }

  #assertUsable(): void {
    const { hsm, store } = this.#parts;
    if (this.#parts.isOutdated?.()) throw gatewayOutdated();
    if (this.#refusal !== undefined) throw internalError(this.#refusal);
    if (!this.#bound || !store.ready())
      throw databaseUnavailable(new Error(store.lastError() ?? 'the accounts are not yet registered in the database'));
    this.#parts.assertPolicies?.();
    // An idle token is usable, because the request's session will log in.
    if (!hsm.ready() && hsm.idle?.() !== true)
      throw hsmUnavailable(hsm.lastError()?.code ?? 'HSM_UNAVAILABLE', true, hsm.lastError());
  }

  status(): SignerState {
    const { hsm, store } = this.#parts;
    const keys = new Map(hsm.keys().map((key) => [key.id.toLowerCase(), key.address.toLowerCase()]));
    const loggedIn = hsm.ready();
    const idle = hsm.idle?.() === true;
    // The keys cannot be read before the first login, so trust the configuration until then.
    const keysUnread = idle && keys.size === 0;
    const accounts = this.accounts.list().map(({ name, address, keyId, succeeds }) => {
      const known = keysUnread || keys.get(keyId.toLowerCase()) === address;
      return { name, address, keyId, ...(succeeds && { succeeds }), ready: (loggedIn || idle) && known };
    });
    const retired = this.accounts
      .all()
      .filter((account) => account.retired)
      .map(({ name, address, keyId }) => ({ name, address, keyId }));
    const stuck = [...this.#reports].flatMap(([address, { oldestSeconds, pendingNonce: nonce, isStranded }]) =>
      nonce !== undefined && oldestSeconds > STUCK_SECONDS
        ? [{ address, nonce, ...(isStranded && { isStranded }) }]
        : [],
    );
    const hsmReady = loggedIn || idle;
    const isOutdated = this.#parts.isOutdated?.() === true;
    const databaseReady = store.ready() && this.#bound && !isOutdated;
    const lastError =
      (isOutdated ? OUTDATED : undefined) ??
      this.#refusal?.message ??
      (idle ? undefined : hsm.lastError()?.message) ??
      (databaseReady ? undefined : store.lastError()) ??
      this.context.signatures.lastError;
    const ready = hsmReady && databaseReady && accounts.every((account) => account.ready);
    return {
      ready,
      hsmReady,
      loggedIn,
      databaseReady,
      accounts,
      ...(stuck.length === 0 ? {} : { stuck }),
      ...(retired.length === 0 ? {} : { retired }),
      ...(lastError === undefined ? {} : { lastError }),
    };
  }

  /** Waits until sent transactions are marked. The caller stops the HSM and the database. */
  async stop(): Promise<void> {
    this.context.policies?.history.stop();
    this.#stopping.abort();
    await this.context.approvedRuns.stop();
    await this.#anchors?.stop();
    await this.#checkpoints.stop();
    await this.#repair.stop();
    await this.context.sender.drain();
    await this.recovery?.stop();
  }
}
