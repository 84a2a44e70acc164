/** Streams log files and export directories into LogVerifier line by line, to keep memory use constant. */
import { createHash } from 'node:crypto';
import { createReadStream, existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { SigningKey } from 'ethers';
import { canonicalJson } from '../../base/canonical-json.ts';
import { GENESIS } from './chain.ts';
import { MANIFEST, readManifest, type SealedSegment, segmentDigest, segmentHash } from './seal.ts';
import { type LogReport, LogVerifier, type LogVerifyOptions } from './verify.ts';

export interface SealReport {
  segments: number;
  /** Number of oldest segments that retention has removed. */
  removed: number;
}

/**
 * @param paths log files in chronological order, or export directories
 * @throws Error when a path cannot be read, or a public key is invalid
 */
export async function verifyLogs(paths: readonly string[], options: LogVerifyOptions): Promise<LogReport & SealReport> {
  const verifier = new LogVerifier(options);
  let [segments, removed, files] = [0, 0, 0];
  for (const path of paths) {
    if (!statSync(path).isDirectory()) {
      await readLines(path, path, verifier);
      files += 1;
      continue;
    }
    if (!existsSync(join(path, MANIFEST)))
      throw new Error(`${path} has no ${MANIFEST}: pass log files, or a directory written by the log export`);
    for (const { sealed, present } of checkManifest(path, options.publicKeys, verifier)) {
      segments += 1;
      if (!present) removed += 1;
      else await readLines(join(path, sealed.segment.file), sealed.segment.file, verifier, sealed);
    }
  }
  // A sealed segment is signed as a whole. Other files are authenticated only by checkpoints, so without one they could
  // be forged.
  const isSealed = files === 0 && segments > removed;
  if (!isSealed && !verifier.end().writers.some(({ covered }) => covered > 0)) {
    const what =
      'no line could be verified: no checkpoint signed by a given public key covers one. Pass the log up to its next checkpoint, or a sealed export';
    verifier.fault({ file: paths.join(', '), line: 0, what });
  }
  return { ...verifier.end(), segments, removed };
}

/**
 * Checks that each manifest entry is signed and links to the previous one. Segments missing at the beginning were
 * removed by retention and are not faults.
 */
function* checkManifest(
  folder: string,
  publicKeys: readonly string[],
  verifier: LogVerifier,
): Generator<{ sealed: SealedSegment; present: boolean }> {
  let [previous, number] = [GENESIS, 0];
  let sawSegment = false;
  const keys = publicKeys.map((key) => key.toLowerCase());
  for (const [index, sealed] of readManifest(folder).entries()) {
    const { segment, hash, signature } = sealed;
    const fault = (what: string) => verifier.fault({ file: MANIFEST, line: index + 1, what });
    if (segmentHash(segment) !== hash) fault('changed: the entry’s hash does not match its content');
    if (segment.number !== number + 1) fault(`missing or moved: entry ${number + 1}`);
    else if (segment.previous !== previous) fault(`changed: it does not link to entry ${number}`);
    if (!keys.includes(signerOf(sealed))) fault('its signature matches none of the given public keys');
    [previous, number] = [hash, segment.number];
    const present = existsSync(join(folder, segment.file));
    if (present) sawSegment = true;
    else if (sawSegment) fault(`missing: ${segment.file}`);
    yield { sealed: { segment, hash, signature }, present };
  }
}

function signerOf({ segment, signature }: SealedSegment): string {
  try {
    canonicalJson(segment);
    return SigningKey.recoverPublicKey(segmentDigest(segment), signature).toLowerCase();
  } catch {
    return '';
  }
}

async function readLines(path: string, name: string, verifier: LogVerifier, sealed?: SealedSegment): Promise<void> {
  const input = createReadStream(path);
  const digest = createHash('sha256');
  input.on('data', (chunk) => digest.update(chunk));
  let number = 0;
  for await (const line of createInterface({ input, crlfDelay: 0 })) {
    number += 1;
    verifier.line(name, number, line);
  }
  if (sealed === undefined) return;
  const { sha256, lines } = sealed.segment;
  if (digest.digest('hex') !== sha256)
    verifier.fault({ file: name, line: number, what: 'changed: the file differs from the sealed file' });
  if (number !== lines)
    verifier.fault({ file: name, line: number, what: `it has ${number} lines; ${lines} were sealed` });
}
