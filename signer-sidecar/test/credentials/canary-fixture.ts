/** Looks for a secret wherever one could have been left. For tests only. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** A place, and what stands there. */
export interface Found {
  place: string;
  /** In which form: as it is, or encoded. */
  form: string;
}

/** The forms in which a secret could stand somewhere. */
function forms(secret: string): [string, Buffer][] {
  const bytes = Buffer.from(secret);
  // base64 of a longer text has one of three forms, by where the secret begins in it; their ends differ and are cut off
  const base64 = [0, 1, 2].map((shift) => {
    const text = Buffer.concat([Buffer.alloc(shift), bytes])
      .toString('base64')
      .replace(/=+$/, '');
    return text.slice(shift === 0 ? 0 : shift + 1, -2);
  });
  return [
    ['as it is', bytes],
    ['UTF-16', Buffer.from(secret, 'utf16le')],
    ['hex', Buffer.from(bytes.toString('hex'))],
    ['HEX', Buffer.from(bytes.toString('hex').toUpperCase())],
    ['percent-encoded', Buffer.from(encodeURIComponent(secret))],
    ['JSON', Buffer.from(JSON.stringify(secret).slice(1, -1))],
    ...base64.map((text): [string, Buffer] => ['base64', Buffer.from(text)]),
    ...base64.map((text): [string, Buffer] => [
      'base64url',
      Buffer.from(text.replaceAll('+', '-').replaceAll('/', '_')),
    ]),
  ];
}

export function searchBytes(place: string, content: Buffer, secrets: readonly string[]): Found[] {
  return secrets.flatMap((secret) =>
    forms(secret)
      .filter(([, bytes]) => content.includes(bytes))
      .map(([form]) => ({ place, form })),
  );
}

/** All files below a folder; files that go away meanwhile are passed over. */
export function searchFiles(folder: string, secrets: readonly string[]): { found: Found[]; files: number } {
  const found: Found[] = [];
  let files = 0;
  const walk = (path: string): void => {
    for (const name of readdirSync(path)) {
      const child = join(path, name);
      const seen = statSync(child, { throwIfNoEntry: false });
      if (seen?.isDirectory()) walk(child);
      else if (seen?.isFile()) {
        files += 1;
        found.push(...searchBytes(child, readFileSync(child), secrets));
      }
    }
  };
  walk(folder);
  return { found, files };
}

/** Environment and arguments of every process of this machine that can be read. */
export function searchProcesses(secrets: readonly string[]): { found: Found[]; processes: number } {
  const found: Found[] = [];
  let processes = 0;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    for (const file of ['environ', 'cmdline']) {
      try {
        found.push(...searchBytes(`/proc/${pid}/${file}`, readFileSync(`/proc/${pid}/${file}`), secrets));
      } catch {
        // it has ended, or is somebody else's
      }
    }
    processes += 1;
  }
  return { found, processes };
}
