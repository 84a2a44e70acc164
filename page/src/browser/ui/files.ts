/** Reads the file that a user chose, and saves a download. */
import { MAX_FILE_BYTES } from '@quorum-operator/common/contracts/payment-file-size.ts';

export async function base64Of(file: File): Promise<string> {
  if (file.size === 0) throw new Error('The file is empty.');
  if (file.size > MAX_FILE_BYTES) throw new Error(`The file is larger than ${MAX_FILE_BYTES / 2 ** 20} MiB. Split it.`);
  const bytes = await file.arrayBuffer().catch(() => {
    throw new Error('The file has changed or cannot be read. Choose it again.');
  });
  return btoa(Array.from(new Uint8Array(bytes), (byte) => String.fromCharCode(byte)).join(''));
}

/** Without it, Excel reads a CSV file in the system's code page. */
const BYTE_ORDER_MARK = '\ufeff';

export function saveCsv(name: string, csv: Blob | string): void {
  const href = URL.createObjectURL(new Blob([BYTE_ORDER_MARK, csv], { type: 'text/csv' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
