/** Secret stores rewrite a Secret's metadata or recreate it, so a new resourceVersion does not mean new content. */

import { createHmac } from 'node:crypto';

export interface ContentVersion {
  /** The resourceVersion at which the content was first seen. */
  readonly version: string;
  /** `<version>.<HMAC>`, for an annotation. Without the key, it cannot confirm a guess of the content. */
  readonly record?: string | undefined;
}

/**
 * Returns a version that changes only with the content. Without a key or a matching record, it is the current
 * resourceVersion.
 * @param key a random secret that readers of the record do not have
 * @param previous the record that the last call returned
 */
export function contentVersion(
  { content, resourceVersion }: { readonly content: string; readonly resourceVersion: string },
  key: string | undefined,
  previous = '',
): ContentVersion {
  if (!key) return { version: resourceVersion };
  const at = (version: string): ContentVersion => {
    const hmac = createHmac('sha256', key).update(JSON.stringify(['content-version', version, content]));
    return { version, record: `${version}.${hmac.digest('hex')}` };
  };
  const known = at(previous.split('.')[0]!);
  return known.record === previous ? known : at(resourceVersion);
}
