import { readFile } from 'node:fs/promises';

/** glibc version of the images' Debian release (bookworm). */
const GLIBC: readonly [number, number] = [2, 36];
/** e_machine of an ELF header. */
const MACHINES: Record<string, number> = { amd64: 62, arm64: 183 };

/** This host's architecture in OCI terms. */
export const HOST_ARCHITECTURE: string = process.arch === 'x64' ? 'amd64' : process.arch;

/** Returns the reason why a native binary would not run in images of this architecture, or undefined. */
export async function nativeIncompatibility(
  file: string,
  architecture = HOST_ARCHITECTURE,
): Promise<string | undefined> {
  const code = await readFile(file).catch(() => undefined);
  if (!code) return 'it cannot be read';
  if (code.length < 64 || code.readUInt32BE(0) !== 0x7f454c46) return 'it is not a Linux executable';
  if (code.readUInt16LE(18) !== MACHINES[architecture]) return `it is not built for ${architecture}`;
  const needed = code.toString('latin1').matchAll(/GLIBC_(\d+)\.(\d+)/g);
  for (const [version, major, minor] of needed) {
    if (Number(major) > GLIBC[0] || (Number(major) === GLIBC[0] && Number(minor) > GLIBC[1])) {
      return `it needs ${version}, but the images have ${GLIBC.join('.')}`;
    }
  }
  return undefined;
}
