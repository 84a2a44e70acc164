/** Selects the configuration in force: the gateway's own files, or with the administrator quorum, the confirmed one. */
import type { Payee } from '@quorum-operator/common/api/payees.ts';
import type { LoadedIssuer } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { accountNotConfirmed, databaseNotAccepted } from '../../base/errors.ts';
import type { Account } from '../accounts/accounts.ts';
import { type AcceptedIssuers, acceptedIssuersAt } from '../configuration/accepted-issuers.ts';
import { type Configuration, compiledPolicies, hasAccount, isSame } from '../configuration/configuration.ts';
import { snapshotWith } from '../payees/merge.ts';
import { readOwnPayees } from '../payees/rows.ts';
import type { RulesSource } from '../policies/confirmed-rules.ts';
import type { LoadedPolicies } from '../policies/engine.ts';
import { readConfirmed } from './rows.ts';
import { type QuorumSource, type QuorumState, readState } from './state.ts';

interface Reading {
  readonly number: number;
  readonly state: QuorumState;
  /** Absent while the quorum is off. */
  readonly confirmed: Configuration | undefined;
  readonly policies: PolicySnapshot | undefined;
  readonly ownPayees: readonly Payee[];
}

export class Enforcement implements RulesSource {
  readonly source: QuorumSource;
  /** Called when `acceptedIssuers` may have changed. */
  onChange: (() => void) | undefined;
  #reads = 0;
  #latest: Reading | undefined;
  #inForce: { file: unknown; reading: unknown; policies: LoadedPolicies | undefined } | undefined;

  constructor(source: QuorumSource) {
    this.source = source;
  }

  /** Await it before a database is first used. The result stays in force while the database is unavailable. */
  async read(queries: Queries): Promise<QuorumState> {
    const number = ++this.#reads;
    const state = await readState(queries, this.source);
    if (isSame(state, this.#latest?.state)) return state;
    const confirmed = state.status.kind === 'off' ? undefined : await readConfirmed(queries, this.source.organization);
    const ownPayees = state.payeesVersion === null ? [] : await readOwnPayees(queries, this.source.organization);
    // Concurrent requests read the same change, and compiling it once is enough.
    if (number < (this.#latest?.number ?? 0) || isSame(state, this.#latest?.state)) return state;
    this.#latest = { number, state, confirmed, ownPayees, policies: confirmed && compiledPolicies(confirmed) };
    this.onChange?.();
    return state;
  }

  get rulesVersion(): string | undefined {
    return this.#latest?.state.rulesVersion;
  }

  /** Returns undefined while the organization's own payees are needed and unknown. */
  policies(file: LoadedPolicies | undefined): LoadedPolicies | undefined {
    const reading = this.#latest;
    if (this.#inForce === undefined || this.#inForce.file !== file || this.#inForce.reading !== reading) {
      const base = this.ofResources(file);
      const policies = base?.settings.selfServicePayees
        ? reading && { ...base, ...snapshotWith(base, reading.ownPayees) }
        : base;
      const isProvisional = reading === undefined || reading.state.status.kind === 'unaccepted';
      this.#inForce = { file, reading, policies: policies && { ...policies, isProvisional } };
    }
    return this.#inForce.policies;
  }

  /** Returns the policies in force without the organization's own payees. The declared list of accounts still applies, because it can only stop an account. */
  ofResources(declared: LoadedPolicies | undefined): LoadedPolicies | undefined {
    const { state, policies } = this.#latest ?? {};
    return state?.status.kind === 'on' ? declared && policies && { ...declared, ...policies } : declared;
  }

  /** Returns undefined while the confirmed issuers are needed and unknown. */
  acceptedIssuers(node: string, declared: readonly LoadedIssuer[]): AcceptedIssuers | undefined {
    const { state, confirmed } = this.#latest ?? {};
    if (confirmed !== undefined) return acceptedIssuersAt(node, confirmed, declared, state?.status.kind === 'on');
    return !state && this.source.outsideRecord()?.required ? undefined : { all: declared, votes: [], recovery: [] };
  }

  /**
   * @param account omitted for the signer's own transactions, which move nothing
   * @throws RpcError if the quorum does not allow signing
   */
  assertMaySign(account?: Account): void {
    const { state, confirmed } = this.#latest ?? {};
    if (state?.status.kind === 'unaccepted') throw databaseNotAccepted();
    if (confirmed && account && !hasAccount(confirmed, account)) throw accountNotConfirmed(account.name);
  }
}
