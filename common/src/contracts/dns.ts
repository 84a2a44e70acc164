import { z } from 'zod';

export const dnsStatusSchema = z.object({
  /** Whether at least one server responded to a query. */
  reachable: z.boolean(),
  /** The name servers of the pod's resolv.conf. */
  servers: z.array(z.string()).readonly(),
});
export type DnsStatus = z.output<typeof dnsStatusSchema>;

const UNREACHABLE = 'gets no answer from DNS';

/** Also used as a termination message. */
export function dnsFailure(pod: string, servers: readonly string[]): string {
  return `Pod ${pod} ${UNREACHABLE} (${servers.join(', ')}), so it cannot resolve names. If the cluster's DNS is running, allow it with the Helm value networkPolicy.dns`;
}

export function dnsFailureIn(message: string): string | undefined {
  return new RegExp(`Pod \\S+ ${UNREACHABLE} .*networkPolicy\\.dns`).exec(message)?.[0];
}
