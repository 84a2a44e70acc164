/** The policies in force, asked before anything is signed. */

import type { PolicySnapshot } from '@quorum-operator/common/policies/compile.ts';
import { policiesNotLoaded } from '../../base/errors.ts';
import type { Intent } from '../../base/intent.ts';
import { checkPolicies, type PolicyCaller, type PolicyVerdict } from './check.ts';

export class PolicyEngine {
  readonly #snapshot: () => PolicySnapshot | undefined;
  readonly #now: () => Date;

  /** @param snapshot the policies in force; undefined while none could be read yet, and then nothing is allowed */
  constructor(snapshot: () => PolicySnapshot | undefined, now: () => Date = () => new Date()) {
    this.#snapshot = snapshot;
    this.#now = now;
  }

  /** @throws RpcError while no policies are loaded */
  check(caller: PolicyCaller, account: { name: string }, intent: Intent): PolicyVerdict {
    const snapshot = this.#snapshot();
    if (snapshot === undefined) throw policiesNotLoaded();
    return checkPolicies(snapshot, caller, account, intent, this.#now());
  }
}
