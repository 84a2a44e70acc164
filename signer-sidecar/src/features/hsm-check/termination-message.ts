import type { CheckFinding, CheckProgress } from '@quorum-operator/common/contracts/signer-check.ts';

/** The kubelet keeps 4096 bytes. */
const LIMIT_BYTES = 4_000;

/** Shortens long texts to fit, and never drops a finding. */
export function terminationMessage(progress: CheckProgress): string {
  for (let length = 1_000; ; length = Math.floor(length * 0.8)) {
    const cut = (text: string): string => (text.length > length ? `${text.slice(0, length)}...` : text);
    const findings = progress.findings.map(
      (one): CheckFinding => ({ ...one, message: cut(one.message), ...(one.advice && { advice: cut(one.advice) }) }),
    );
    const text = JSON.stringify({ ...progress, findings });
    if (Buffer.byteLength(text) <= LIMIT_BYTES || length === 0) return text;
  }
}
