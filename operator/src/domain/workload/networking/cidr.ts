const BITS = { v4: 32n, v6: 128n } as const;
/** The first 96 bits of an IPv4-mapped IPv6 address. */
const MAPPED = 0xffffn;

/**
 * Returns a CIDR range in the form that Kubernetes 1.36 requires: without host bits, leading zeros or an IPv4-mapped
 * address. The result is the range that Kubernetes 1.35 reads from the text. Invalid text is returned unchanged, so
 * that the API server's refusal quotes it.
 */
export function normalizeCidr(cidr: string): string {
  const [, address = '', digits] = /^(.+)\/(\d+)$/.exec(cidr) ?? [];
  const bits = address.includes(':') ? BITS.v6 : BITS.v4;
  const value = bits === BITS.v6 ? parseIpv6(address) : parseIpv4(address);
  if (value === undefined || BigInt(digits!) > bits) return cidr;
  const hostBits = bits - BigInt(digits!);
  const network = (value >> hostBits) << hostBits;
  if (bits === BITS.v4 || network >> BITS.v4 === MAPPED) return `${formatIpv4(network)}/${BITS.v4 - hostBits}`;
  return `${compressIpv6(network.toString(16).padStart(32, '0').match(/..../g)!.join(':'))}/${bits - hostBits}`;
}

/** Normalizes ranges, and drops those that then repeat. */
export function normalizeCidrs(cidrs: readonly string[]): string[] {
  return [...new Set(cidrs.map(normalizeCidr))];
}

/** First and last address of a range. IPv6 addresses are numbered after IPv4. Undefined for invalid text. */
export function cidrBounds(cidr: string): readonly [bigint, bigint] | undefined {
  const [, address = '', digits] = /^(.+)\/(\d+)$/.exec(normalizeCidr(cidr)) ?? [];
  const bits = address.includes(':') ? BITS.v6 : BITS.v4;
  const value = bits === BITS.v6 ? parseIpv6(address) : parseIpv4(address);
  if (value === undefined || BigInt(digits!) > bits) return undefined;
  const first = bits === BITS.v6 ? value + (1n << BITS.v4) : value;
  return [first, first + (1n << (bits - BigInt(digits!))) - 1n];
}

/** Reads leading zeros as decimal, as Kubernetes does. */
function parseIpv4(address: string): bigint | undefined {
  const octets = /^\d+(\.\d+){3}$/.test(address) ? address.split('.').map(BigInt) : [];
  if (octets.length === 0 || octets.some((octet) => octet > 255n)) return undefined;
  return octets.reduce((value, octet) => (value << 8n) | octet);
}

function formatIpv4(value: bigint): string {
  return [24n, 16n, 8n, 0n].map((shift) => (value >> shift) & 255n).join('.');
}

function parseIpv6(address: string): bigint | undefined {
  const compressed = compressIpv6(address.replace(/(?<=^|[:.])0+(?=[\da-f])/gi, ''));
  if (compressed === undefined) return undefined;
  const [head = [], tail = []] = compressed.split('::').map((half) => half.split(':').filter(Boolean));
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail];
  return BigInt(`0x${groups.map((group) => group.padStart(4, '0')).join('')}`);
}

function compressIpv6(address: string): string | undefined {
  const url = `http://[${address}]`;
  return URL.canParse(url) ? new URL(url).hostname.slice(1, -1) : undefined;
}
