/** Selects the configuration in force: the gateway's own files, or with the administrator quorum, the confirmed one. */
import type { LoadedIssuer } from '@quorum-operator/common/contracts/issuers-file.ts';
import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import type { Queries } from '../../adapters/store/store.ts';
import { accountNotConfirmed, databaseNotAccepted } from '../../base/errors.ts';
import type { Account } from '../accounts/accounts.ts';
import { type AcceptedIssuers, acceptedIssuersAt } from '../configuration/accepted-issuers.ts';
import { type Configuration, compiledPolicies, hasAccount, isSame } from '../configuration/configuration.ts';
import type { LoadedPolicies } from '../policies/engine.ts';
import { readConfirmed } from './rows.ts';
import { type QuorumSource, type QuorumState, readState } from './state.ts';

interface Reading {
  readonly number: number;
  readonly state: QuorumState;
  /** Absent while the quorum is off. */
  readonly confirmed: Configuration | undefined;
  readonly policies: PolicySnapshot | undefined;
}

export class Enforcement {
  readonly source: QuorumSource;
  /** Called when `acceptedIssuers` may have changed. */
  onChange: (() => void) | undefined;
  #reads = 0;
  #latest: Reading | undefined;

  constructor(source: QuorumSource) {
    this.source = source;
  }

  /** Await it before a database is first used. The result stays in force while the database is unavailable. */
  async read(queries: Queries): Promise<QuorumState> {
    const number = ++this.#reads;
    const state = await readState(queries, this.source);
    if (isSame(state, this.#latest?.state)) return state;
    const confirmed = state.status.kind === 'off' ? undefined : await readConfirmed(queries, this.source.organization);
    if (number < (this.#latest?.number ?? 0)) return state;
    this.#latest = { number, state, confirmed, policies: confirmed && compiledPolicies(confirmed) };
    this.onChange?.();
    return state;
  }

  /** The declared list of accounts still applies, because it can only stop an account. */
  policies(declared: LoadedPolicies | undefined): LoadedPolicies | undefined {
    const { state, policies } = this.#latest ?? {};
    return state?.status.kind === 'on' ? policies && { ...declared, ...policies } : declared;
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
