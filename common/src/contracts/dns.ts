/** A pod's report on its DNS servers. */
export interface DnsStatus {
  /** Whether at least one server responded to a query. */
  readonly reachable: boolean;
  /** The name servers of the pod's resolv.conf. */
  readonly servers: readonly string[];
}

const UNREACHABLE = 'gets no answer from DNS';

/** Formats the message for a pod whose DNS queries get no response. Also used as a termination message. */
export function dnsFailure(pod: string, servers: readonly string[]): string {
  return `Pod ${pod} ${UNREACHABLE} (${servers.join(', ')}), so it cannot resolve names. If the cluster's DNS is running, allow it with the Helm value networkPolicy.dns`;
}

/** Extracts the `dnsFailure` text from a termination message, if present. */
export function dnsFailureIn(message: string): string | undefined {
  return new RegExp(`Pod \\S+ ${UNREACHABLE} .*networkPolicy\\.dns`).exec(message)?.[0];
}
