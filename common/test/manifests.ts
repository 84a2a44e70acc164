import type { KubeObject } from '../src/kube/types.ts';

type DeepPartial<T> = T extends readonly (infer Item)[]
  ? readonly DeepPartial<Item>[]
  : T extends object
    ? { [K in keyof T]?: DeepPartial<T[K]> }
    : T;

/** Builds a fixture with only the fields that a test needs. Their names and types are still checked. */
export function partial<T>(fields: NoInfer<DeepPartial<T>>): T {
  return fields as T;
}

/** An object whose fields are not type-checked: invalid input, a third-party kind, or a mix of kinds. */
export interface UntypedObject extends KubeObject {
  // biome-ignore lint/suspicious/noExplicitAny: the test's assertions check the fields
  [field: string]: any;
}
