/** An unlocked `.key` file, indented as Tessera writes it. */
export const unlockedKeyFile = (privateKey: Buffer): string =>
  JSON.stringify({ type: 'unlocked', data: { bytes: privateKey.toString('base64') } }, null, 3);

/** Ways in which editors and shells save a text file. */
export const savedAs: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with BOM and CRLF': (text) => Buffer.from(`\uFEFF${text}\n`.replaceAll('\n', '\r\n')),
  'trailing blank lines': (text) => Buffer.from(`${text} \n\n\n`),
  'UTF-16LE with BOM': (text) => Buffer.from(`\uFEFF${text}\r\n`, 'utf16le'),
  'UTF-16LE': (text) => Buffer.from(text, 'utf16le'),
  'UTF-16BE with BOM': (text) => Buffer.from(`\uFEFF${text}\r\n`, 'utf16le').swap16(),
};
