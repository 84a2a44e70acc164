import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

export interface Found {
  location: string;
  /** The encoding in which it was found. */
  form: string;
}

function forms(secret: string): [string, Buffer][] {
  const bytes = Buffer.from(secret);
  // Base64 has three forms, by the secret's offset in the text. Their ends depend on the context and are trimmed.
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

export function searchBytes(location: string, content: Buffer, secrets: readonly string[]): Found[] {
  return secrets.flatMap((secret) =>
    forms(secret)
      .filter(([, bytes]) => content.includes(bytes))
      .map(([form]) => ({ location, form })),
  );
}

export function searchFiles(folder: string, secrets: readonly string[]): { found: Found[]; files: number } {
  const found: Found[] = [];
  let files = 0;
  const walk = (path: string): void => {
    for (const name of readdirSync(path)) {
      const child = join(path, name);
      const stats = statSync(child, { throwIfNoEntry: false });
      if (stats?.isDirectory()) walk(child);
      else if (stats?.isFile()) {
        files += 1;
        found.push(...searchBytes(child, readFileSync(child), secrets));
      }
    }
  };
  walk(folder);
  return { found, files };
}

/** Searches the environment and arguments of every readable process on this host. */
export function searchProcesses(secrets: readonly string[]): { found: Found[]; processes: number } {
  const found: Found[] = [];
  let processes = 0;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    for (const file of ['environ', 'cmdline']) {
      try {
        found.push(...searchBytes(`/proc/${pid}/${file}`, readFileSync(`/proc/${pid}/${file}`), secrets));
      } catch {
        // The process has exited or belongs to another user.
      }
    }
    processes += 1;
  }
  return { found, processes };
}
