import type { Consortium } from '@quorum-operator/common/api/consortium.ts';
import { memoize } from '@quorum-operator/common/base/memoize.ts';
import { canonicalJson, type Json, sha256Hex } from '@quorum-operator/common/ethereum/genesis-json.ts';
import { isObject, member, number } from '@quorum-operator/common/ethereum/json-members.ts';

/** Settings that hold from a block on, as the Consortium's status records them. */
export type Fork = Omit<NonNullable<NonNullable<Consortium['status']>['transitions']>[number], 'passed'>;

/** A genesis.json as nodes are given it. */
export interface ChainConfiguration {
  readonly text: string;
  /** SHA-256 of `text`, hex. */
  readonly sha256: string;
  /** SHA-256 of the canonical JSON of `config`, hex. */
  readonly configHash: string;
}

/**
 * The genesis with transitions at the end of those that it has: block 0 stays the same, since its hash does not cover `config`.
 * Numbers that JavaScript cannot hold stay as they are written.
 * @param genesis text of a genesis.json that has a `config`
 */
export function withForks(genesis: string, forks: readonly Fork[]): ChainConfiguration {
  return configurations(JSON.stringify(forks))(genesis);
}

/** Every reconcile asks for these, and a genesis can have megabytes. */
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

/** Blocks of the transitions that a genesis.json brings along. */
export function forkBlocks(genesis: string): number[] {
  return transitionsIn(genesis).flatMap((one) => (isObject(one) ? (number(member(one, 'block')) ?? []) : []));
}

/** GoQuorum's own words for it; what is left out stays as it was before. */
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

/** A balance written as a number may have more digits than a double: parsed and written again it would be another balance. */
function keepNumber(_key: string, value: unknown, { source }: Source = {}): unknown {
  const lossy = typeof value === 'number' && source !== undefined && String(value) !== source;
  return lossy ? (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON(source) : value;
}

const plain = (value: unknown): Json => JSON.parse(JSON.stringify(value)) as Json;

/** The settings alone, with keys in one order, to compare two forks. */
export function forkKey(fork: Fork): string {
  return canonicalJson({ ...transitionOf(fork) });
}

/** The same of the transitions in a genesis.json; none when it is not one. */
export function forkKeys(genesis: string): string[] {
  try {
    return transitionsIn(genesis).map((transition) => canonicalJson(transition));
  } catch {
    return [];
  }
}

/** A fork as it is recorded: without what people wrote beside its settings. */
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
