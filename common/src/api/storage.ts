import { z } from 'zod';
import { parseQuantity } from '../kube/quantity.ts';
import { BEFORE_RECREATING, immutable, neverAddedOrRemoved, objectName, type Rule, rules, text } from './common.ts';
import type { ObjectRule } from './definition.ts';
import { celQuantity, quantity } from './quantity.ts';

const SAME_CLASS = `a volume keeps its storage class; a resource with another name starts with a new, empty one. If the class does not exist, recreate both the resource and its unbound claim as in docs/runbooks/PodUnschedulable.md. ${BEFORE_RECREATING}`;

export function storage(size: string) {
  return rules(
    z.strictObject({
      size: quantity
        .default(size)
        .describe(
          'Size of the volume, as a Kubernetes quantity such as 10Gi. It can be increased. It can be decreased only to withdraw an increase that the cluster refused.',
        ),
      storageClassName: rules(objectName, immutable('storageClassName', SAME_CLASS))
        .optional()
        .describe("StorageClass of the volume. Defaults to the cluster's default StorageClass."),
    }),
    neverAddedOrRemoved('storageClassName', SAME_CLASS),
  )
    .prefault({})
    .describe('The volume that holds the data.');
}

export const volumeSize = text(64)
  .regex(/^[0-9]+(\.[0-9]+)?(m|[kMGTPE]|[KMGTPE]i|e[0-9]{1,2})?$/)
  .optional()
  .describe(
    'Size of the volume while the cluster refuses to expand it. The size in the spec can be lowered to this value.',
  );

/**
 * Builds the rule that a volume's size is lowered only to withdraw a refused expansion.
 * @param parent path of the object that has `storage`, such as `spec`
 */
export function onlyGrows(parent: string): ObjectRule {
  const size = celQuantity(`self.${parent}.storage.size`);
  const isGrown = `!${size}.isLessThan(${celQuantity(`oldSelf.${parent}.storage.size`)})`;
  const isWithdrawn = `has(oldSelf.status) && has(oldSelf.status.volumeSize) && !${size}.isLessThan(quantity(oldSelf.status.volumeSize))`;
  return {
    rule: `!has(self.${parent}) || !has(oldSelf.${parent}) || ${isGrown} || (${isWithdrawn})`,
    fieldPath: `.${parent}.storage.size`,
    message:
      'size must not shrink: volumes only grow; keep the current size or increase it. While the cluster refuses an increase, size can be lowered to status.volumeSize',
  };
}

/**
 * Builds the spec's rule that a volume is not of size 0, which Kubernetes refuses. Other small sizes work with
 * provisioners that ignore the size.
 * @param field path of the size in the spec
 * @param isUnused CEL condition under which the operator creates no volume
 * @param sizeOf returns the size, or undefined if the operator creates no volume
 */
export function notEmpty<T>(
  field: string,
  isUnused: string,
  sizeOf: (spec: T) => string | number | undefined,
): Rule<T> {
  const isPositive = `${celQuantity(`self.${field}`)}.isGreaterThan(quantity('0'))`;
  const wasUsed = `oldSelf.hasValue() && !(${isUnused.replaceAll('self.', 'oldSelf.value().')})`;
  return {
    rule: `(${isUnused}) || ${isPositive} || (${wasUsed} && oldSelf.value().${field} == self.${field})`,
    optionalOldSelf: true,
    message: `${field} must not be 0: write a size such as 10Gi`,
    check: (spec) => parseQuantity(sizeOf(spec)) !== 0n,
  };
}
