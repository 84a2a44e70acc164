/** How far an account's rotation is, decided from what is declared and what is reported. Pure. */
import type { HsmSigner } from '@quorum-operator/common/api/hsm-signer.ts';

export interface Rotation {
  /** Names in spec.keys. */
  readonly from: string;
  readonly to: string;
  /** Somebody says that whatever the old account owned has been moved. */
  readonly moved: boolean;
  /** What a door says of the old account; absent when none was asked. */
  readonly holdings?: Holdings | undefined;
  /** Addresses that this door signs for. */
  readonly served?: readonly string[] | undefined;
}

/** What an account still has. */
export interface Holdings {
  /** Wei. */
  readonly native: bigint;
  /** By address, base units. */
  readonly tokens: Readonly<Record<string, bigint>>;
  /** Transactions that are on their way. */
  readonly open: number;
}

/** A change of the spec, as a JSON merge patch. */
export interface SpecPatch {
  readonly spec: { keys?: HsmSigner['spec']['keys']; policies?: HsmSigner['spec']['policies'] };
}

export interface Step {
  readonly id: 'declare' | 'make' | 'allow' | 'load' | 'move' | 'retire' | 'kept';
  readonly title: string;
  readonly state: 'done' | 'now' | 'later';
  /** Of a step that is done what was found, of the present one what is waited for. */
  readonly detail?: string;
  /** Of the present step, where it is for the user to declare something. */
  readonly patch?: SpecPatch;
}

interface Found {
  done: boolean;
  detail?: string | undefined;
  patch?: SpecPatch | undefined;
}

/** @throws Error when there is no such account, or the two cannot be those of a rotation */
export function rotationSteps(signer: HsmSigner, rotation: Rotation): Step[] {
  assertSensible(signer, rotation);
  const all: [Step['id'], string, (signer: HsmSigner, rotation: Rotation) => Found][] = [
    ['declare', `Add key ${rotation.to} to spec.keys`, declared],
    [
      'make',
      isImported(signer, rotation.to)
        ? 'Wait until the imported key is found in the HSM'
        : 'Wait until the key is generated in the HSM',
      made,
    ],
    ['allow', 'Add the new account to every policy that lists the old account', allowed],
    ['load', 'Wait until every gateway has loaded the policies', loaded],
    ['move', 'Transfer the assets of the old account', moved],
    ['retire', 'Remove the old account from the policies and retire it', retired],
    ['kept', 'Wait until the old key stops signing (it is kept to verify past signatures)', kept],
  ];
  let open = true;
  return all.map(([id, title, look]) => {
    if (!open) return { id, title, state: 'later' };
    const { done, detail, patch } = look(signer, rotation);
    open = done;
    const said = detail === undefined ? {} : { detail };
    return done ? { id, title, state: 'done', ...said } : { id, title, state: 'now', ...said, ...(patch && { patch }) };
  });
}

export const isComplete = (steps: readonly Step[]): boolean => steps.every(({ state }) => state === 'done');

function assertSensible({ spec, metadata }: HsmSigner, { from, to }: Rotation): void {
  if (from === to) throw new Error('the old and new accounts must have different names');
  const names = spec.keys.map(({ name }) => name);
  if (!names.includes(from)) {
    throw new Error(`HsmSigner ${metadata.name} has no key ${from}. spec.keys lists ${names.join(', ')}`);
  }
  if (spec.keys.find(({ name }) => name === to)?.retired) throw new Error(`key ${to} is retired. Choose another name`);
}

const account = ({ status }: HsmSigner, wanted: string) => status?.accounts?.find(({ name }) => name === wanted);

const isImported = ({ spec }: HsmSigner, wanted: string): boolean =>
  spec.keys.some(({ name, imported }) => name === wanted && imported !== undefined);

function declared({ spec }: HsmSigner, { to }: Rotation): Found {
  const done = spec.keys.some(({ name }) => name === to);
  return done ? { done } : { done, patch: { spec: { keys: [...spec.keys, { name: to }] } } };
}

/** Why the signer is not Ready for what is declared now; undefined when it is. */
function notReady({ status, metadata }: HsmSigner): string | undefined {
  const conditions = status?.conditions ?? [];
  const ready = conditions.find(({ type }) => type === 'Ready');
  if (status?.observedGeneration !== metadata.generation) return 'The operator has not observed the change yet.';
  if (ready?.status !== 'True') return ready?.message ?? 'The HsmSigner is not Ready yet.';
  const serving = conditions.find(({ type }) => type === 'SignersReady');
  return serving !== undefined && serving.status !== 'True' ? serving.message : undefined;
}

