/** The names in the previous release's interfaces.txt. See README.md. */
import { readFileSync } from 'node:fs';
import { PREVIOUS_RELEASE, recorded } from './release-fixture.ts';

/** Names in interfaces.txt, and paths or `<path> <keyword>` in schemas.txt.gz, that were removed on purpose. The changelog names each. */
export const REMOVED: readonly string[] = [
  'CpuDefaultsMissing',
  'DatabasePasswordNotSupported',
  'older_gateway',
  'v1alpha1/HsmSigner.spec.policyDefault default',
];

/** Parses the `<kind> <name>: <words>` lines of one kind, without what is in `REMOVED`. Throws if there are none. */
export function released(kind: string): [name: string, words: string[]][] {
  const text = readFileSync(recorded(PREVIOUS_RELEASE, 'interfaces.txt'), 'utf8');
  const lines = [...text.matchAll(new RegExp(`^${kind} (.+?):(.*)$`, 'gm'))];
  if (lines.length === 0) throw new Error(`interfaces.txt has no line of kind ${kind}`);
  const isKept = (name: string): boolean => !REMOVED.includes(name);
  return lines
    .filter(([, name]) => isKept(name!))
    .map(([, name, words]) => [name!, (words!.match(/\S+/g) ?? []).filter(isKept)]);
}

/** Lists the released names and words of a kind that `current` lacks. Additions are allowed. */
export function missing(kind: string, current: Readonly<Record<string, readonly string[]>>): string[] {
  return released(kind).flatMap(([name, words]) => {
    const found = current[name];
    return found ? words.filter((word) => !found.includes(word)).map((word) => `${name}: ${word}`) : [name];
  });
}

/** Label names of a prom-client registry's metrics, keyed by `<metric> <type>`. */
export function metricsOf(registry: { getMetricsAsArray(): unknown[] }): Record<string, string[]> {
  const metrics = registry.getMetricsAsArray() as { name: string; type: string; labelNames: string[] }[];
  return Object.fromEntries(metrics.map(({ name, type, labelNames }) => [`${name} ${type}`, labelNames]));
}
