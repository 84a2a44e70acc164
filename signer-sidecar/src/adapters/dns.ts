import { Resolver } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { type DnsStatus, dnsFailure } from '@quorum-operator/common/contracts/dns.ts';

const INTERVAL_MS = 15_000;
const UNREACHABLE_CODES = new Set(['ETIMEOUT', 'ECONNREFUSED']);

export interface DnsOptions {
  /** Contents of resolv.conf. Default: those of /etc/resolv.conf. */
  readonly resolvConf?: string;
  /** Timeout of the first of three attempts. Default: 1500. */
  readonly timeoutMs?: number;
}

/**
 * Queries the name of the API server's Service, which the cluster's DNS answers without forwarding. A negative answer counts too.
 * It avoids getaddrinfo, which would block a thread of the pool that file and crypto calls share.
 * @returns undefined outside a pod, where the search path has no cluster domain
 */
export async function checkDns(options: DnsOptions = {}): Promise<DnsStatus | undefined> {
  const { resolvConf = readResolvConf(), timeoutMs = 1_500 } = options;
  const domain = /^search\s(?:.*\s)?(svc\.\S+)/m.exec(resolvConf)?.[1];
  const servers = [...resolvConf.matchAll(/^nameserver\s+(\S+)/gm)].map((match) => match[1]!);
  if (domain === undefined || servers.length === 0) return undefined;
  try {
    const resolver = new Resolver({ timeout: timeoutMs, tries: 3 });
    resolver.setServers(servers);
    await resolver.resolve4(`kubernetes.default.${domain}`);
  } catch (error) {
    if (UNREACHABLE_CODES.has((error as NodeJS.ErrnoException).code ?? '')) return { reachable: false, servers };
  }
  return { reachable: true, servers };
}

/** Describes a DNS outage for a failed container's termination message. Undefined if DNS answers. */
export async function dnsProblem(options?: DnsOptions): Promise<string | undefined> {
  const status = await checkDns(options);
  return status?.reachable === false ? dnsFailure(hostname(), status.servers) : undefined;
}

/** Repeats the check in the background, so that a status request never waits for DNS. */
export class DnsWatch {
  #status: DnsStatus | undefined;
  #timer: NodeJS.Timeout | undefined;
  #stopped = false;

  constructor(options?: DnsOptions, intervalMs = INTERVAL_MS) {
    const check = async (): Promise<void> => {
      this.#status = await checkDns(options);
      if (this.#status && !this.#stopped) this.#timer = setTimeout(check, intervalMs).unref();
    };
    void check();
  }

  status(): { dns?: DnsStatus } {
    return this.#status ? { dns: this.#status } : {};
  }

  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
  }
}

function readResolvConf(): string {
  try {
    return readFileSync('/etc/resolv.conf', 'utf8');
  } catch {
    return '';
  }
}