function made(signer: HsmSigner, { to, served }: Rotation): Found {
  const found = account(signer, to);
  if (found === undefined) return { done: false, detail: notReady(signer) ?? 'The key is being generated.' };
  const serves = served?.some((address) => address.toLowerCase() === found.address.toLowerCase()) ?? true;
  const trouble =
    notReady(signer) ?? (serves ? undefined : 'The queried gateway has not restarted with the new key yet.');
  return trouble === undefined ? { done: true, detail: found.address } : { done: false, detail: trouble };
}

function allowed({ spec }: HsmSigner, { from, to }: Rotation): Found {
  const keyOf = (name: string) => spec.keys.find((key) => key.name === name);
  if (keyOf(from)?.retired) return { done: true };
  const lacks = (accounts: readonly string[]) => accounts.includes(from) && !accounts.includes(to);
  const lacking = spec.policies.filter(({ accounts }) => lacks(accounts)).map(({ name }) => name);
  if (lacking.length === 0) return { done: true };
  const policies = spec.policies.map((policy) =>
    lacks(policy.accounts) ? { ...policy, accounts: [...policy.accounts, to] } : policy,
  );
  return { done: false, detail: `Policies to update: ${lacking.join(', ')}`, patch: { spec: { policies } } };
}

function loaded(signer: HsmSigner): Found {
  const { spec, status } = signer;
  const trouble = notReady(signer);
  if (trouble !== undefined) return { done: false, detail: trouble };
  const { hash, doors = [] } = status?.policies ?? {};
  if (spec.policies.length === 0 || hash === undefined) return { done: true };
  const behind = doors.filter((door) => door.hash !== hash).map(({ node }) => node);
  if (behind.length === 0) return { done: true };
  return { done: false, detail: `Waiting for ${behind.join(', ')}. This can take up to two minutes.` };
}

function moved(signer: HsmSigner, { from, moved: said, holdings }: Rotation): Found {
  if (signer.spec.keys.find(({ name }) => name === from)?.retired) return { done: true };
  const left = holdings === undefined ? [] : remaining(holdings);
  if (left.length > 0) return { done: false, detail: `${account(signer, from)?.address} still has ${left.join(', ')}` };
  if (said) return { done: true };
  return {
    done: false,
    detail:
      'Use the old account to transfer tokens, contract ownership and contract roles to the new address. Have the new address added to any allowlists. Then run this command with --moved.',
  };
}

function remaining({ native, tokens, open }: Holdings): string[] {
  return [
    ...(native > 0n ? [`${native} wei`] : []),
    ...Object.entries(tokens).flatMap(([token, amount]) => (amount > 0n ? [`${amount} of token ${token}`] : [])),
    ...(open > 0 ? [`${open} pending ${open === 1 ? 'transaction' : 'transactions'}`] : []),
  ];
}

function retired({ spec }: HsmSigner, { from, to }: Rotation): Found {
  const naming = spec.policies.filter(({ accounts }) => accounts.includes(from));
  const isRetired = spec.keys.find(({ name }) => name === from)?.retired === true;
  if (isRetired && naming.length === 0) return { done: true };
  const without = (accounts: readonly string[]) => {
    const others = accounts.filter((name) => name !== from);
    return others.length === 0 ? [to] : others;
  };
  const keys = spec.keys.map((key) => (key.name === from ? { ...key, retired: true } : key));
  const policies = spec.policies.map((policy) => ({ ...policy, accounts: without(policy.accounts) }));
  return { done: false, patch: { spec: naming.length === 0 ? { keys } : { keys, policies } } };
}

function kept(signer: HsmSigner, { from }: Rotation): Found {
  const old = account(signer, from);
  const trouble = notReady(signer) ?? (old?.retired ? undefined : 'The operator has not retired the key yet.');
  if (trouble !== undefined) return { done: false, detail: trouble };
  const copies = isImported(signer, from) ? '. The key was imported, so copies outside the HSM can still sign.' : '';
  return { done: true, detail: `${old?.address}, public key ${old?.publicKey}${copies}` };
}
