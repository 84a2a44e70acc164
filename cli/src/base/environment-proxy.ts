import { BlockList, isIP } from 'node:net';

/**
 * Returns the proxy that kubectl would use for a server (Go's `httpproxy` rules). undici's EnvHttpProxyAgent
 * differs: it ignores CIDR ranges in NO_PROXY, proxies loopback addresses, and uses HTTP_PROXY for HTTPS.
 */
export function environmentProxy(server: string, env: NodeJS.ProcessEnv): string | undefined {
  const url = new URL(server);
  const secure = url.protocol === 'https:';
  const proxy = secure ? env.HTTPS_PROXY || env.https_proxy : env.HTTP_PROXY || env.http_proxy;
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const port = url.port || (secure ? '443' : '80');
  const direct = `127.0.0.0/8,::1,${env.NO_PROXY || env.no_proxy || ''}`.toLowerCase().split(',');
  if (!proxy || host === 'localhost' || direct.some((entry) => matches(entry.trim(), host, port))) return undefined;
  return proxy.includes('://') ? proxy : `http://${proxy}`;
}

function matches(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true;
  const [, name = entry, onlyPort = port] = /^\[(.+)\]:(\d+)$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
  if (name === '' || onlyPort !== port) return false;
  if (!isIP(host)) return /^\*?\./.test(name) ? host.endsWith(name.replace('*', '')) : `.${host}`.endsWith(`.${name}`);
  const [family, length] = isIP(host) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  const [, address = name, bits = length] = /^(.+)\/(\d+)$/.exec(name) ?? [];
  if (isIP(address) !== isIP(host) || Number(bits) > length) return false;
  const range = new BlockList();
  range.addSubnet(address, Number(bits), family);
  return range.check(host, family);
}
