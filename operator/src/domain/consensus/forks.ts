import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { memoize } from '@quorum-operator/common/base/memoize.ts';
import { settingDifferences } from '@quorum-operator/common/ethereum/configuration-differences.ts';
import { canonicalJson, type Json, sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { isObject, member, number } from '@quorum-operator/common/ethereum/json-members.ts';

/** An entry of the Consortium's `status.transitions`. One without `state` is treated as Pending. */
export type ForkRecord = NonNullable<NonNullable<Consortium['status']>['transitions']>[number];

/** A transition: settings that apply from a block on. */
export type Fork = Omit<ForkRecord, 'passed' | 'state'>;

/** Whether the transition is left out of the chain configuration that nodes receive. */
export function isDropped({ state }: Pick<ForkRecord, 'state'>): boolean {
  return state === 'Withdrawn' || state === 'Missed';
}

/** Whether it is known if the validators sealed under the transition. */
export function isDecided({ state }: Pick<ForkRecord, 'state'>): boolean {
  return state === 'Applied' || state === 'Missed';
}

/** The first accepted transition that has not taken effect. */
export function nextFork(records: readonly ForkRecord[] = []): ForkRecord | undefined {
  return records.find((record) => !record.passed && !isDropped(record));
}

/** The genesis.json that nodes receive, including transitions. */
export interface ChainConfiguration {
  readonly text: string;
  /** SHA-256 of `text`, hex. */
  readonly sha256: string;
  /** SHA-256 of the canonical JSON of `config`, hex. */
  readonly configHash: string;
}

/**
 * Appends transitions to those of a genesis. Block 0 is unchanged, because its hash does not cover `config`. Numbers
 * beyond double precision are preserved.
 * @param genesis contents of a genesis.json that has a `config`
 */
export function withForks(genesis: string, forks: readonly Fork[]): ChainConfiguration {
  return configurations(JSON.stringify(forks))(genesis);
}

/** Memoized, because every reconcile needs them and a genesis can be megabytes long. */
const configurations = memoize(
  (forks) => memoize((genesis) => configure(genesis, JSON.parse(forks) as Fork[]), 16),
  16,
);
const transitionsIn = memoize((genesis): readonly Json[] => {
  const document: unknown = JSON.parse(genesis);
  const config = isObject(document) ? member(document, 'config') : undefined;
  const list = isObject(config) ? member(config, 'transitions') : undefined;
  return Array.isArray(list) ? list : [];
}, 256);

function configure(genesis: string, forks: readonly Fork[]): ChainConfiguration {
  const document = JSON.parse(genesis, keepNumber) as Record<string, Json>;
  const key = Object.keys(document).find((name) => name.toLowerCase() === 'config') ?? 'config';
  const config = document[key] as Record<string, Json>;
  const configHash = (settings: Json) => sha256Hex(canonicalJson(settings));
  if (forks.length === 0) return { text: genesis, sha256: sha256Hex(genesis), configHash: configHash(plain(config)) };
  const own = Object.keys(config).find((name) => name.toLowerCase() === 'transitions') ?? 'transitions';
  const before = Array.isArray(config[own]) ? config[own] : [];
  const sorted = [...forks].sort((a, b) => a.block - b.block).map(transitionOf);
  const forked = { ...config, [own]: [...before, ...sorted] };
  const text = JSON.stringify({ ...document, [key]: forked });
  return { text, sha256: sha256Hex(text), configHash: configHash(plain(forked)) };
}

export function forkBlocks(genesis: string): number[] {
  return transitionsIn(genesis).flatMap((one) => (isObject(one) ? (number(member(one, 'block')) ?? []) : []));
}

/** Converts a transition to GoQuorum's format. Omitted settings keep their previous values. */
function transitionOf(fork: Fork): { readonly [key: string]: Json } {
  return {
    block: fork.block,
    ...(fork.algorithm ? { algorithm: fork.algorithm.toLowerCase() } : {}),
    blockperiodseconds: fork.blockPeriodSeconds,
    requesttimeoutseconds: fork.requestTimeoutSeconds,
    maxRequestTimeoutSeconds: fork.maxRequestTimeoutSeconds,
    ...(fork.emptyBlockPeriodSeconds === undefined ? {} : { emptyblockperiodseconds: fork.emptyBlockPeriodSeconds }),
    ...(fork.epochLength === undefined ? {} : { epochlength: fork.epochLength }),
  };
}

interface Source {
  readonly source?: string;
}

/** JSON reviver that preserves numbers beyond double precision, which would otherwise change balances. */
function keepNumber(_key: string, value: unknown, { source }: Source = {}): unknown {
  const lossy = typeof value === 'number' && source !== undefined && String(value) !== source;
  return lossy ? (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON(source) : value;
}

const plain = (value: unknown): Json => JSON.parse(JSON.stringify(value)) as Json;

export function forkKey(fork: Fork): string {
  return canonicalJson({ ...transitionOf(fork) });
}

/** Distinguishes transitions that have the same block. */
export function forkDigest(fork: Fork): string {
  return sha256Hex(forkKey(fork)).slice(0, 12);
}

/** @param entry a member of `transitions` in the configuration that geth reports */
export function isFork(entry: Json, fork: Fork): boolean {
  return settingDifferences({ transitions: [transitionOf(fork)] }, { transitions: [entry] }).length === 0;
}

export function forkKeys(genesis: string): string[] {
  try {
    return transitionsIn(genesis).map((transition) => canonicalJson(transition));
  } catch {
    return [];
  }
}

/** Reduces a transition to its settings, dropping fields such as `confirmedBy`. */
export function forkOf({
  block,
  blockPeriodSeconds,
  requestTimeoutSeconds,
  maxRequestTimeoutSeconds,
  ...rest
}: Fork): Fork {
  const { emptyBlockPeriodSeconds, epochLength, algorithm } = rest;
  return {
    block,
    blockPeriodSeconds,
    requestTimeoutSeconds,
    maxRequestTimeoutSeconds,
    ...(emptyBlockPeriodSeconds === undefined ? {} : { emptyBlockPeriodSeconds }),
    ...(epochLength === undefined ? {} : { epochLength }),
    ...(algorithm === undefined ? {} : { algorithm }),
  };
}
