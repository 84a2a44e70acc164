/** What was recorded from release 0.1.0; see 0.1.0/README.md. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type RunResult, run } from '@quorum-operator/common/test/programs/process.ts';
import { afterAll, beforeAll } from 'vitest';

const INTERFACES = new URL('./0.1.0/interfaces.txt', import.meta.url);
const STORED = fileURLToPath(new URL('./0.1.0/stored.tar.gz', import.meta.url));
const CLI = fileURLToPath(new URL('../../cli/src/main.ts', import.meta.url));
const SIDECAR = fileURLToPath(new URL('../../signer-sidecar/src/main.ts', import.meta.url));

/** The lines `<kind> <name>: <words>` of interfaces.txt with this kind. @throws Error when there is none */
export function released(kind: string): [name: string, words: string[]][] {
  const lines = [...readFileSync(INTERFACES, 'utf8').matchAll(new RegExp(`^${kind} (.+?):(.*)$`, 'gm'))];
  if (lines.length === 0) throw new Error(`interfaces.txt has no line of kind ${kind}`);
  return lines.map(([, name, words]) => [name!, words!.match(/\S+/g) ?? []]);
}

/** The released names and words of a kind that `current` lacks. Additions are allowed. */
export function missing(kind: string, current: Readonly<Record<string, readonly string[]>>): string[] {
  return released(kind).flatMap(([name, words]) => {
    const found = current[name];
    return found ? words.filter((word) => !found.includes(word)).map((word) => `${name}: ${word}`) : [name];
  });
}

/** Label names by `<metric> <type>`, of a prom-client registry. */
export function metricsOf(registry: { getMetricsAsArray(): unknown[] }): Record<string, string[]> {
  const metrics = registry.getMetricsAsArray() as { name: string; type: string; labelNames: string[] }[];
  return Object.fromEntries(metrics.map(({ name, type, labelNames }) => [`${name} ${type}`, labelNames]));
}

export interface Stored {
  path(name: string): string;
  json<T>(name: string): T;
}

/** Unpacks stored.tar.gz into a temporary directory for the tests of one file. */
export function useStored(): Stored {
  let directory: string;
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'quorum-release-'));
    execFileSync('tar', ['-xzf', STORED, '-C', directory]);
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));
  const path = (name: string): string => join(directory, name);
  return { path, json: (name) => JSON.parse(readFileSync(path(name), 'utf8')) };
}

/** test-only-facts.json. */
export interface Facts {
  readonly user: string;
  readonly password: string;
  readonly session: string;
  /** Hashes, in the order of their nonces. */
  readonly transactions: readonly string[];
  readonly tesseraPrivateKey: string;
  readonly logExportPublicKey: string;
}

/** Runs `kubectl quorum`. @returns its standard output @throws CommandError unless it exits with 0 */
export async function cli(...args: string[]): Promise<string> {
  return (await run(process.execPath, [CLI, ...args])).stdout;
}

export function sidecar(...args: string[]): Promise<RunResult> {
  return run(process.execPath, [SIDECAR, ...args], { allowFailure: true });
}
