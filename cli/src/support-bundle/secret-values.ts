import { parseJson } from '@quorum-operator/common/base/json.ts';
import type { Secret } from '@quorum-operator/common/kube/manifests.ts';
import { CREDENTIAL_NAME } from './redact-text.ts';

/** Entries that identify a key or a user, and that status and logs show by design. */
const PUBLIC_ENTRY = /(\.crt|\.pub|^address|^public_?key|^user(name)?|^namespace)$/i;
/** Longer values are files, such as a token archive, whose lines and fields are searched instead. */
const MAX_BYTES = 4_096;

/** Lists the confidential parts of a Secret. Of a JSON configuration, these are only its credentials. */
export function secretValues({ data = {} }: Secret): (string | Buffer)[] {
  return Object.entries(data).flatMap(([entry, encoded]) => {
    const bytes = Buffer.from(encoded, 'base64');
    const text = bytes.toString().trim();
    if (PUBLIC_ENTRY.test(entry) && !text.includes('PRIVATE KEY')) return [];
    const whole = bytes.length <= MAX_BYTES ? [bytes, text] : [];
    const keys = text.match(/-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----[^-]*/g) ?? [];
    const keyLines = keys.flatMap((key) => key.split(/\s*\n\s*/).filter((line) => /^[\w+/=]{16,}$/.test(line)));
    return [...whole, ...keyLines, ...credentialFields(parseJson(text))];
  });
}

function credentialFields(value: unknown, field = ''): string[] {
  if (typeof value === 'string')
    return (CREDENTIAL_NAME.test(field) || /^(auth|bytes|d|k)$/.test(field)) && !/^(\/|0x\w{40}$)/.test(value)
      ? [value]
      : [];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, item]) => credentialFields(item, name));
}
