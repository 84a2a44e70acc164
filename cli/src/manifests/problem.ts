/** Keys and list indexes from the root of a manifest. */
export type FieldPath = readonly (string | number)[];

/** An error, a warning or a skipped check, for one resource. */
export interface Problem {
  readonly severity: 'Error' | 'Warning' | 'NotChecked';
  readonly field: FieldPath;
  /** The reason that the API server or the operator gives, if it has one. */
  readonly reason: string;
  readonly message: string;
  readonly remedy: string;
  /** Kind of the resource whose absence from the input is the problem. */
  readonly absent?: string | undefined;
  /** The step of the resource's controller that the problem holds back, such as `template`. */
  readonly blocks?: string | undefined;
}

/** Parses a field such as `spec.keys[0].name`. */
export function fieldPath(field: string): FieldPath {
  return (field.match(/[^.[\]]+/g) ?? []).map((step) => (/^\d+$/.test(step) ? Number(step) : step));
}

export function fieldText(path: FieldPath): string {
  return path.map((step, index) => (typeof step === 'number' ? `[${step}]` : index > 0 ? `.${step}` : step)).join('');
}

export function isMapping(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
