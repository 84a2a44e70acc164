/** Connects a signing gateway's policies, accounts and issuers to the record of changes and the administrator quorum. */

import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { PolicyFileStatus, SignerState, SignerStatus } from '@quorum-operator/common/contracts/status.ts';
import { closedAccounts } from '@quorum-operator/common/policies/access.ts';
import type { Logger } from 'pino';
import { policiesNotLoaded } from '../base/errors.ts';
import type { Metrics } from '../base/metrics.ts';
import { Enforcement } from '../features/changes/enforcement.ts';
import type { ChangeServices } from '../features/changes/routes.ts';
import { ChangeWatch, registerQuorumMetrics } from '../features/changes/watch.ts';
import { Expectation } from '../features/database/expectation.ts';
import { PolicyEngine } from '../features/policies/engine.ts';
import { PolicyFile } from '../features/policies/file.ts';
import type { FollowedIssuers } from '../server/gateway/followed-issuers.ts';
import type { SignerServices } from '../server/signer/signer.ts';

export class GatewayConfiguration {
  readonly enforcement: Enforcement;
  readonly policies: PolicyEngine;
  readonly #file: PolicyFile;
  readonly #expectation: Expectation;
  readonly #node: string;
  #watch: ChangeWatch | undefined;

  constructor({ node, signer }: GatewayConfig, metrics: Metrics, log: Logger) {
    const { name, policiesFile } = signer!;
    this.#expectation = new Expectation(policiesFile);
    this.#node = node.name;
    this.enforcement = new Enforcement({
      organization: node.organization,
      signer: name,
      outsideRecord: () => this.#expectation.lastValid()?.quorum,
    });
    registerQuorumMetrics(metrics.registry, () => this.#watch?.latest());
    const file = new PolicyFile(policiesFile, log);
    this.#file = file;
    this.policies = new PolicyEngine(() => this.enforcement.policies(file.snapshot()));
    metrics.policies(
      () => this.#policyStatus(),
      () => file.failures(),
    );
  }

  start(
    { store, audit, node, accounts, units, policies, freezes, log }: SignerServices,
    issuers: FollowedIssuers,
    configuredAt: number = Date.now(),
  ): ChangeServices {
    const { enforcement } = this;
    const context = {
      ...enforcement.source,
      store,
      audit,
      node,
      accounts,
      units,
      awaitRestored: () => freezes.awaitRestored(),
      gasHasPrice: () => this.#file.snapshot()?.minGasPrice !== undefined,
      statementTokens: () => this.#file.snapshot()?.statementTokens ?? [],
    };
    const watch = new ChangeWatch(context, enforcement, log);
    const keys = accounts.all().map(({ name, address, succeeds, retired, usedElsewhere }) => ({
      name,
      address,
      succeeds,
      retired,
      usedElsewhere,
    }));
    watch.report({ part: 'accounts', value: keys, at: configuredAt });
    const file = this.#file;
    const recordVersion = (): void => void policies?.history.record().catch(() => undefined);
    file.onLoad = () => {
      const value = file.snapshot()?.document;
      if (value !== undefined) watch.report({ part: 'policies', value, at: file.arrivedAt });
      recordVersion();
    };
    file.onLoad();
    issuers.supervise({
      report: (value, at) => watch.report({ part: 'issuers', value, at, node: this.#node }),
      acceptedIssuers: (declared) => enforcement.acceptedIssuers(this.#node, declared),
    });
    enforcement.onChange = () => {
      issuers.review();
      recordVersion();
    };
    watch.start(() => {
      const expected = this.#expectation.lastValid();
      return expected?.nodes && { part: 'nodes', value: expected.nodes, at: expected.modifiedAt };
    });
    this.#watch = watch;
    return { ...context, refresh: () => watch.refresh() };
  }

  /** @throws RpcError while the policy file cannot be loaded, because the previous policies may be looser */
  assertCurrent(): void {
    if (!this.#file.isCurrent()) throw policiesNotLoaded();
  }

  /** A signer without its current policies signs nothing, so it is not ready. */
  addTo(signer: SignerState): SignerState & Pick<SignerStatus, 'quorum'> {
    const status = { ...signer, quorum: this.#watch?.latest() ?? null };
    const policies = this.#policyStatus();
    if (policies.hash !== undefined && policies.error === undefined) return { ...status, policies };
    return { ...status, policies, ready: false, lastError: policies.error ?? 'no policies are loaded' };
  }

  #policyStatus(): PolicyFileStatus {
    const enforced = this.enforcement.ofResources(this.#file.snapshot());
    const conflicts = this.policies.snapshot()?.ownPayees?.conflicts ?? [];
    return {
      ...this.#file.status(),
      hash: enforced?.hash,
      count: enforced?.policies.length ?? 0,
      closedAccounts:
        enforced && closedAccounts({ ...enforced.settings, policies: enforced.policies }, enforced.accounts.active),
      ...(conflicts.length > 0 && { conflictingPayees: conflicts.slice(0, 8).map(({ spec }) => spec.name) }),
    };
  }

  async stop(): Promise<void> {
    this.#file.close();
    await this.#watch?.stop();
  }
}
