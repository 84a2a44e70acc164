/** Parses the permission files of a geth data directory. */

import { type PermissionConfig, permissionConfigSchema } from '@quorum-operator/common/api/permissioning.ts';
import { parseJson } from '@quorum-operator/common/base/json.ts';
import { z } from 'zod';

const FIELDS = Object.keys(permissionConfigSchema.shape);

/** Like geth, ignores unknown keys and the case of keys. */
export function parsePermissionConfig(text: string): PermissionConfig {
  const document = z.record(z.string(), z.unknown()).safeParse(parseJson(text)).data;
  if (!document) throw new Error('--permission-config must be the JSON file permission-config.json, or "none"');
  const known = Object.entries(document).flatMap(([key, value]) => {
    const field = FIELDS.find((name) => name.toLowerCase() === key.toLowerCase());
    return field
      ? [[field, /Model|Address/.test(field) && typeof value === 'string' ? value.toLowerCase() : value]]
      : [];
  });
  // Releases before v2 existed had no permissionModel.
  const { data, error } = permissionConfigSchema.safeParse({ permissionModel: 'v1', ...Object.fromEntries(known) });
  if (data) return data;
  const fields = new Set(error.issues.map(({ path }) => path[0] ?? 'interfaceAddress'));
  throw new Error(`--permission-config has missing or invalid values for ${[...fields].join(', ')}`);
}

/** Returns the public keys in a disallowed-nodes.json. */
export function parseDisallowedNodes(text: string, file: string): string[] {
  const urls = z.array(z.string().regex(/^\s*(enode:\/\/)?[\da-f]{128}(@\S*)?\s*$/i)).nullable();
  const { success, data } = urls.safeParse(parseJson(text));
  if (!success) throw new Error(`--disallowed-nodes ${file} must be a JSON list of enode URLs`);
  return (data ?? []).map((url) => /[\da-f]{128}/i.exec(url)![0].toLowerCase());
}
