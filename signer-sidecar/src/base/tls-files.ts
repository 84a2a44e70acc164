/** When a Secret changes, the kubelet swaps the whole folder through a symlink. */
import { type FSWatcher, readFileSync, watch } from 'node:fs';
import { dirname } from 'node:path';
import type { GatewayConfig } from '@quorum-operator/common/contracts/gateway-config.ts';
import type { Logger } from 'pino';

export interface TlsFiles {
  cert: string;
  key: string;
  organizationCa: string;
  operatorCa: string;
}

export function readTlsFiles(files: GatewayConfig['tls']): TlsFiles {
  return {
    cert: read(files.certFile),
    key: read(files.keyFile),
    organizationCa: read(files.organizationCaFile),
    operatorCa: read(files.operatorCaFile),
  };
}

function read(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? 'unreadable';
    throw new Error(`cannot read ${file}: ${code}. Check that its Secret or ConfigMap exists and is mounted.`);
  }
}

/** Calls `apply` whenever the files change. If the new files are invalid, the previous ones stay in use. */
export class TlsWatcher {
  readonly #files: GatewayConfig['tls'];
  readonly #apply: (files: TlsFiles) => void;
  readonly #log: Logger;
  readonly #watchers: FSWatcher[] = [];
  readonly #poll: NodeJS.Timeout;
  #settle: NodeJS.Timeout | undefined;
  #current: TlsFiles;

  constructor(
    files: GatewayConfig['tls'],
    initial: TlsFiles,
    apply: (files: TlsFiles) => void,
    log: Logger,
    pollMs = 30_000,
  ) {
    this.#files = files;
    this.#current = initial;
    this.#apply = apply;
    this.#log = log;
    for (const folder of new Set(Object.values(files).map((file) => dirname(file)))) this.#watch(folder);
    // Poll as a fallback. inotify is reliable here, but a missed renewal would cause an outage weeks later.
    this.#poll = setInterval(() => this.check(), pollMs).unref();
  }

  #watch(folder: string): void {
    try {
      const watcher = watch(folder, { persistent: false }, () => {
        clearTimeout(this.#settle);
        this.#settle = setTimeout(() => this.check(), 100).unref();
      });
      watcher.on('error', () => watcher.close());
      this.#watchers.push(watcher);
    } catch (error) {
      this.#log.warn({ folder, err: error }, 'cannot watch the TLS directory; polling it instead');
    }
  }

  check(): void {
    try {
      const next = readTlsFiles(this.#files);
      if (JSON.stringify(next) === JSON.stringify(this.#current)) return;
      this.#apply(next);
      this.#current = next;
      this.#log.info('TLS files changed: new certificate in use');
    } catch (error) {
      this.#log.error({ err: error }, 'the changed TLS files are invalid; the previous certificate stays in use');
    }
  }

  close(): void {
    clearInterval(this.#poll);
    clearTimeout(this.#settle);
    for (const watcher of this.#watchers) watcher.close();
  }
}
