import { GROUP } from '../base/names.ts';
import type { KubeObject } from '../kube/types.ts';

/** Set to an object's own name, it lets the admission policies of `policy-keys.yaml` admit its deletion. */
export const CONFIRM_DELETION = `${GROUP}/confirm-deletion`;

export const ARGO_SYNC_OPTIONS = 'argocd.argoproj.io/sync-options';
export const FLUX_PRUNE = 'kustomize.toolkit.fluxcd.io/prune';

/** Both tools read these from the live object, when they prune it and when its Application or Kustomization is deleted. */
export const NO_PRUNE_MARKS = { [ARGO_SYNC_OPTIONS]: 'Prune=false,Delete=false', [FLUX_PRUNE]: 'disabled' } as const;

export interface MissingMarks {
  /** Annotations to write. */
  readonly annotations: Readonly<Record<string, string>>;
  /** Sync options that are missing from an annotation which another tool applies. They must be added in its source. */
  readonly leftToSource: readonly string[];
}

/**
 * What an object lacks of NO_PRUNE_MARKS. Values that the user chose, such as `Prune=confirm`, are kept.
 * @param object without `managedFields`, everything missing is returned in `annotations`
 */
export function missingMarks(object: KubeObject): MissingMarks {
  const present = object.metadata.annotations ?? {};
  const flux: Record<string, string> = FLUX_PRUNE in present ? {} : { [FLUX_PRUNE]: NO_PRUNE_MARKS[FLUX_PRUNE] };
  const options = (present[ARGO_SYNC_OPTIONS] ?? '').split(',').flatMap((option) => option.trim() || []);
  const nameOf = (option: string): string | undefined => option.split('=')[0];
  const missing = NO_PRUNE_MARKS[ARGO_SYNC_OPTIONS]
    .split(',')
    .filter((wanted) => !options.map(nameOf).includes(nameOf(wanted)));
  if (missing.length === 0 || areSyncOptionsApplied(object)) return { annotations: flux, leftToSource: missing };
  return { annotations: { ...flux, [ARGO_SYNC_OPTIONS]: [...options, ...missing].join(',') }, leftToSource: [] };
}

interface FieldManager {
  readonly manager?: string;
  readonly operation?: string;
  readonly fieldsV1?: { readonly 'f:metadata'?: { readonly 'f:annotations'?: object } };
}

/** An annotation is a single field. A tool that applies it would report any addition as drift and revert it. */
function areSyncOptionsApplied({ metadata }: KubeObject): boolean {
  return ((metadata.managedFields ?? []) as FieldManager[]).some(
    ({ manager = '', operation, fieldsV1 }) =>
      (operation === 'Apply' || /^(argocd|helm-controller)/.test(manager)) &&
      `f:${ARGO_SYNC_OPTIONS}` in (fieldsV1?.['f:metadata']?.['f:annotations'] ?? {}),
  );
}
