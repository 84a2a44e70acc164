import { GROUP } from '../base/names.ts';
import type { KubeObject } from '../kube/types.ts';

/** Annotation that confirms a deletion. `policy-keys.yaml` requires its value to be the object's name. */
export const CONFIRM_DELETION = `${GROUP}/confirm-deletion`;

export const ARGO_SYNC_OPTIONS = 'argocd.argoproj.io/sync-options';
export const FLUX_PRUNE = 'kustomize.toolkit.fluxcd.io/prune';

/** Argo CD and Flux read these from the live object when they prune or delete an Application or Kustomization. */
export const NO_PRUNE_MARKS = { [ARGO_SYNC_OPTIONS]: 'Prune=false,Delete=false', [FLUX_PRUNE]: 'disabled' } as const;

export interface MissingMarks {
  readonly annotations: Readonly<Record<string, string>>;
  /** Sync options missing from an annotation that another tool owns. The user must add them at its source. */
  readonly leftToSource: readonly string[];
}

/**
 * Finds the NO_PRUNE_MARKS that an object lacks. Values that the user chose, such as `Prune=confirm`, are kept.
 * @param object if it has no `managedFields`, everything missing is returned in `annotations`
 */
export function missingMarks(object: KubeObject): MissingMarks {
  const present = object.metadata.annotations ?? {};
  const flux: Record<string, string> = FLUX_PRUNE in present ? {} : { [FLUX_PRUNE]: NO_PRUNE_MARKS[FLUX_PRUNE] };
  const options = (present[ARGO_SYNC_OPTIONS] ?? '').split(',').flatMap((option) => option.trim() || []);
  const nameOf = (option: string): string | undefined => option.split('=')[0];
  const missing = NO_PRUNE_MARKS[ARGO_SYNC_OPTIONS]
    .split(',')
    .filter((required) => !options.map(nameOf).includes(nameOf(required)));
  if (missing.length === 0 || areSyncOptionsApplied(object)) return { annotations: flux, leftToSource: missing };
  return { annotations: { ...flux, [ARGO_SYNC_OPTIONS]: [...options, ...missing].join(',') }, leftToSource: [] };
}

interface FieldManager {
  readonly manager?: string;
  readonly operation?: string;
  readonly fieldsV1?: { readonly 'f:metadata'?: { readonly 'f:annotations'?: object } };
}

/** Whether another tool owns the sync options. An annotation is one field, so it would revert any addition. */
function areSyncOptionsApplied({ metadata }: KubeObject): boolean {
  return ((metadata.managedFields ?? []) as FieldManager[]).some(
    ({ manager = '', operation, fieldsV1 }) =>
      (operation === 'Apply' || /^(argocd|helm-controller)/.test(manager)) &&
      `f:${ARGO_SYNC_OPTIONS}` in (fieldsV1?.['f:metadata']?.['f:annotations'] ?? {}),
  );
}
