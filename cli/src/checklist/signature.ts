import { createHash, createPublicKey } from 'node:crypto';
import { canonicalJson } from '@quorum-operator/common/base/canonical-json.ts';
import { reportFault, type SignedReport } from '@quorum-operator/common/formats/audit/report.ts';
import { printable } from '../base/printable.ts';
import { escapeHtml } from './markup.ts';

const MARK = '<footer id="signature">\n';

/** Returns the digest as 64 hex digits. The signed bytes are the page up to its footer. */
export function sha256(text: string | Uint8Array): string {
  return createHash('sha256').update(text).digest('hex');
}

export const unsignedFooter = `${MARK}<p class="soft">This page is not signed.</p>\n</footer>\n</body>\n</html>\n`;

/**
 * Renders the footer of a signed page. The wording is part of the format: every version of `verify` renders it again
 * and compares the bytes.
 */
export function signedFooter(report: SignedReport): string {
  const { statement, signature } = report;
  const { signedBy, requestedBy } = statement;
  const rows: [string, string][] = [
    ['Organization', statement.organization],
    ['Signed', statement.time],
    ['At the request of', `${requestedBy.subject} (${requestedBy.issuer})`],
    ['Node', `${statement.node}, chain ${statement.chainId}`],
    ['Key', signedBy.publicKey],
    ['SHA-256 of the page above', statement.sha256],
    ['Signature', signature],
  ];
  return `${MARK}<h2>Signature</h2>
<dl>
${rows.map(([term, text]) => `<dt>${escapeHtml(term)}</dt><dd class="id">${escapeHtml(text)}</dd>`).join('\n')}
</dl>
<p class="soft">To check: kubectl quorum checklist verify FILE --key KEY, with the key noted down when the organization was trusted. Any changed byte of this file is found.</p>
<pre>${escapeHtml(canonicalJson(report))}</pre>
</footer>
</body>
</html>
`;
}

export interface VerifiedReport {
  readonly ok: boolean;
  readonly faults: readonly string[];
  readonly signed?: SignedReport | undefined;
  /** Whether the caller trusts the signing key. False if no key was given. */
  readonly trustedKey: boolean;
}

/** Verifies offline against `keys` (PEM, or 0x04 and 128 hex digits). With no keys, any signer is accepted. */
export function verifyPage(page: Uint8Array, keys: readonly string[]): VerifiedReport {
  const trusted = keys.map(publicKeyOf);
  const bytes = Buffer.from(page);
  const at = bytes.lastIndexOf(MARK);
  const fault = (message: string, report?: SignedReport): VerifiedReport => ({
    ok: false,
    faults: [message],
    signed: report,
    trustedKey: false,
  });
  if (at < 0) return fault('the file is not a page written by kubectl quorum checklist');
  const end = bytes.subarray(at);
  if (end.equals(Buffer.from(unsignedFooter))) return fault('the page is not signed');
  const report = parseFooter(end.toString('utf8'));
  if (report === undefined) return fault('the signature was changed and cannot be parsed');
  // Render the footer again from the signed data, so that its visible text cannot be forged.
  if (!end.equals(Buffer.from(tryRenderFooter(report)))) return fault('the signature section was changed', report);
  const wrong = reportFault(report, sha256(bytes.subarray(0, at)));
  if (wrong !== undefined) return fault(wrong, report);
  const known = trusted.includes(report.statement.signedBy.publicKey.toLowerCase());
  if (trusted.length > 0 && !known) {
    return fault(`the page was signed with a key that is not trusted: ${report.statement.signedBy.publicKey}`, report);
  }
  return { ok: true, faults: [], signed: report, trustedKey: known };
}

export function renderVerified({ ok, faults, signed: report, trustedKey }: VerifiedReport): string {
  if (!ok) return `${['What is wrong:', ...faults.map((fault) => `  ${printable(fault)}`)].join('\n')}\n`;
  const { statement } = report!;
  const lines = [
    `Signed by organization ${statement.organization} on ${statement.time}, at the request of ${statement.requestedBy.subject} (${statement.requestedBy.issuer}).`,
    'The page has not changed since.',
  ];
  if (!trustedKey) {
    lines.push(
      `The key is ${statement.signedBy.publicKey}. The file does not prove who owns it. Pass the organization's public key with --key.`,
    );
  }
  return `${lines.map(printable).join('\n')}\n`;
}

function parseFooter(end: string): SignedReport | undefined {
  const text = /<pre>(.*)<\/pre>\n<\/footer>/.exec(end)?.[1];
  if (text === undefined) return undefined;
  const entities: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', '#39': "'" };
  try {
    const value = JSON.parse(text.replace(/&(amp|lt|gt|quot|#39);/g, (_, name: string) => entities[name]!));
    const known = typeof value?.signature === 'string' && typeof value?.statement?.signedBy?.publicKey === 'string';
    return known ? (value as SignedReport) : undefined;
  } catch {
    return undefined;
  }
}

function tryRenderFooter(report: SignedReport): string {
  try {
    return signedFooter(report);
  } catch {
    return '';
  }
}

/** Normalizes a PEM or hex key to lowercase hex with 0x04. Throws for anything else. */
function publicKeyOf(key: string): string {
  const text = key.trim();
  if (/^0x04[0-9a-fA-F]{128}$/.test(text)) return text.toLowerCase();
  try {
    const { kty, crv, x, y } = createPublicKey(text).export({ format: 'jwk' });
    if (kty === 'EC' && crv === 'secp256k1' && x !== undefined && y !== undefined) {
      return `0x04${[x, y].map((part) => Buffer.from(part, 'base64url').toString('hex').padStart(64, '0')).join('')}`;
    }
  } catch {
    // Reported below.
  }
  throw new Error('--key must be a PEM file with a secp256k1 public key, or 0x04 followed by 128 hex digits');
}
