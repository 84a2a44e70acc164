import { reportsServing } from '@quorum-operator/common/api/hibernation.ts';
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';
import { successionOf } from '@quorum-operator/common/api/key-succession.ts';
import { moved } from './move.ts';
import { isGoverned, isMovePolicy } from './policies.ts';
import { account, isFrozen, isRetired, type Rotation, type SpecPatch, type StepResult } from './state.ts';

export interface Step {
  readonly id: 'declare' | 'allow' | 'make' | 'load' | 'verify' | 'move' | 'retire' | 'kept';
  readonly title: string;
  readonly state: 'done' | 'now' | 'later';
  /** The result of a finished step, or the reason why the current step is waiting. */
  readonly detail?: string;
  /** The spec change that the current step needs from the user. */
  readonly patch?: SpecPatch;
}

/** @throws Error if the old key is unknown, the names are equal, the new key is retired, or its succession or policies conflict */
export function rotationSteps(signer: HsmSigner, rotation: Rotation): Step[] {
  validateRotation(signer, rotation);
  const all: [Step['id'], string, (signer: HsmSigner, rotation: Rotation) => StepResult][] = [
    ['declare', `Add key ${rotation.to} to spec.keys as the successor of ${rotation.from}`, declared],
    ['allow', 'In the same change, add the new account to every policy that lists the old account', allowed],
    [
      'make',
      isImported(signer, rotation.to)
        ? 'Wait until the imported key is found in the HSM'
        : 'Wait until the key is generated in the HSM',
      generated,
    ],
    ['load', 'Wait until every gateway has loaded the policies', loaded],
    ['verify', 'Wait until a gateway has signed with the new key', verified],
    ['move', 'Transfer the assets of the old account', moved],
    ['retire', 'Retire the old account, and keep it in the policies', retired],
    ['kept', 'Wait until the old key stops signing (it is kept to verify past signatures)', kept],
  ];
  let open = true;
  return all.map(([id, title, evaluate]) => {
    if (!open) return { id, title, state: 'later' };
    const { done, detail, patch } = evaluate(signer, rotation);
    open = done;
    const optionalDetail = detail === undefined ? {} : { detail };
    return done
      ? { id, title, state: 'done', ...optionalDetail }
      : { id, title, state: 'now', ...optionalDetail, ...(patch && { patch }) };
  });
}

export const isComplete = (steps: readonly Step[]): boolean => steps.every(({ state }) => state === 'done');

function validateRotation({ spec, metadata }: HsmSigner, { from, to }: Rotation): void {
  if (from === to) throw new Error('the old and new accounts must have different names');
  const names = spec.keys.map(({ name }) => name);
  if (!names.includes(from)) {
    throw new Error(`HsmSigner ${metadata.name} has no key ${from}. spec.keys lists ${names.join(', ')}`);
  }
  const next = spec.keys.find(({ name }) => name === to);
  if (next?.retired) throw new Error(`key ${to} is retired. Choose another name`);
  if (next?.succeeds === from) return;
  const chain = successionOf(spec.keys, spec.keys[names.indexOf(from)]!).map(({ name }) => name);
  if (chain.at(-1) !== from) throw new Error(`key ${from} already has a successor. Rotate ${chain.at(-1)} instead`);
  if (chain.includes(to)) throw new Error(`key ${to} is a predecessor of ${from}. Choose another name`);
  if (next?.succeeds !== undefined) throw new Error(`key ${to} already succeeds ${next.succeeds}. Choose another name`);
}

const isImported = ({ spec }: HsmSigner, keyName: string): boolean =>
  spec.keys.some(({ name, imported }) => name === keyName && imported !== undefined);

/** The key and its policies are one change, because an account that no policy names is closed, or open to every user. */
function declared(signer: HsmSigner, rotation: Rotation): StepResult {
  const { keys } = signer.spec;
  const { from, to } = rotation;
  const existing = keys.find(({ name }) => name === to);
  if (existing?.succeeds === from) return { done: true };
  if (existing !== undefined && isFrozen(signer, from, rotation) !== isFrozen(signer, to, rotation)) {
    const detail = `Only one of ${from} and ${to} is frozen, and the change would freeze both. First unfreeze that key, or freeze the other.`;
    return { done: false, detail };
  }
  const { detail, patch } = allowed(signer, rotation);
  // A successor must be listed after its predecessor.
  const [next, ...later] = successionOf(keys, existing ?? { name: to });
  const others = keys.filter((key) => key !== next && !later.includes(key));
  const spec = { keys: [...others, { ...next!, succeeds: from }, ...later], ...patch?.spec };
  return { done: false, detail: existing && detail, patch: { spec } };
}

function notReady({ status, metadata }: HsmSigner): string | undefined {
  const conditions = status?.conditions ?? [];
  const ready = conditions.find(({ type }) => type === 'Ready');
  if (status?.observedGeneration !== metadata.generation) return 'The operator has not observed the change yet.';
  // An account that cannot sign may be the reason for the rotation. Step `verify` checks the new one.
  const usable = reportsServing({ status }) || ready?.reason === 'AccountCannotSign';
  if (!usable) return ready?.message ?? 'The HsmSigner is not Ready yet.';
  const serving = conditions.find(({ type }) => type === 'SignersReady');
  return serving !== undefined && serving.status !== 'True' ? serving.message : undefined;
}

