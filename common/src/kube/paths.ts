import { type Key, type ResourceType, typeName } from './types.ts';

export function collectionPath(type: ResourceType, namespace: string | undefined): string {
  const root = type.group === '' ? `/api/${type.version}` : `/apis/${type.group}/${type.version}`;
  return namespace === undefined || !type.namespaced
    ? `${root}/${type.plural}`
    : `${root}/namespaces/${encodeURIComponent(namespace)}/${type.plural}`;
}

export function objectPath(type: ResourceType, key: Key): string {
  if (!key.name) {
    throw new Error(`A request for a single object of ${typeName(type)} needs a name.`);
  }
  return `${collectionPath(type, requireNamespace(type, key))}/${encodeURIComponent(key.name)}`;
}

export function requireNamespace(type: ResourceType, key: { name: string; namespace?: string }): string | undefined {
  if (type.namespaced && !key.namespace) {
    throw new Error(`${type.kind} '${key.name}' needs a namespace: ${typeName(type)} are namespaced.`);
  }
  return type.namespaced ? key.namespace : undefined;
}

export function withQuery(path: string, query: Record<string, string | number | boolean | undefined>): string {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined && value !== '') {
      parameters.set(name, String(value));
    }
  }
  return parameters.size === 0 ? path : `${path}?${parameters}`;
}
