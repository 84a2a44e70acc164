/** CEL with the functions that Kubernetes adds, as far as the CRDs use them. */
import { Environment, Optional } from '@marcbachmann/cel-js';
import { isCidr } from '@quorum-operator/common/api/gateway-exposure.ts';
import { parseQuantity } from '@quorum-operator/common/kube/quantity.ts';

class Quantity {
  readonly nanos: bigint;

  constructor(nanos: bigint | undefined) {
    if (nanos === undefined) throw new Error('the value is not a quantity');
    this.nanos = nanos;
  }
}

const environment = new Environment({ enableOptionalTypes: true })
  .registerVariable('self', 'dyn')
  .registerType('Quantity', Quantity)
  .registerFunction('quantity(string): Quantity', (text: string) => new Quantity(parseQuantity(text)))
  .registerFunction('Quantity.add(int): Quantity', (a: Quantity, b: bigint) => new Quantity(a.nanos + b * 10n ** 9n))
  .registerFunction('Quantity.isLessThan(Quantity): bool', (a: Quantity, b: Quantity) => a.nanos < b.nanos)
  .registerFunction('Quantity.isGreaterThan(Quantity): bool', (a: Quantity, b: Quantity) => a.nanos > b.nanos)
  .registerFunction('Quantity.compareTo(Quantity): int', (a: Quantity, b: Quantity) =>
    BigInt(Math.sign(Number(a.nanos - b.nanos))),
  )
  .registerFunction('string.matchesUnicode(string): bool', (text: string, pattern: string) =>
    new RegExp(pattern, 'u').test(text),
  )
  .registerFunction('isCIDR(string): bool', isCidr)
  // The CRDs use the remaining functions only on lists of strings.
  .registerFunction('list.indexOf(string): int', (list: string[], item: string) => BigInt(list.indexOf(item)))
  .registerConstant('sets', 'map', {})
  .registerFunction('map.contains(list, list): bool', (_: unknown, all: string[], some: string[]) =>
    some.every(isIn(all)),
  )
  .registerFunction('map.intersects(list, list): bool', (_: unknown, a: string[], b: string[]) => b.some(isIn(a)));

const withOldSelf = environment.clone().registerVariable('oldSelf', 'dyn');
const withOptionalOldSelf = environment.clone().registerVariable('oldSelf', 'optional<dyn>');

/**
 * Works around two limits of the library. Its `has` takes no index or call in the argument, so that becomes an optional
 * field selection. Its `matches` cannot be replaced, and reads a Unicode class such as `\p{C}` as letters.
 */
function forLibrary(rule: string): string {
  return rule
    .replace(/\bhas\(([\w.]+(?:\(\)|\[[^\]]+\])[\w.]*)\.(\w+)\)/g, '$1.?$2.hasValue()')
    .replaceAll('.matches(', '.matchesUnicode(');
}

function isIn(list: readonly string[]): (item: string) => boolean {
  const set = new Set(list);
  return (item) => set.has(item);
}

/**
 * Whether a value passes a rule. `oldSelf` is undefined for a new value.
 * @throws Error if the rule cannot be evaluated, for example because it reads an absent field
 */
export type CompiledRule = (self: unknown, oldSelf: unknown) => boolean;

/** @throws Error if the rule has a syntax or a function that this environment lacks */
export function compileRule({ rule, optionalOldSelf }: { rule: string; optionalOldSelf?: true }): CompiledRule {
  const evaluate = (optionalOldSelf ? withOptionalOldSelf : withOldSelf).parse(forLibrary(rule));
  const { error } = evaluate.check();
  if (error) throw error;
  if (optionalOldSelf) return (self, oldSelf) => evaluate({ self, oldSelf: Optional.of(oldSelf) }) === true;
  const isTransition = /\boldSelf\b/.test(rule);
  return (self, oldSelf) => (isTransition && oldSelf === undefined) || evaluate({ self, oldSelf }) === true;
}