function generated(signer: HsmSigner, { to, served }: Rotation): StepResult {
  const found = account(signer, to);
  if (found === undefined) return { done: false, detail: notReady(signer) ?? 'The key is being generated.' };
  const serves = served?.some((address) => address.toLowerCase() === found.address.toLowerCase()) ?? true;
  const waitReason =
    notReady(signer) ?? (serves ? undefined : 'The queried gateway has not restarted with the new key yet.');
  return waitReason === undefined ? { done: true, detail: found.address } : { done: false, detail: waitReason };
}

function allowed(signer: HsmSigner, { from, to }: Rotation): StepResult {
  const { spec } = signer;
  const naming = spec.policies.filter(({ accounts }) => accounts.includes(to));
  const own = naming.filter(({ accounts }) => !accounts.includes(from) && !accounts.includes('*'));
  const names = own.map(({ name }) => name).join(', ');
  const needsUpdate = (accounts: readonly string[]) =>
    accounts.includes(from) && !accounts.includes(to) && !accounts.includes('*');
  const lacking = spec.policies.filter(({ accounts }) => needsUpdate(accounts)).map(({ name }) => name);
  if (lacking.length === 0) {
    if (own.length === 0) return { done: true };
    return { done: true, detail: `These policies apply only to ${to}, and so to the transferred assets: ${names}` };
  }
  if (naming.length > 0 && spec.keys.find(({ name }) => name === from)?.retired) {
    throw new Error(
      `these policies list the retired key ${from}, but not its successor: ${lacking.join(', ')}. In each, add ${to} or remove ${from}`,
    );
  }
  if (own.length > 0) {
    throw new Error(
      `account ${to} has its own policies (${names}), so adding it to ${lacking.join(', ')} would let more users sign with it. Rotate to a new name, or edit spec.policies yourself`,
    );
  }
  const policies = spec.policies.map((policy) =>
    needsUpdate(policy.accounts) ? { ...policy, accounts: [...policy.accounts, to] } : policy,
  );
  const warning = isGoverned(signer, to)
    ? ''
    : `. No policy names ${to}, so any user may have signed with it. Check the audit log, or rotate to a new name.`;
  return { done: false, detail: `Policies to update: ${lacking.join(', ')}${warning}`, patch: { spec: { policies } } };
}

function loaded(signer: HsmSigner): StepResult {
  const { spec, status } = signer;
  const waitReason = notReady(signer);
  if (waitReason !== undefined) return { done: false, detail: waitReason };
  const { hash, doors: gateways = [] } = status?.policies ?? {};
  if (spec.policies.length === 0 || hash === undefined) return { done: true };
  const lagging = gateways.filter((gateway) => gateway.hash !== hash).map(({ node }) => node);
  if (lagging.length === 0) return { done: true };
  return (
    unconfirmed(signer) ?? {
      done: false,
      detail: `Waiting for ${lagging.join(', ')}. This can take up to two minutes.`,
    }
  );
}

/** A new key signs nothing, and new policies do not apply, until the administrator quorum has confirmed them. */
function unconfirmed({ status }: HsmSigner): StepResult | undefined {
  const waiting = status?.conditions?.find(({ type, status }) => type === 'ChangesConfirmed' && status === 'False');
  return waiting && { done: false, detail: waiting.message };
}

/** Names the gateways whose account names satisfy `test`. An unreachable gateway reports no accounts and is skipped. */
function gatewaysWhere({ status }: HsmSigner, test: (accounts: readonly string[]) => boolean): string {
  const gateways = status?.policies?.doors ?? [];
  return gateways.flatMap(({ node, accounts }) => (accounts && test(accounts) ? [node] : [])).join(', ');
}

function verified(signer: HsmSigner, { to }: Rotation): StepResult {
  const { verified: done = false, problem } = account(signer, to) ?? {};
  if (problem !== undefined)
    return { done: false, detail: `Account ${to} cannot sign: ${problem} Send no assets to it.` };
  const lagging = gatewaysWhere(signer, (accounts) => !accounts.includes(to));
  if (lagging !== '') return { done: false, detail: `Waiting for ${lagging} to restart with the new key.` };
  if (done) return unconfirmed(signer) ?? { done };
  return {
    done,
    detail:
      'Open a session with kubectl quorum signer session. The gateway then tests the key, and status shows the result within a minute. Send no assets to the new account yet.',
  };
}

/** The policies keep the old name, because a gateway holds the old key until it restarts. */
function retired(signer: HsmSigner, { from, to }: Rotation): StepResult {
  const { spec } = signer;
  const lasting = spec.policies.filter((policy) => !isMovePolicy(policy, from));
  const policies = lasting.length < spec.policies.length && { policies: lasting };
  if (isRetired(signer, from) && !policies) return { done: true };
  const keys = spec.keys.map((key) => (key.name === from ? { ...key, retired: true } : key));
  const { anchor } = spec.audit;
  // Anchors stop when their account is retired.
  const audit = anchor?.account === from && { audit: { anchor: { ...anchor, account: to } } };
  return { done: false, patch: { spec: { keys, ...policies, ...audit } } };
}

function kept(signer: HsmSigner, { from }: Rotation): StepResult {
  const old = account(signer, from);
  const waitReason = notReady(signer) ?? (old?.retired ? undefined : 'The operator has not retired the key yet.');
  if (waitReason !== undefined) return { done: false, detail: waitReason };
  const lagging = gatewaysWhere(signer, (accounts) => accounts.includes(from));
  if (lagging !== '') return { done: false, detail: `Waiting for ${lagging} to restart without the old key.` };
  const copies = isImported(signer, from) ? '. The key was imported, so copies outside the HSM can still sign.' : '';
  return { done: true, detail: `${old?.address}, public key ${old?.publicKey}${copies}` };
}
