import { labels } from '@quorum-operator/common/base/names.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import type { KubeObject } from '@quorum-operator/common/kube/types.ts';

export function secretText(secret: Secret | null | undefined, key: string): string | undefined {
  const value = secret?.data?.[key];
  return typeof value === 'string' ? Buffer.from(value, 'base64').toString('utf8') : undefined;
}

export function secretData(texts: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(texts).map(([key, text]) => [key, Buffer.from(text, 'utf8').toString('base64')]),
  );
}

export function tlsPair(secret: Secret | null | undefined): { certificatePem: string; keyPem: string } | undefined {
  const certificatePem = secretText(secret, 'tls.crt');
  const keyPem = secretText(secret, 'tls.key');
  return certificatePem && keyPem ? { certificatePem, keyPem } : undefined;
}

/** A backup's certificate is renewed before each Job, and never between Jobs. */
export function isOfBackup({ metadata }: KubeObject): boolean {
  return metadata.labels?.[labels.component] === 'backup';
}
