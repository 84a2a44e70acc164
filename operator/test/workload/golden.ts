import type { KubeObject } from '@quorum-operator/common/kube/types.ts';
import type { UntypedObject } from '@quorum-operator/common/test/manifests.ts';
import { stringify } from 'yaml';

/** Renders manifests as one YAML text for golden files. Secret data is decoded, and embedded JSON is expanded. */
export function goldenText(manifests: readonly KubeObject[]): string {
  return manifests
    .map((manifest) => stringify(readable(manifest), { lineWidth: 0, aliasDuplicateObjects: false }))
    .join('---\n');
}

function readable(manifest: UntypedObject): KubeObject {
  const decode = manifest.kind === 'Secret';
  if (!decode && manifest.kind !== 'ConfigMap') return manifest;
  const { data, ...rest } = manifest;
  const texts = Object.entries((data ?? {}) as Record<string, string>).map(([key, value]) => {
    const text = decode ? Buffer.from(value, 'base64').toString('utf8') : value;
    return [key, key.endsWith('.json') ? (JSON.parse(text) as unknown) : text];
  });
  return { ...rest, [decode ? 'decoded' : 'data']: Object.fromEntries(texts) } as KubeObject;
}
